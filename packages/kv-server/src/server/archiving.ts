import type { Clock, LogStore, NodeEvent, NodeId } from '@seaworthy/core';
import { membersOf, type Member, type PeerHooks } from '@seaworthy/replica/internal';

import type { NodeMonitor } from '../health/node-monitor.ts';
import type { KvStateMachine } from '../machine/kv-state-machine.ts';
import { archiveReport, ArchiveReports, type ArchiveReport } from '../service/archive/archive-reports.ts';
import { ArchivedLog } from '../service/archive/archived-log.ts';
import {
  leaderTimes,
  LogFeed,
  timesQuestion,
  type LeaderTimes,
  type TimesQuestion,
} from '../service/archive/log-feed.ts';
import type { Privileges } from '../service/auth/privileges.ts';

/** The requests between nodes. */
const REPORT = 'archive-report';
const TIMES = 'append-times';
const ASK_MS = 2_000;

type Peers = Pick<Member<unknown>, 'node' | 'network' | 'membership'>;

/**
 * Connects the parts that serve an archiver to a node's log and to its peers. The member that an archiver reads from
 * passes its reports on, so that every member keeps the entries that the archive lacks, and knows how far it is behind.
 */
export class Archiving {
  readonly feed: LogFeed;
  readonly #reports: ArchiveReports;
  readonly #clock: Clock;
  readonly #member: Peers;
  #monitor: NodeMonitor | null = null;
  #log: ArchivedLog | null = null;

  constructor(clock: Clock, machine: KvStateMachine, privileges: Privileges, member: Peers) {
    this.#clock = clock;
    this.#member = member;
    this.#reports = new ArchiveReports(clock);
    this.feed = new LogFeed({
      clock,
      machine,
      privileges,
      member: () => {
        const [node, log, identity] = [member.node, this.#log, this.#identity];
        return node === null || log === null || identity === undefined ? null : { node, log, identity };
      },
      askLeader: (leader, question) => this.#askLeader(leader, question),
      onReport: (report) => this.#passOn(report),
    });
  }

  attach(monitor: NodeMonitor): void {
    this.#monitor = monitor;
    monitor.archiveBehindMs = () => this.#reports.behindMs;
  }

  wrap(store: LogStore): LogStore {
    const hasRoom = (): boolean => this.#monitor?.conditions?.isWrong('disk-space') !== true;
    this.#log = new ArchivedLog(store, { clock: this.#clock, hasRoom, stored: () => this.#reports.stored });
    return this.#log;
  }

  see(event: NodeEvent): void {
    this.#log?.see(event);
  }

  extend(hooks: PeerHooks): PeerHooks {
    return {
      ...hooks,
      answer: async (question, from) => {
        const { ask, identity } = (question ?? {}) as { ask?: unknown; identity?: unknown };
        if (ask !== REPORT && ask !== TIMES) return await hooks.answer(question, from);
        if (this.#log === null || identity !== this.#identity) throw new Error('this is another cluster');
        if (ask === TIMES) return this.feed.times(this.#log, timesQuestion.parse(question));
        this.#take(archiveReport.parse(question));
        return null;
      },
    };
  }

  get #identity(): string | undefined {
    return this.#member.membership?.memberIdentity?.identity;
  }

  async #askLeader(leader: NodeId, question: TimesQuestion): Promise<LeaderTimes> {
    const { network } = this.#member;
    const address = network?.addressOf(leader) ?? null;
    if (network === null || address === null) throw new Error('its address is unknown');
    const request = { ask: TIMES, identity: this.#identity, ...question };
    const { data } = leaderTimes.safeParse(await network.ask(address, request, ASK_MS));
    if (data === undefined) throw new Error('its release has no archives; upgrade it');
    return data;
  }

  #passOn(report: ArchiveReport): void {
    this.#take(report);
    const { node, network } = this.#member;
    if (node === null) return;
    // A member that misses a report gets the next one.
    for (const id of membersOf(node.status().configuration))
      if (id !== node.id) network?.notify?.(id, { ask: REPORT, identity: this.#identity, ...report });
  }

  #take(report: ArchiveReport): void {
    this.#reports.add(report);
    this.#log?.review();
  }
}
