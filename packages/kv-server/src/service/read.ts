import {
  decodeTransaction,
  WIDE_SHAPE,
  type Answer,
  type ErrorReply,
  type Reply,
  type Transaction,
} from '@seaworthy/client/wire';

import type { MemoryGuard } from '../admission/memory-guard.ts';
import type { OutputAccount, OutputGate } from '../admission/output-account.ts';
import type { WhenWritable } from '../admission/semaphore.ts';
import { copyCostOf } from '../machine/transactions/copy-cost.ts';
import { leaseListBytes } from '../machine/transactions/lease-list-bytes.ts';
import type { ReplyCallback } from '../util/reply-callback.ts';
import type { AccessGuard } from './auth/access-guard.ts';
import type { Caller } from './auth/caller.ts';
import { CLIENT_GONE, INTERNAL, NO_MEMORY_FOR_ANSWER } from './refusals.ts';
import type { RequestCounters } from './request-counters.ts';
import type { KvServiceOptions } from './service-options.ts';

/** A linearizable read that waits for its confirmation. */
export interface Read {
  /** A key, or the body of a query. A waiting query is not kept decoded, which may take a hundred times as much. */
  readonly key: Uint8Array;
  readonly isQuery: boolean;
  readonly respond: ReplyCallback;
  /**
   * Backpressure: delays the read until the client can accept the answer. If it is undefined, the read is answered at
   * once.
   */
  readonly whenWritable: WhenWritable | undefined;
  readonly isCancelled: (() => boolean) | undefined;
  readonly caller: Caller | 'trusted';
  readonly gate: OutputGate | undefined;
  /** Whether a query may return a list of leases or of their keys, which is not split into pages. */
  readonly isWhole?: boolean;
  /** If the answer had to wait for memory, the size for which it was then admitted. */
  readonly admittedBytes?: number;
  /** Releases the memory that was reserved for the answer. */
  readonly release?: () => void;
  /** The whole command. */
  readonly encoded: Uint8Array;
}

type Source = Pick<KvServiceOptions, 'stateMachine' | 'onInternal'>;

/**
 * Answers reads from the current state, once the caller is authorised and its connection is ready to send the answer.
 */
export class Reads {
  readonly #source: Source;
  readonly #guard: AccessGuard;
  readonly #memory: MemoryGuard;
  readonly #counters: RequestCounters;

  constructor(source: Source, guard: AccessGuard, memory: MemoryGuard, counters: RequestCounters) {
    this.#source = source;
    this.#guard = guard;
    this.#memory = memory;
    this.#counters = counters;
  }

  answer(read: Read): void {
    if (read.whenWritable === undefined && !this.#guard.isOn) this.#answerNow(read);
    else this.#answerWhenAllowed(read);
  }

  /**
   * This is a separate method because V8 allocates a scope for the closures in a method at every call, even if they are
   * not used.
   */
  #answerWhenAllowed(read: Read): void {
    const { stateMachine: machine } = this.#source;
    const { respond, whenWritable, isCancelled, caller, encoded } = read;
    const answer = (why: ErrorReply | null): void => {
      if (why !== null) this.#refuse(read, why);
      else this.#answerNow(read);
    };
    this.#guard.judge(caller, encoded, (why) => {
      if (why !== null || whenWritable === undefined) return answer(why);
      const judgedAt = machine.lastIndex;
      const output = caller === 'trusted' ? undefined : caller.output;
      const gate = read.gate ?? output;
      if (gate !== undefined) gate.delayedReads++;
      whenWritable((isWanted) => {
        if (gate !== undefined) gate.delayedReads--;
        if (!isWanted || isCancelled?.() === true) respond({ ok: false, refusal: CLIENT_GONE });
        else if (machine.lastIndex === judgedAt) answer(null);
        // Authorise the query again. The client controls how long its query waits, and may have lost the permission
        // meanwhile.
        else this.#guard.judge(caller, encoded, answer);
      });
      if (output !== undefined && output.delayedReads > 0) output.budget.startChecks();
    });
  }

  #answerNow(read: Read): void {
    const { caller, respond, whenWritable } = read;
    const output = caller === 'trusted' ? undefined : caller.output;
    const gate = read.gate ?? output;
    let admitted = read.admittedBytes ?? 0;
    const { store, leasedKeys } = this.#source.stateMachine;
    const listBytes = read.isWhole === true ? leaseListBytes(queryOf(read), leasedKeys) : 0;
    // Use an estimate to avoid running a query whose answer would have to wait anyway. The estimate may be too low.
    if (admitted === 0 && read.isQuery && output?.isContended === true) {
      admitted = listBytes + copyCostOf(queryOf(read), store);
      if (admitted > 0 && gate?.admits(admitted) === false) return this.#answerLater(read, output, admitted);
    }
    if (!this.#memory.admitsWhole(listBytes)) return this.#refuse(read, NO_MEMORY_FOR_ANSWER);
    const reply = this.#replyTo(read);
    if (!reply.ok) return this.#refuse(read, reply.refusal);
    const answer = listBytes === 0 ? reply.answer : { ...reply.answer, decodedBytes: listBytes };
    const bytes = storedBytesIn(answer);
    if (bytes > 2 * admitted && output !== undefined && gate?.admits(bytes) === false)
      this.#answerLater(read, output, bytes);
    else if (whenWritable === undefined || this.#memory.admitsCopies(bytes))
      respond(answer === reply.answer ? reply : { ok: true, answer });
    else this.#refuse(read, NO_MEMORY_FOR_ANSWER);
  }

  /**
   * Drops the answer, and repeats the read once there is memory for it. The read therefore takes no memory while it
   * waits, and an answer from a later state is equally valid.
   */
  #answerLater(read: Read, output: OutputAccount, bytes: number): void {
    const { gate = output, respond } = read;
    read.release?.();
    gate.wait(bytes, (isWanted) => {
      if (!isWanted || !gate.admits(bytes)) return respond({ ok: false, refusal: CLIENT_GONE });
      // Reserve the memory now, because a read of a range may still have to wait for its turn to scan.
      const release = output.promise(bytes);
      const releaseAndRespond: ReplyCallback = (reply) => {
        release();
        respond(reply);
      };
      this.answer({ ...read, admittedBytes: bytes, release, respond: releaseAndRespond });
    });
  }

  /**
   * Runs a read, and turns an exception into a refusal. A read changes nothing, so the node can continue after a read
   * fails.
   */
  #replyTo({ key, isQuery }: Read): Reply {
    const { stateMachine, onInternal } = this.#source;
    try {
      return isQuery ? stateMachine.query(key) : { ok: true, answer: stateMachine.get(key) };
    } catch (error) {
      onInternal?.(error);
      return { ok: false, refusal: INTERNAL };
    }
  }

  #refuse({ respond }: Read, why: ErrorReply): void {
    respond(this.#counters.replied({ ok: false, refusal: why }));
  }
}

/** The body was validated when the query arrived. */
function queryOf({ key }: Read): Transaction {
  return decodeTransaction(key, undefined, WIDE_SHAPE);
}

/**
 * The bytes of keys and values that an answer carries. A list of leases or of their keys counts with its `decodedBytes`,
 * which are many times more.
 */
export function storedBytesIn({
  result,
  current,
  decodedBytes = 0,
}: Answer & { decodedBytes?: number }): number {
  return Math.max(decodedBytes, (result ?? current?.value)?.length ?? 0);
}
