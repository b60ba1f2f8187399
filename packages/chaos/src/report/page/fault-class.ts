import { faultClass, faultClasses, type FaultClass } from '@seaworthy/porcupine/page';

/** Adds membership changes to the fault classes that all pages share. */
export type ChaosClass = FaultClass | 'member';

export const chaosClasses: readonly ChaosClass[] = [...faultClasses.slice(0, -1), 'member', 'other'];

export function chaosClass(kind: string): ChaosClass {
  return kind.startsWith('member-') ? 'member' : faultClass(kind);
}
