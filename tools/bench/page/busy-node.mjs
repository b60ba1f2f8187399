// A node as it looks from outside while a cluster takes puts at a given rate. Only its log and its peers are made up: what it tells of
// itself is made by the code of the server.
import { systemClock } from '@seaworthy/core';
import { KvStateMachine } from '@seaworthy/kv-server';

import { reportNode } from '../../../packages/kv-server/dist/api/live/node-probes.js';
import { NodeMonitor } from '../../../packages/kv-server/dist/health/node-monitor.js';

/** Roughly how many puts share an entry of the log, and how many entries share a message. */
const PUTS_PER_ENTRY = 50;
const ENTRIES_PER_MESSAGE = 4;
const HEARTBEAT_MS = 100;
const WRITE_MS = 12;
const SYNC_MS = 1.5;
const TERM = 3;

export class BusyNode {
  #last = 1_000;
  #puts = 0;
  #sinceHeartbeat = 0;
  #monitor;
  #service;
  #machine = new KvStateMachine();

  /** The first of `names` leads. */
  constructor(id, names) {
    this.id = id;
    this.names = names;
    this.leads = id === names[0];
    this.#monitor = new NodeMonitor({
      clusterId: 'bench',
      clock: systemClock,
      stateMachine: this.#machine,
      findUrl: (node) => `http://${node}:7400`,
    });
    this.#monitor.node = { id, status: () => this.#status(), inspect: () => this.#inspect() };
    this.#monitor.disk = () => ({ syncMs: SYNC_MS });
    this.#monitor.see({ type: 'started', term: TERM, votedFor: null, last: 1_000, snapshot: 0 });
    const role = this.leads ? 'leader' : 'follower';
    this.#monitor.see({ type: 'role', role, term: TERM, leader: names[0] });
    this.#service = { requests: new Map([['put', 0]]), writesDone: { count: 0, waitedMs: 0 } };
  }

  /** Time goes by, with the load of all nodes. */
  work(ms, putsPerSecond) {
    const puts = (putsPerSecond * ms) / 1_000;
    this.#puts += puts;
    const last = 1_000 + Math.floor(this.#puts / PUTS_PER_ENTRY);
    const messages = Math.ceil((last - this.#last) / ENTRIES_PER_MESSAGE);
    this.#last = last;
    const others = this.leads ? this.names.slice(1) : this.names.slice(0, 1);
    const say = (type, more = {}) => {
      for (const to of others) this.#monitor.messages.see(to, { type, term: TERM, ...more });
    };
    const entries = Array.from({ length: ENTRIES_PER_MESSAGE });
    for (let sent = 0; sent < messages; sent++)
      if (this.leads) say('append-request', { entries });
      else say('append-accepted');
    this.#sinceHeartbeat += ms;
    if (this.#sinceHeartbeat >= HEARTBEAT_MS) {
      this.#sinceHeartbeat = 0;
      say(this.leads ? 'heartbeat-request' : 'heartbeat-response');
    }
    if (!this.leads) return;
    this.#service.requests.set('put', Math.round(this.#puts));
    this.#service.writesDone.count = Math.round(this.#puts);
    this.#service.writesDone.waitedMs = WRITE_MS * this.#puts;
  }

  look(since) {
    return reportNode({ monitor: this.#monitor, service: this.#service, machine: this.#machine }, since);
  }

  #status() {
    const { peers, configuration, ...view } = this.#inspect().view;
    const { voters, learners } = configuration;
    return { ...view, applied: view.commit, lost: null, voters, learners, configuration, peers };
  }

  #inspect() {
    const [leader, ...others] = this.names;
    const last = this.#last;
    return {
      view: {
        id: this.id,
        role: this.leads ? 'leader' : 'follower',
        term: TERM,
        leader,
        impatience: this.leads ? 0 : this.#sinceHeartbeat / 1_000,
        commit: last - 8,
        last,
        snapshot: 0,
        configuration: { voters: this.names, learners: [], outgoing: [], target: null, addresses: {} },
        peers: this.leads
          ? others.map((id) => ({ id, match: last - 8, state: 'replicate', recentlyActive: true }))
          : [],
      },
      applied: last - 8,
      termAt: () => TERM,
    };
  }
}
