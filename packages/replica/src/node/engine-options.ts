import type { NodeOptions } from '@seaworthy/core';
import type { StorageOptions } from '@seaworthy/storage-fs';

/**
 * The Raft options that a server passes through unchanged. Adding a name to this list connects the server's flag of the
 * same name to the option.
 */
export const RAFT_OPTIONS = [
  'heartbeatMs',
  'electionTimeoutMs',
  'snapshotEveryEntries',
  'snapshotEveryBytes',
  'keepEntries',
  'maxLogMemoryBytes',
  'maxAppendBytes',
  'leases',
  'watchSteps',
] as const satisfies readonly (keyof NodeOptions<unknown>)[];

/** Storage options that a server passes through unchanged. */
export const LOG_OPTIONS = [
  'sync',
  'segmentBytes',
  'preallocateBytes',
] as const satisfies readonly (keyof StorageOptions)[];

type RaftOptions = Pick<NodeOptions<unknown>, (typeof RAFT_OPTIONS)[number]>;
type LogOptions = Pick<StorageOptions, (typeof LOG_OPTIONS)[number]>;

/**
 * These options and their defaults are documented in `NodeOptions` of `@seaworthy/core` and in `StorageOptions` of
 * `@seaworthy/storage-fs`.
 */
export interface EngineOptions extends RaftOptions, LogOptions {}

/** The options among `names` that are set. */
export function given<T extends object, K extends keyof T>(options: T, names: readonly K[]): Pick<T, K> {
  const entries = names.map((name) => [name, options[name]]).filter(([, value]) => value !== undefined);
  return Object.fromEntries(entries) as Pick<T, K>;
}
