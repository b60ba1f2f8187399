import { readdirSync } from 'node:fs';
import { basename } from 'node:path';

/** The names that `tools:bench` takes. */
export const BENCHMARKS = readdirSync(new URL('commands', import.meta.url)).map((file) =>
  basename(file, '.mjs'),
);
