import type { Effect } from '../../../history/effects.ts';
import type { OptionalStep } from '../../interface/fault.ts';
import type { StrikeKind } from './draw-round.ts';

interface Traits {
  /** The effects that such strikes may have. A round reports the first one. */
  readonly effects: readonly [Effect, ...Effect[]];
  /** The name in descriptions. */
  readonly noun: string;
  /** The step that shrinking removes to leave the kind out. */
  readonly step: OptionalStep;
}

export const TRAITS: Readonly<Record<StrikeKind, Traits>> = {
  kill: { effects: ['restarts', 'stops', 'loses-unsynced-data'], noun: 'kills', step: 'restarts' },
  pause: { effects: ['pauses'], noun: 'pauses', step: 'pauses' },
  partition: { effects: ['cuts-links', 'isolates'], noun: 'partitions', step: 'cuts' },
  delay: { effects: ['degrades-links'], noun: 'delays', step: 'delays' },
  clock: { effects: ['moves-clocks'], noun: 'clock jumps', step: 'clock-jumps' },
};
