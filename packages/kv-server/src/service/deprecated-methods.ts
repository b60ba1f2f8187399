import type { BulkThrottle } from '../admission/bulk-throttle.ts';
import { alwaysWritable, type WhenWritable } from '../admission/semaphore.ts';
import type { ReplyCallback } from '../util/reply-callback.ts';
import type { Caller } from './auth/caller.ts';
import type { RequestContext } from './request-context.ts';
import type { OnChanges, OpenWatch } from './watch/watches.ts';

/** The members of `KvService` that were released and have since been replaced. They keep working. */
export abstract class DeprecatedMethods {
  abstract readonly bulkThrottle: BulkThrottle;
  abstract execute(encoded: Uint8Array, respond: ReplyCallback, context: RequestContext): void;
  abstract openWatch(encoded: Uint8Array, onChanges: OnChanges, context: RequestContext): OpenWatch | null;

  /** @deprecated Use {@link KvService.bulkThrottle}. */
  get rightOfWay(): BulkThrottle {
    return this.bulkThrottle;
  }

  /**
   * @deprecated Use {@link KvService.execute}. In this method, a request without a `caller` is allowed to do
   * everything.
   */
  handle(
    encoded: Uint8Array,
    respond: ReplyCallback,
    forwardWrites = false,
    isLightClient = true,
    whenWritable: WhenWritable = alwaysWritable,
    caller: Caller | 'trusted' = 'trusted',
  ): void {
    this.execute(encoded, respond, { caller, forwardWrites, isLightClient, whenWritable });
  }

  /**
   * @deprecated Use {@link KvService.openWatch}. In this method, a request without a `caller` is allowed to do
   * everything.
   */
  watch(
    encoded: Uint8Array,
    onChanges: OnChanges,
    whenWritable: WhenWritable,
    caller: Caller | 'trusted' = 'trusted',
  ): OpenWatch | null {
    return this.openWatch(encoded, onChanges, { caller, whenWritable });
  }
}
