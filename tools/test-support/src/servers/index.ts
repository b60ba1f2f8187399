// Starts built servers as real processes, for the benchmarks and the scenarios. The servers may be those of another
// checkout, so use only flags and routes that every release has.
export { etcdVersion, spawnEtcd, startEtcd } from './etcd.ts';
export { inDirectory } from './in-directory.ts';
export { hasObjectStore, startObjectStore, type ObjectStore, type ObjectStoreKind } from './object-store.ts';
export { forkProgram, killAll, outputOf, spawnProgram, stop, stopAll } from './processes.ts';
export { secretFlags, spawnServer, startServers, status, untilReady } from './seaworthy.ts';
