/** The defaults that the help states. They stand apart from their modules, which the help must not load. */
export const DEFAULTS = {
  nodes: 3,
  rate: 100,
  clientsPerNode: 3,
  storeClients: { perNode: 5, most: 15 },
  /** Below the ten connections to which most drivers limit a pool. */
  transactionClients: 8,
  intervalMs: 3000,
  diskMegabytes: 4096,
  shrinkRuns: 40,
  seaworthy: { nodes: 5, rate: 200, overlap: 2, orderedKeysSeconds: 1800 },
  sim: { seeds: 100, durationMs: 60_000, shrinkRuns: 200 },
};
