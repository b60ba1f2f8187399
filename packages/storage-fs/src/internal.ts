/**
 * What this package shares with the other packages of Seaworthy. It may change in any release.
 *
 * @internal
 * @packageDocumentation
 */
export { NodeFileSystem } from './file-system/node-file-system.ts';
export { makePrivate, PRIVATE_DIRECTORY, PRIVATE_FILE } from './file-system/node-modes.ts';
export { describeInspection } from './inspect/describe-inspection.ts';
export { inspectStorage } from './inspect/inspect-storage.ts';
export type { Inspection } from './inspect/inspection.ts';
export { sampleStorage, type StorageSample } from './inspect/sample-storage.ts';
export { SECTOR_BYTES } from './testing/simulated-file.ts';
