import { Log } from './log.ts';
import type { Answer, Command, Entry, Ports, Proposal } from './ports.ts';
import { Raft } from './raft.ts';
import { hasDefect, TICK_MS, type NodeSettings } from './settings.ts';
import { execute, isRead } from './state.ts';

const REQUEST_TIMEOUT_MS = 3000;
const CRASH_EVERY_ENTRIES = 500;
const REMOVALS = ['delete', 'dequeue'];

export type Respond = (answer: Answer) => void;

/** Sends every command through the log, including reads, and answers when this node has applied the command. */
export class Replica {
  readonly state = new Map<string, unknown>();
  readonly log: Log;
  readonly raft: Raft;
  readonly #settings: NodeSettings;
  readonly #ports: Ports;
  readonly #pending = new Map<string, { proposal: Proposal; respond: Respond; since: number }>();
  /** Distinguishes the ids of new proposals from the ids that were used before a restart. */
  readonly #idPrefix: string;
  /** How many entries were on the disk at the start. */
  readonly #recovered: number;
  #proposed = 0;
  #applied = 0;

  constructor(settings: NodeSettings, ports: Ports) {
    this.#settings = settings;
    this.#ports = ports;
    this.#idPrefix = `${settings.id}${ports.random().toString(36).slice(1)}.`;
    this.log = new Log(settings, ports);
    this.#recovered = this.log.length;
    this.raft = new Raft(settings, ports, this.log, {
      apply: (entry) => this.#apply(entry),
      reset: () => {
        this.state.clear();
        this.#applied = 0;
      },
    });
    ports.every(TICK_MS, () => this.#tick());
  }

  submit(command: Command, respond: Respond): void {
    if (this.raft.leader === undefined) return respond({ status: 503, value: 'there is no leader' });
    const proposal = { id: `${this.#idPrefix}${this.#proposed++}`, command };
    this.#pending.set(proposal.id, { proposal, respond, since: this.#ports.now() });
    this.raft.propose(proposal);
  }

  #tick(): void {
    for (const [id, { proposal, since }] of this.#pending) {
      if (this.#ports.now() - since > REQUEST_TIMEOUT_MS) this.#answer(id, { status: 503, value: 'timeout' });
      else if (hasDefect(this.#settings, 'applies-twice') && !isRead(proposal.command))
        this.raft.propose(proposal);
    }
  }

  #apply({ proposal }: Entry): void {
    const isReplayed = ++this.#applied <= this.#recovered;
    if (hasDefect(this.#settings, 'crashes-by-itself') && !isReplayed)
      if (this.#applied % CRASH_EVERY_ENTRIES === 0) this.#ports.crash('an assertion failed in a snapshot');
    if (proposal === undefined) return;
    const { id, command } = proposal;
    if (isReplayed && hasDefect(this.#settings, 'resurrects') && REMOVALS.includes(command.f)) return;
    this.#answer(id, execute(this.state, command));
  }

  #answer(id: string, answer: Answer): void {
    const request = this.#pending.get(id);
    this.#pending.delete(id);
    request?.respond(answer);
  }
}
