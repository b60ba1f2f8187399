// A run stores its problems as sentences, with a parallel list of their codes.
import type { Reason, ReasonCode } from './reason.ts';

export interface StoredTroubles {
  readonly troubles: readonly string[];
  readonly troubleCodes: readonly ReasonCode[];
}

export function storeTroubles(reasons: readonly Reason[]): StoredTroubles {
  return { troubles: reasons.map(({ message }) => message), troubleCodes: reasons.map(({ code }) => code) };
}

export function readTroubles({ troubles = [], troubleCodes = [] }: Partial<StoredTroubles> = {}): Reason[] {
  return troubles.map((message, at) => ({ code: troubleCodes[at] as ReasonCode, message }));
}
