/**
 * The defaults that the help prints. They are kept separate from the modules that use them, so that printing the help
 * does not load those modules.
 */
export const DEFAULTS = {
  nodes: 3,
  rate: 100,
  clientsPerNode: 3,
  storeClients: { perNode: 5, most: 15 },
  /** This is below ten, the number of connections to which most drivers limit their pool. */
  transactionClients: 8,
  intervalMs: 3000,
  diskMegabytes: 4096,
  shrinkRuns: 40,
  seaworthy: { nodes: 5, rate: 200, overlap: 2, orderedKeysSeconds: 1800 },
  sim: { seeds: 100, durationMs: 60_000, shrinkRuns: 200 },
};
