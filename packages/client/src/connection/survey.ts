import type { Endpoint } from '../system/endpoint.ts';
import type { Cancel } from '../system/ports.ts';
import { encodeCommand, encodeTransaction, type Request, type Welcome } from '../wire/index.ts';
import type { LeaderFinderOptions } from './leader-finder.ts';
import { Link, type LinkOwner } from './link.ts';

/** Noise only ever adds time, so the least of several samples is used. */
const PINGS = 3;
const READS = 2;
/** Enough for a leader with the longest round trip that the manual supports. */
const MAX_SURVEY_MS = 20_000;

/**
 * A read of no keys, which needs no permission. A server answers the serializable form by itself, and the linearizable
 * form once it has applied all that the leader has committed.
 */
export function emptyRead(serializable: boolean): Request {
  return { op: 'query', body: encodeTransaction({ if: [], then: [], else: [] }), serializable };
}

/** The shortest round trip to the server of `link`. It stops early at one below `enoughMs`. */
export async function timePings(link: Link, enoughMs = 0): Promise<number> {
  for (let ping = 0; ping < PINGS && link.roundTripMs >= enoughMs; ping++)
    await link.ask(encodeCommand(emptyRead(true)));
  return link.roundTripMs;
}

/** The time of a linearizable read through `link`; Infinity if the read fails. */
export async function timeRead(link: Link): Promise<number> {
  const answer = await link.ask(encodeCommand(emptyRead(false)));
  return answer?.reply.ok === true ? answer.tookMs : Infinity;
}

/** What a survey has found out about the server at the end of one link. */
export interface Reading {
  readonly link: Link;
  readonly welcome: Welcome;
  /** The time of a linearizable read; Infinity if none has succeeded. */
  readMs: number;
}

/**
 * Measures several members at the same time, so that a busy or paused client delays them all alike. Each member gets a
 * new connection, on which the measurement does not wait behind the client's calls.
 */
export class Survey implements LinkOwner {
  readonly #options: LeaderFinderOptions;
  readonly #links = new Set<Link>();
  readonly #readings: Reading[] = [];
  #unfinished = 0;
  readonly #timers: Cancel[] = [];
  #end = (): void => undefined;

  constructor(options: LeaderFinderOptions) {
    this.#options = options;
  }

  /** Resolves with a reading for each endpoint at which a server of the client's cluster has answered. */
  run(endpoints: readonly Endpoint[]): Promise<readonly Reading[]> {
    const { ports, attemptTimeoutMs } = this.#options;
    this.#unfinished = endpoints.length;
    for (const endpoint of endpoints) this.#links.add(new Link(endpoint, this, ports, attemptTimeoutMs));
    this.#timers.push(ports.clock.schedule(MAX_SURVEY_MS, () => this.close()));
    return new Promise((resolve) => {
      this.#end = () => {
        resolve(this.#readings.filter(({ link }) => link.isOpen));
      };
    });
  }

  /** Ends the survey and closes its links, except those that have a new owner. */
  close(): void {
    for (const cancel of this.#timers.splice(0)) cancel();
    for (const link of this.#links) if (link.owner === this) link.destroy();
    this.#links.clear();
    this.#end();
  }

  onWelcome(link: Link, welcome: Welcome): void {
    if (this.#options.book.cluster.includes(welcome)) void this.#measure({ link, welcome, readMs: Infinity });
    else this.#finishOne();
  }

  /** A handshake with a distant server may well take longer than the attempt timeout. */
  onOverdue(): boolean {
    return true;
  }

  onReply(): void {
    throw new Error('a link that is not in use yet got a reply');
  }

  onWritable(): void {
    throw new Error('a link that is not in use yet was full');
  }

  onClose(link: Link): void {
    if (link.welcome === undefined) this.#finishOne();
  }

  async #measure(reading: Reading): Promise<void> {
    const { link, welcome } = reading;
    const leads = welcome.leader === welcome.node;
    this.#readings.push(reading);
    if (leads || welcome.ready === true) {
      await timePings(link);
      for (let read = 0; read < READS; read++)
        reading.readMs = Math.min(reading.readMs, await timeRead(link));
    }
    // Only a member that is faster than the leader is of use, so one that hangs need not be waited for.
    const { ports, attemptTimeoutMs } = this.#options;
    if (leads && this.#links.has(link))
      this.#timers.push(ports.clock.schedule(attemptTimeoutMs / 4, () => this.#end()));
    this.#finishOne();
  }

  #finishOne(): void {
    if (--this.#unfinished === 0) this.#end();
  }
}
