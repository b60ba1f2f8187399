import { readdirSync } from 'node:fs';
import { basename } from 'node:path';

/** The benchmark names that `tools:bench` accepts. */
export const BENCHMARKS = readdirSync(new URL('commands', import.meta.url)).map((file) =>
  basename(file, '.mjs'),
);
