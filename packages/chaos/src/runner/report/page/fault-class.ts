import { faultClass, faultClasses, type FaultClass } from '@seaworthy/porcupine/page';
import { ownColour, type Coloured } from '../own-colour.ts';
import type { Theme } from './theme.ts';

/** Adds membership changes to the fault classes that all pages share. */
export type ChaosClass = FaultClass | 'member';

export const chaosClasses: readonly ChaosClass[] = [...faultClasses.slice(0, -1), 'member', 'other'];

export function chaosClass(kind: string): ChaosClass {
  return kind.startsWith('member-') ? 'member' : faultClass(kind);
}

export function faultColour(theme: Pick<Theme, 'faults'>, fault: Coloured): string {
  return ownColour(fault) ?? theme.faults[chaosClass(fault.kind)];
}

/** The CSS class that colours the marks of a fault. */
export function faultMark(fault: Coloured): string {
  const colour = ownColour(fault);
  return `fault-${colour === undefined ? chaosClass(fault.kind) : colour.slice(1)}`;
}
