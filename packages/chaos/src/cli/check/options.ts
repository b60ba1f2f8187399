import type { ReadOptions } from '@seaworthy/porcupine';
import type { ModelFlags } from '@seaworthy/porcupine/internal';

export const DEFAULT_TIME_LIMIT_MS = 120_000;

/** How the file is parsed; options that are left out are detected. */
type Reading = Pick<ReadOptions, 'format' | 'encoding' | 'nil' | 'order'>;

export interface CheckCommandOptions
  extends Reading, Pick<ModelFlags, 'isolation' | 'commitOrder' | 'total' | 'negativeBalances'> {
  readonly model: string;
  readonly consistency?: string;
  readonly delivery?: string;
  /** The initial value of registers and keys. `"0"` in quotes is a string. By default they have no value. */
  readonly initial?: string;
  /** Where to write a picture of the history. */
  readonly html?: string;
  readonly json: boolean;
  /** The time limit of the search for a linearization. Default: 2 minutes. */
  readonly timeLimitMs: number | undefined;
  /** Aborts the check, which then reports its partial result. */
  readonly signal: AbortSignal;
  /** After this call, Ctrl-C ends the process immediately. */
  readonly releaseInterrupt?: () => void;
  readonly print: (text: string) => void;
}
