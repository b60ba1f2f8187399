// A run stores its problems as sentences, with a parallel list of their codes. There are no codes for problems that
// release 0.2.0 stored, or that are passed to `checkRun`.
import type { Reason, ReasonCode } from './reason.ts';

interface StoredTroubles {
  readonly troubles?: readonly string[];
  readonly troubleCodes?: readonly ReasonCode[];
}

export function storeTroubles(reasons: readonly Reason[]): Required<StoredTroubles> {
  return { troubles: reasons.map(({ message }) => message), troubleCodes: reasons.map(({ code }) => code) };
}

export function readTroubles({ troubles = [], troubleCodes = [] }: StoredTroubles = {}): Reason[] {
  return troubles.map((message, at) => ({ code: troubleCodes[at] ?? codeOf(message), message }));
}

function codeOf(sentence: string): ReasonCode {
  if (sentence.startsWith('a violation may be due to the set-up: ')) return 'doubtful_start';
  return sentence === 'the run was interrupted' ? 'interrupted' : 'run_failed';
}
