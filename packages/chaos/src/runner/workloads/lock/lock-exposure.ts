import { OperationCheck, type InvokedOperation } from '../../checkers/operation-check.ts';
import type { CompletedOperation } from '../../history/completed-operation.ts';
import type { FaultRecord, HistoryEvent } from '../../history/event.ts';
import { hasEffect } from '../../history/fault-record.ts';
import type { Json } from '../../history/operation.ts';

export const HELD_THROUGH_FAULTS = 'locks held through a fault';

interface Hold {
  readonly owner: Json;
  readonly since: number;
  readonly expiresAt: number;
  /** The kills that began during the hold. */
  readonly kills: string[];
  /**
   * The times from which a request for the lock shows whether it has survived a fault, and whether it has survived a
   * kill.
   */
  readonly testedAt: { fault?: number; kill?: number };
  isCounted?: true;
}

/**
 * Checks that locks were exposed to faults. The loss of a lock in a fault is visible only if its owner still holds it
 * afterwards, and another process asks for it.
 */
export class LockExposureCheck extends OperationCheck {
  readonly #leaseNs: number;
  readonly #holds = new Map<string, Hold>();
  /**
   * Kills are tracked separately. A pause destroys nothing, so a lock that was held through a pause says nothing about
   * kills.
   */
  readonly #injected = new Set<'fault' | 'kill'>();
  readonly #tested = new Set<'fault' | 'kill'>();

  /** The faults in force that kill nodes and start them again at once. */
  readonly #restarting = new Set<string>();

  constructor(leaseMs: number) {
    super(HELD_THROUGH_FAULTS);
    this.#leaseNs = leaseMs * 1e6;
  }

  override observe(event: HistoryEvent): void {
    super.observe(event);
    if (event.process !== 'nemesis' || event.f === 'note') return;
    const { id, status } = event.value as FaultRecord;
    const isKill = hasEffect(event.value, 'stops');
    if (event.f === 'stop') this.#restarting.delete(id);
    else if (status !== 'skipped' && hasEffect(event.value, 'restarts')) this.#restarting.add(id);
    const hasBegun = event.f === 'start' && status !== 'skipped';
    const hasEnded = event.f === 'stop' && status === 'installed';
    if (hasEnded) this.#injected.add('fault').add(isKill ? 'kill' : 'fault');
    for (const { kills, testedAt } of this.#holds.values()) {
      if (hasBegun && isKill) kills.push(id);
      // A lease may be shorter than any fault, so with leases, a request during the fault also counts as a test of the
      // lock.
      if (!hasEnded && !(hasBegun && this.#leaseNs < Infinity)) continue;
      testedAt.fault ??= event.time;
      if (kills.includes(id)) testedAt.kill ??= event.time;
    }
  }

  protected override invoked({ f, key, value }: InvokedOperation): void {
    if (f === 'release' && this.#holds.get(key)?.owner === value) this.#holds.delete(key);
  }

  protected completed({ f, type, key, value, result, time, endTime }: CompletedOperation): void {
    // On a single node, a short lease can survive only an immediate restart. The time of such a restart is visible only
    // in the clients' failed operations.
    if (type !== 'ok' && this.#restarting.size > 0)
      for (const { testedAt, since } of this.#holds.values())
        if (since < time)
          [testedAt.fault, testedAt.kill] = [testedAt.fault ?? endTime, testedAt.kill ?? endTime];
    if (f !== 'acquire' || type !== 'ok') return;
    const hold = this.#holds.get(key);
    if (hold !== undefined && endTime < hold.expiresAt && time >= (hold.testedAt.fault ?? Infinity)) {
      this.#tested.add('fault');
      if (time >= (hold.testedAt.kill ?? Infinity)) this.#tested.add('kill');
      if (hold.isCounted !== true) this.findings.count(HELD_THROUGH_FAULTS);
      hold.isCounted = true;
    }
    if (result === true)
      this.#holds.set(key, {
        owner: value,
        since: endTime,
        expiresAt: time + this.#leaseNs,
        kills: [],
        testedAt: {},
      });
  }

  protected unknownReason(): string | undefined {
    const untested = [...this.#injected].find((what) => !this.#tested.has(what));
    if (untested === undefined) return undefined;
    const remedy =
      this.#leaseNs < Infinity
        ? 'use a lease that outlasts a fault, or waive exposure'
        : 'use at least two clients, and more faults';
    return `no lock was held through a ${untested} and then requested again, so a lost lock would have gone unnoticed; ${remedy}`;
  }
}
