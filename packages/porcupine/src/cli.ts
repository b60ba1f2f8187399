#!/usr/bin/env node
import { createReadStream, readFileSync, statSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { addAbortSignal } from 'node:stream';
import { namesModule } from './cli/load-model.ts';
import { main } from './cli/main.ts';

declare const SEAWORTHY_VERSION: string | undefined;

const SMALL_FILE_BYTES = 65_536;

/**
 * Chooses the unbundled `main` if the arguments name a user's model. That model imports the modules of this package, so
 * the check must use the same modules. The bundled copy would not recognize the built-in models from those modules.
 */
async function mainFor(args: readonly string[]): Promise<typeof main> {
  const isBundled = typeof SEAWORTHY_VERSION === 'string';
  if (!isBundled || !namesModule(args)) return main;
  const unbundled = (await import(new URL('cli/main.js', import.meta.url).href)) as { main: typeof main };
  return unbundled.main;
}

const interrupt = new AbortController();
const onInterrupt = (): void => interrupt.abort();
// Handle only the first Ctrl-C, so that a second one ends the process.
process.once('SIGINT', onInterrupt);

/** A small file is read at once: starting a stream and the thread pool takes longer than checking it. */
async function* read(path: string): AsyncIterable<Uint8Array> {
  const stats = path === '-' ? undefined : statSync(path, { throwIfNoEntry: false });
  if (stats?.isFile() === true && stats.size <= SMALL_FILE_BYTES) yield readFileSync(path);
  else yield* addAbortSignal(interrupt.signal, path === '-' ? process.stdin : createReadStream(path));
}

const args = process.argv.slice(2);
const run = await mainFor(args);
process.exitCode = await run(args, {
  read,
  writeFile: (path, text) => writeFile(path, text),
  out: (text) => void process.stdout.write(text),
  err: (text) => void process.stderr.write(text),
  columns: process.stderr.isTTY ? process.stderr.columns : undefined,
  signal: interrupt.signal,
  releaseInterrupt: () => void process.off('SIGINT', onInterrupt),
});
