import type { Readable, Writable } from 'node:stream';

/** The streams, environment and signals of the command line. */
export interface CliIo {
  readonly stdin: Readable & { readonly isTTY?: boolean };
  readonly stdout: Writable & { readonly isTTY?: boolean };
  readonly stderr: Writable & { readonly isTTY?: boolean };
  readonly env: Readonly<Record<string, string | undefined>>;
  /**
   * Makes the first Ctrl-C call `run` instead of ending the process. This lasts until the returned function is called.
   */
  readonly onInterrupt?: (run: () => void) => () => void;
  /** Default: the signals of this process. */
  readonly onSignal?: OnSignal;
}

/** Calls `run` at every signal that would end the process, until the returned function is called. */
export type OnSignal = (run: (signal: NodeJS.Signals) => void) => () => void;

/**
 * The exit codes:
 * - 0: success.
 * - 1: failure.
 * - 2: wrong usage.
 * - 3: the key or lease does not exist, or a condition did not hold.
 * - 130: interrupted, following the convention of shells.
 *
 * In addition, `lock` exits with the code of the command that it ran.
 */
export const EXIT = { ok: 0, failed: 1, usage: 2, no: 3, interrupted: 130 } as const;

export type ExitCode = (typeof EXIT)[keyof typeof EXIT];

/** The command was called in the wrong way. */
export class UsageError extends Error {
  override readonly name = 'UsageError';
  readonly code = 'usage';
}

/** The maximum size of the input. Input is held in memory, so an endless pipe must cause an error. */
const MAX_INPUT_BYTES = 2 ** 31;

export async function readAll(input: Readable): Promise<Uint8Array> {
  const chunks: Uint8Array[] = [];
  let size = 0;
  for await (const chunk of input as AsyncIterable<Uint8Array | string>) {
    const bytes = typeof chunk === 'string' ? Buffer.from(chunk) : chunk;
    size += bytes.length;
    if (size >= MAX_INPUT_BYTES) throw new UsageError('the input has 2 GiB or more; split it');
    chunks.push(bytes);
  }
  return Buffer.concat(chunks);
}
