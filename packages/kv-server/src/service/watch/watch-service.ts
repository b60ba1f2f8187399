import type { WatchRequest } from '@seaworthy/client/wire';
import { owned } from '@seaworthy/core/internal';

import type { MemoryGuard } from '../../admission/memory-guard.ts';
import { alwaysWritable, type WhenWritable } from '../../admission/semaphore.ts';
import type { KvNode } from '../kv-node.ts';
import type { AccessGuard, OnVerdict } from '../auth/access-guard.ts';
import type { RequestContext } from '../request-context.ts';
import type { RequestCounters } from '../request-counters.ts';
import type { KvServiceOptions } from '../service-options.ts';
import { afterBarrier } from './after-barrier.ts';
import { guardWatch } from './guard-watch.ts';
import { StallDetector } from './stall-detector.ts';
import { Watches, type OnChanges, type OpenWatch } from './watches.ts';

/** What the watches need to know of the server's place in its cluster. */
export interface WatchHost {
  readonly node: () => Pick<KvNode, 'read'> | null;
  readonly leads: () => boolean;
  readonly isAhead: () => boolean;
}

/** Opens the watches of callers, checks their rights before each answer, and ends them while this node is stalled. */
export class WatchService {
  readonly watches: Watches;
  readonly #stalls: StallDetector;
  readonly #guard: AccessGuard;
  readonly #counters: RequestCounters;
  readonly #host: WatchHost;

  constructor(
    { clock, stateMachine, onInternal }: KvServiceOptions,
    guard: AccessGuard,
    counters: RequestCounters,
    memory: MemoryGuard,
    host: WatchHost,
  ) {
    this.#guard = guard;
    this.#counters = counters;
    this.#host = host;
    this.watches = new Watches(
      clock,
      stateMachine,
      onInternal,
      () => memory.watchHistoryBytes,
      (bytes) => memory.admitsWhole(bytes),
    );
    this.#stalls = new StallDetector({
      clock,
      applied: () => stateMachine.lastIndex,
      // A leader always counts as caught up. It applies the entries that it commits, and it steps down if it cannot
      // reach a majority.
      catchUp: (done) => (host.leads() ? done(true) : host.node()?.read(({ ok }) => done(ok))),
      isNeeded: () => this.watches.waiting > 0,
      onChange: (isStalled) => this.watches.stall(isStalled),
    });
  }

  open(watch: WatchRequest, encoded: Uint8Array, onChanges: OnChanges, context: RequestContext): OpenWatch {
    const { caller, maxRevisionBytes, cursor } = context;
    // The watch itself opens at once, so that it misses no change. Until it may answer, it keeps only its cursor.
    const whenKnown = afterBarrier((done) => this.#learnRights(caller, encoded, done));
    const { whenWritable: given = alwaysWritable } = context;
    // Scans take turns by this function, so a watch that need not wait keeps the one of its connection.
    const whenWritable: WhenWritable = whenKnown === null ? given : (run) => whenKnown(() => given(run));
    const judge = (done: OnVerdict): void => this.#guard.judge(caller, encoded, done);
    const output = caller === 'trusted' ? undefined : caller.output;
    this.#stalls.start();
    return guardWatch(
      whenKnown === null ? judge : (done) => whenKnown(() => judge(done)),
      (guarded) => this.watches.watch({ ...watch, maxRevisionBytes, cursor }, guarded, whenWritable, output),
      (reply, hasMore) => onChanges(this.#counters.replied(reply), hasMore),
    );
  }

  /** A long poll: a watch that ends with its first answer. */
  poll(
    watch: WatchRequest,
    encoded: Uint8Array,
    respond: OnChanges,
    { caller, cursor }: RequestContext,
  ): void {
    const { end } = this.open({ ...watch, stays: false }, owned(encoded), respond, { caller, cursor });
    cursor?.follow(end);
  }

  /**
   * Calls `done` once this server knows enough of the caller's rights to answer a new watch. A denial is final, so a
   * follower first makes sure that it has not missed a new right. A leader that is new, or that a distant follower
   * may have overtaken, waits for its few missing entries in any case.
   */
  #learnRights(caller: RequestContext['caller'], encoded: Uint8Array, done: () => void): void {
    const node = this.#host.node();
    if (node === null || caller === 'trusted' || this.#host.isAhead()) return done();
    const catchUp = (): void => node.read(done);
    if (this.#host.leads()) catchUp();
    else this.#guard.judge(caller, encoded, (denied) => (denied === null ? done() : catchUp()));
  }

  stopTimers(): void {
    this.#stalls.stop();
  }
}
