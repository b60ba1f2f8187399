import type { SeededRandom } from '@seaworthy/core/internal';

import type { KeysCompletion } from '../../runner/clients/client.ts';
import type { KeysFunction } from '../../runner/history/event.ts';
import type { KeysInvocation } from '../../runner/history/recorder.ts';
import type { KeysPlan } from '../../runner/history/transaction.ts';
import { invocationOf, token, type KeysGenerator, type SharedState } from './keys-generator.ts';

interface Held {
  readonly lease: number;
  hasKeys: boolean;
}

const PREFIX = 'x/lease/';
/**
 * These TTLs are long enough for a lease to be renewed in time when there are no faults, and short enough for a few
 * leases to expire in each run.
 */
const TTLS_MS = [1_500, 2_500, 4_000] as const;

/** Grants leases, attaches keys, renews them for a while, and then abandons or revokes them. */
export class LeaseGenerator implements KeysGenerator {
  readonly #shared: SharedState;
  readonly #held = new Map<number, Held>();
  #areLeft = false;

  constructor(shared: SharedState) {
    this.#shared = shared;
  }

  next(process: number, random: SeededRandom): KeysInvocation {
    const held = this.#held.get(process);
    if (held === undefined) return this.#txn('lease', { then: [{ grant: random.pick(TTLS_MS) }] });
    const { lease } = held;
    const [one, other] = [`${PREFIX}${lease}/a`, `${PREFIX}${lease}/b`];
    const value = (): string => token(this.#shared, 'l');
    if (!held.hasKeys) {
      held.hasKeys = true;
      const then = [one, other].map((put) => ({ put, value: value(), lease }));
      return this.#txn('lease', { then });
    }
    const roll = random.fraction();
    if (roll < 0.1) this.#held.delete(process);
    // The lease is abandoned, and will expire.
    if (roll < 0.06) return this.#txn('lease', { then: [{ get: one }, { lease, keys: true }] });
    if (roll < 0.1) return this.#txn('lease', { then: [{ revoke: lease }] });
    if (roll < 0.15) return this.#txn('lease', { then: [{ append: one, value: value() }] });
    // A put without a lease detaches the key, which must then outlive the lease.
    if (roll < 0.2) return this.#txn('lease', { then: [{ put: other, value: value() }] });
    // The next two transactions change a key twice, so the store must refuse them and leave the lease and its keys
    // unchanged.
    const twice = [{ put: one, value: value() }, { increment: one }];
    if (roll < 0.23) return this.#txn('lease', { then: [{ grant: 60_000 }, { renew: lease }, ...twice] });
    if (roll < 0.26) return this.#txn('lease', { then: [{ revoke: lease }, ...twice] });
    return this.#txn('renew', { then: [{ renew: lease }] });
  }

  observe(process: number, { request }: KeysInvocation, { answer, error = '' }: KeysCompletion): void {
    if (error.startsWith('lease_not_found')) this.#held.delete(process);
    if (answer?.did !== 'txn') return;
    const [result] = answer.results;
    if (request.do === 'read')
      this.#areLeft = result?.did === 'get' && result.items.some(({ lease }) => lease !== 0);
    else if (result?.did !== 'lease') return;
    else if (result.ttlMs === 0) this.#held.delete(process);
    else if (request.do === 'txn' && request.plan.then?.some((action) => 'grant' in action) === true)
      this.#hold(process, result.lease);
  }

  #hold(process: number, lease: number): void {
    this.#areLeft = true;
    this.#held.set(process, { lease, hasKeys: false });
  }

  /** In the final phase leases are no longer renewed. */
  last(process?: number): KeysInvocation | null {
    // One process polls until the keys of all leases are gone.
    if (process !== undefined || !this.#areLeft) return null;
    return invocationOf(
      'range',
      { do: 'read', plan: { then: [{ get: { prefix: PREFIX } }] } },
      { prefix: PREFIX },
    );
  }

  #txn(f: KeysFunction, plan: KeysPlan): KeysInvocation {
    return invocationOf(f, { do: 'txn', plan }, { prefix: PREFIX });
  }
}
