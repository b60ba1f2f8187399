import type { Action, Operation, Reply, Transaction } from '@seaworthy/client/wire';
import { z } from 'zod';

import { rulesAt } from './level-rules.ts';
import { Refused } from './refused.ts';
import { refusal } from './replies.ts';

/** The most alarms that can be active. */
export const MAX_ALARMS = 256;

export const alarmSchema = z.strictObject({
  kind: z.enum(['NOSPACE', 'CORRUPT']),
  /**
   * The member that the alarm names, as etcd's 64-bit id in decimal. The alarm nevertheless affects all members
   * equally.
   */
  member: z.string().regex(/^\d{1,20}$/),
});

export type Alarm = Readonly<z.infer<typeof alarmSchema>>;

const DISARM = 'until "etcdctl alarm disarm"';
const NO_SPACE = refusal('quota_exceeded', `the alarm NOSPACE refuses puts and new leases ${DISARM}`);
const CORRUPT = refusal('store_corrupt', `the alarm CORRUPT refuses all changes ${DISARM}`);

const STORING: ReadonlySet<Operation | Action['do']> = new Set(['put', 'append', 'cas', 'add', 'grant']);
/**
 * The operations that remove data. Lease renewals are neither here nor in `STORING`, because an alarm must not make the
 * locks that clients hold expire.
 */
const REMOVING: ReadonlySet<Operation | Action['do']> = new Set(['delete', 'revoke', 'compact']);

/** The alarms that an operator has activated, as in etcd. They refuse writes until they are disarmed. */
export class Alarms {
  #all: readonly Alarm[];

  constructor(all: readonly Alarm[] = []) {
    this.#all = all;
  }

  /** The active alarms, in the order of their activation. The list is never modified, but replaced as a whole. */
  get all(): readonly Alarm[] {
    return this.#all;
  }

  has(kind: Alarm['kind']): boolean {
    return this.#all.some((alarm) => alarm.kind === kind);
  }

  /** Activates or disarms an alarm, or throws {@link Refused}. */
  set({ kind, member }: Alarm, isActive: boolean, level: number, maxAlarms: number = MAX_ALARMS): void {
    if (!rulesAt(level).hasAlarms)
      throw new Refused('upgrade_incomplete', 'alarms wait until all members know them');
    const others = this.#all.filter((alarm) => alarm.kind !== kind || alarm.member !== member);
    if (isActive && others.length >= maxAlarms)
      throw new Refused('invalid_request', `${maxAlarms} alarms are active already, which is the maximum`);
    this.#all = isActive ? [...others, { kind, member }] : others;
  }

  /** The refusal of an operation that an active alarm forbids, or null if the operation is allowed. */
  whyRefused(operation: Operation | Action['do']): Reply | null {
    if (this.#all.length === 0) return null;
    if (STORING.has(operation)) return this.has('CORRUPT') ? CORRUPT : NO_SPACE;
    return REMOVING.has(operation) && this.has('CORRUPT') ? CORRUPT : null;
  }

  /**
   * Applies {@link whyRefused} to the actions of all branches of a transaction, regardless of which branch would be
   * taken.
   */
  whyTransactionRefused(transaction: Transaction): Reply | null {
    if (this.#all.length === 0) return null;
    for (const action of [...transaction.then, ...transaction.else]) {
      const why = action.do === 'choose' ? this.whyTransactionRefused(action) : this.whyRefused(action.do);
      if (why !== null) return why;
    }
    return null;
  }
}
