#!/usr/bin/env node
import { createReadStream } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { addAbortSignal } from 'node:stream';
import { namesModule } from './cli/load-model.ts';
import { main } from './cli/main.ts';

declare const SEAWORTHY_VERSION: string | undefined;

/**
 * A user's model imports the modules of this package. It is checked by those, not by the copy in the bundle, which would
 * not recognize their `ILLEGAL` and their built-in models.
 */
async function mainFor(args: readonly string[]): Promise<typeof main> {
  const isBundled = typeof SEAWORTHY_VERSION === 'string';
  if (!isBundled || !namesModule(args)) return main;
  const unbundled = (await import(new URL('cli/main.js', import.meta.url).href)) as { main: typeof main };
  return unbundled.main;
}

const interrupt = new AbortController();
const onInterrupt = (): void => interrupt.abort();
// Only the first one: the second is left to end the process.
process.once('SIGINT', onInterrupt);

const args = process.argv.slice(2);
const run = await mainFor(args);
process.exitCode = await run(args, {
  read: (path) => addAbortSignal(interrupt.signal, path === '-' ? process.stdin : createReadStream(path)),
  writeFile,
  out: (text) => void process.stdout.write(text),
  err: (text) => void process.stderr.write(text),
  columns: process.stderr.isTTY ? process.stderr.columns : undefined,
  signal: interrupt.signal,
  releaseInterrupt: () => void process.off('SIGINT', onInterrupt),
});
