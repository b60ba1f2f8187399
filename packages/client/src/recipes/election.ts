import { formatMs, isSeaworthyError, SeaworthyError } from '../errors.ts';
import { valueBytes, type Bytes } from '../keys/bytes.ts';
import type { KeyValue } from '../keys/key-value.ts';
import { checkLease, type LeaseOptions } from '../keys/lease.ts';
import { holderOf } from '../keys/lock-holder.ts';
import { isEntry, untilChanged, type LockQueue } from '../keys/lock-queue.ts';
import { Lock } from '../keys/lock.ts';
import { asItem } from '../keys/plain-item.ts';
import { readRevision } from '../keys/read-range.ts';
import { checkName, LEASE_TTL } from '../keys/validate.ts';
import { Watch } from '../keys/watch.ts';
import { checkCallOptions, type CallOptions } from '../options.ts';
import { abortAfter } from '../system/timeouts.ts';
import { optionsCheck, SIGNAL } from '../system/check-options.ts';
import { linkSignals } from '../util/abort.ts';
import { interruptible } from '../util/interruptible.ts';
import { Leadership } from './leadership.ts';
import { backOff, isTransient } from '../keys/retry.ts';

/** The key of an election's leader, with the value that it has published. */
export interface Leader extends KeyValue {
  /** The leader's fencing token. */
  readonly token: number;
}

export interface ElectionOptions {
  /** How long a leadership outlives a dead leader. Default 10 s. */
  readonly ttlMs?: number | undefined;
}

export interface ObserveOptions {
  /** Ends the iteration. */
  readonly signal?: AbortSignal | undefined;
}

const checkElectionOptions = optionsCheck<ElectionOptions>({ ttlMs: LEASE_TTL });
const checkObserveOptions = optionsCheck<ObserveOptions>({ signal: SIGNAL });

/**
 * A leader election. The leader is the holder of the lock with the same name, which may also be a client of etcd's API.
 */
export class Election {
  readonly name: string;
  readonly #queue: LockQueue;
  readonly #ttlMs: number | undefined;

  /** @internal */
  constructor(queue: LockQueue, options: ElectionOptions) {
    checkName(queue.name, 'an election');
    checkElectionOptions('election', options);
    this.#ttlMs = options.ttlMs;
    this.name = queue.name;
    this.#queue = queue;
  }

  /**
   * Waits until this candidate leads, by default without a time limit. A candidate that loses its
   * place to an outage or a restore joins the queue again.
   */
  async campaign(value: Bytes = '', options: LeaseOptions = {}): Promise<Leadership> {
    const { backend } = this.#queue;
    checkLease('campaign', options);
    const { ttlMs = this.#ttlMs, timeoutMs = Infinity, signal: given } = options;
    const bytes = valueBytes(value);
    const late = abortAfter(backend.clock, timeoutMs);
    const { signal, unlink } = linkSignals(late.signal, given);
    try {
      for (let retry = 0; ; retry++) {
        try {
          return new Leadership(await Lock.acquire(this.#queue, { value: bytes, ttlMs, signal }));
        } catch (error) {
          if (late.signal.aborted)
            throw new SeaworthyError(
              'timeout',
              `the election ${this.name} was not won within ${formatMs(timeoutMs)}`,
              {
                cause: error,
              },
            );
          if (!isTransient(error)) throw error;
        }
        await backOff(backend, retry, signal);
      }
    } finally {
      late.cancel();
      unlink();
    }
  }

  /** The current leader; null if there is none. */
  async leader(options: CallOptions = {}): Promise<Leader | null> {
    checkCallOptions('leader', options);
    const holder = await holderOf(this.#queue, options);
    return holder && asLeader(holder);
  }

  /**
   * Yields the current leader, or null, and yields again whenever the leader or its value has changed. A short-lived
   * leader may be skipped, but no value that a yielded leader proclaims later, unless the history has been compacted.
   * An earlier state can reappear only after a restore. The iteration survives outages and
   * restores, and ends when `signal` is aborted or the client is closed.
   */
  observe(options: ObserveOptions = {}): AsyncGenerator<Leader | null, void, undefined> {
    return interruptible((left) => this.#observe(options, left));
  }

  async *#observe(
    options: ObserveOptions,
    left: AbortSignal,
  ): AsyncGenerator<Leader | null, void, undefined> {
    const { backend, encoding, name } = this.#queue;
    checkObserveOptions('observe', options);
    const isOver = (): boolean => backend.end.aborted || left.aborted || options.signal?.aborted === true;
    let last: Leader | null | undefined;
    for (let retry = 0; !isOver();) {
      // Revisions are meaningful only within one cluster, so this round of the loop ends if the cluster is replaced.
      const cluster = backend.cluster();
      const { signal, unlink } = linkSignals(options.signal, left, cluster);
      try {
        // The revision is read separately, because an empty queue has no key from which to take it.
        const revision = await readRevision(backend, { signal });
        const leader = await this.leader({ signal });
        if (last === undefined || !isSame(leader, last)) yield leader;
        last = leader;
        if (leader === null)
          await untilChanged(backend, encoding, { prefix: `${name}/`, since: revision + 1, signal });
        else for await (last of this.#proclamations(leader, signal)) yield last;
        retry = 0;
      } catch (error) {
        if (!isOver() && !cluster.aborted && !isTransient(error)) throw error;
        if (!left.aborted) await backOff(backend, retry++, options.signal);
      } finally {
        unlink();
      }
    }
  }

  /** Yields each new state of the leader's key. Ends when the leader must be read again. */
  async *#proclamations(leader: Leader, signal: AbortSignal): AsyncGenerator<Leader, void, undefined> {
    const { backend, encoding } = this.#queue;
    const options = { key: leader.keyBytes, since: leader.revision + 1, signal, maxSilenceMs: Infinity };
    try {
      for await (const { type, previous: _, ...item } of new Watch(backend, encoding, options)) {
        if (type === 'delete' || !isEntry(this.#queue, item)) return;
        yield asLeader(item);
      }
    } catch (error) {
      if (!isSeaworthyError(error) || error.code !== 'compacted') throw error;
    }
  }
}

function asLeader(holder: KeyValue): Leader {
  return asItem({ ...holder, token: holder.createRevision });
}

/** Compares the text too, because a new cluster that started empty reuses the same revisions. */
function isSame(a: Leader | null, b: Leader | null): boolean {
  return a?.key === b?.key && a?.modRevision === b?.modRevision && a?.text === b?.text;
}
