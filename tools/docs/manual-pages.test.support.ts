/**
 * The pages whose `ts` blocks are run. Each block is a module in which the only predeclared name is `kv`, a client of
 * the page's store.
 */
export const STORE_PAGES: readonly string[] = [
  '../README.md',
  '../packages/client/README.md',
  '../packages/kv-server/README.md',
  'start.md',
  'concepts/guarantees.md',
  'reference/client.md',
  'guides/leases-and-locks.md',
  'guides/embed-the-server.md',
];

/** The pages whose `ts` block is a whole program for one package. */
export const LIBRARY_PAGES: readonly string[] = [
  'chaos',
  'core',
  'porcupine',
  'replica',
  'storage-fs',
  'transport-ws',
].map((name) => `../packages/${name}/README.md`);
