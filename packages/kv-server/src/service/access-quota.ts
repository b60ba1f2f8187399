import type { ErrorReply } from '@seaworthy/client/wire';

import { MAX_ACCESS_BYTES } from '../admission/memory-budget.ts';
import { Semaphore } from '../admission/semaphore.ts';
import type { AccessChange } from '../machine/access/changes.ts';
import { bytesAddedBy } from '../machine/access/sizes.ts';
import type { ReplyCallback } from '../util/reply-callback.ts';
import { refusal } from './refusals.ts';
import type { KvServiceOptions } from './service-options.ts';

/** The most memory that the changes which this node has in flight may add, unless a single change is larger. */
const IN_FLIGHT_BYTES = 1_048_576;

/**
 * Limits the memory of users, roles and tokens. The node that receives a change decides, before the change enters the
 * log, so `apply` does not depend on how a release measures memory. That node does not see the changes that are still in
 * flight, so each member may exceed the limit by {@link IN_FLIGHT_BYTES}, or by one change.
 */
export class AccessQuota {
  readonly #options: Pick<KvServiceOptions, 'stateMachine' | 'maxAccessBytes'>;
  readonly #inFlight = Semaphore.of(() => IN_FLIGHT_BYTES);

  constructor(options: Pick<KvServiceOptions, 'stateMachine' | 'maxAccessBytes'>) {
    this.#options = options;
  }

  /** Calls `begin` once the change may be in flight. It stays in flight until `begin` has responded. */
  inTurn(change: AccessChange, respond: ReplyCallback, begin: (respond: ReplyCallback) => void): void {
    const bytes = isExempt(change) ? 0 : bytesAddedBy(change);
    if (bytes === 0) return begin(respond);
    const end: ReplyCallback = (reply) => {
      respond(reply);
      this.#inFlight.release(bytes);
    };
    this.#inFlight.take(() => begin(end), bytes);
  }

  /** Why a change does not fit, or null. A change that takes no further memory always fits. */
  whyRefused(change: AccessChange): ErrorReply | null {
    const { stateMachine, maxAccessBytes } = this.#options;
    const { access } = stateMachine;
    const growth = isExempt(change) ? 0 : access.growthBy(change);
    if (growth <= 0) return null;
    const limit = maxAccessBytes?.() ?? MAX_ACCESS_BYTES;
    if (access.bytes + growth <= limit) return null;
    const advice = limit < MAX_ACCESS_BYTES ? ', delete keys, or give every member more memory' : '';
    return refusal(
      'quota_exceeded',
      `users, roles and tokens would take ${access.bytes + growth} bytes, and there is room for ${limit}: delete some of them${advice}`,
    );
  }
}

/** An administrator must be able to log in to a full store. Logins are small, and their number is limited. */
function isExempt(change: AccessChange): boolean {
  return change.do === 'add-token' && change.password !== undefined;
}
