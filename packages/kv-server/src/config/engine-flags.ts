import { type EngineOptions, given, LOG_OPTIONS, RAFT_OPTIONS } from '@seaworthy/replica/internal';

import type { Options } from './schema.ts';

/**
 * Extracts the options for Raft and the storage, under the names that those packages use, such as `keepEntries` for
 * `keep-entries`.
 */
export function engineOptions(options: Options): EngineOptions {
  const flags: Readonly<Record<string, unknown>> = options;
  const names = [...RAFT_OPTIONS, ...LOG_OPTIONS];
  const values = names.map((name) => [
    name,
    flags[name.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)],
  ]);
  return given(Object.fromEntries(values) as EngineOptions, names);
}
