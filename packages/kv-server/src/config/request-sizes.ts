import { DEFAULT_LIMITS } from '@seaworthy/client/wire';

import { INITIAL_SETTINGS } from '../machine/entries/settings.ts';

/** The size of a frame's own header plus the headers of one request. */
const FRAME_OVERHEAD_BYTES = 64;
/** The defaults of release 0.1.0. */
const SMALL_SIZES = { keyBytes: 4096, valueBytes: INITIAL_SETTINGS.valueBytes } as const;

interface Sizes {
  readonly keyBytes: number;
  readonly valueBytes: number;
}

/** The frame size that the largest compare-and-set needs. */
export function frameBytesFor({ keyBytes, valueBytes }: Sizes): number {
  return keyBytes + 2 * valueBytes + FRAME_OVERHEAD_BYTES;
}

/**
 * The defaults for the sizes that are not given. Smaller defaults are used if the usual defaults would make the
 * configuration invalid.
 */
export function defaultSizes(
  frameBytes: number,
  keyBytes: number = DEFAULT_LIMITS.keyBytes,
  valueBytes: number = DEFAULT_LIMITS.valueBytes,
): Sizes {
  return frameBytesFor({ keyBytes, valueBytes }) <= frameBytes ? DEFAULT_LIMITS : SMALL_SIZES;
}
