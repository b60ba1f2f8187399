import type { WatchRequest } from '@seaworthy/client/wire';
import { owned } from '@seaworthy/core/internal';

import type { MemoryGuard } from '../../admission/memory-guard.ts';
import type { AccessGuard } from '../auth/access-guard.ts';
import type { RequestContext } from '../request-context.ts';
import type { RequestCounters } from '../request-counters.ts';
import type { KvServiceOptions } from '../service-options.ts';
import { guardWatch } from './guard-watch.ts';
import { StallDetector, type StallDetectorOptions } from './stall-detector.ts';
import { Watches, type OnChanges, type OpenWatch } from './watches.ts';

/** Opens the watches of callers, checks their rights before each answer, and ends them while this node is stalled. */
export class WatchService {
  readonly watches: Watches;
  readonly #stalls: StallDetector;
  readonly #guard: AccessGuard;
  readonly #counters: RequestCounters;

  constructor(
    { clock, stateMachine, onInternal }: KvServiceOptions,
    guard: AccessGuard,
    counters: RequestCounters,
    memory: MemoryGuard,
    catchUp: StallDetectorOptions['catchUp'],
  ) {
    this.#guard = guard;
    this.#counters = counters;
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
      catchUp,
      isNeeded: () => this.watches.waiting > 0,
      onChange: (isStalled) => this.watches.stall(isStalled),
    });
  }

  open(watch: WatchRequest, encoded: Uint8Array, onChanges: OnChanges, context: RequestContext): OpenWatch {
    const { caller, whenWritable, maxRevisionBytes, cursor } = context;
    const output = caller === 'trusted' ? undefined : caller.output;
    this.#stalls.start();
    return guardWatch(
      (done) => this.#guard.judge(caller, encoded, done),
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

  stopTimers(): void {
    this.#stalls.stop();
  }
}
