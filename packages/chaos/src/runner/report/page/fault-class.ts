import { faultClasses, type FaultClass } from '@seaworthy/porcupine/page';
import type { Effect } from '../../history/effects.ts';
import type { FaultRecord } from '../../history/event.ts';
import { hasEffect } from '../../history/fault-record.ts';
import { ownColour, type Coloured } from '../own-colour.ts';
import type { Theme } from './theme.ts';

/** Adds membership changes to the fault classes that all pages share. */
export type ChaosClass = FaultClass | 'member';

export const chaosClasses: readonly ChaosClass[] = [...faultClasses.slice(0, -1), 'member', 'other'];

const BY_EFFECT: readonly (readonly [Effect, ChaosClass])[] = [
  ['changes-members', 'member'],
  ['moves-clocks', 'clock'],
  ['stops', 'kill'],
  ['restarts', 'kill'],
  ['pauses', 'pause'],
  ['cuts-links', 'partition'],
];

export function chaosClass(fault: Pick<FaultRecord, 'kind' | 'effects'>): ChaosClass {
  return BY_EFFECT.find(([effect]) => hasEffect(fault, effect))?.[1] ?? 'other';
}

export function faultColour(theme: Pick<Theme, 'faults'>, fault: Coloured): string {
  return ownColour(fault) ?? theme.faults[chaosClass(fault)];
}

/** The CSS class that colours the marks of a fault. */
export function faultMark(fault: Coloured): string {
  const colour = ownColour(fault);
  return `fault-${colour === undefined ? chaosClass(fault) : colour.slice(1)}`;
}
