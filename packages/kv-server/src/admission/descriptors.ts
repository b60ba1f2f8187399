/**
 * So many descriptors are kept from clients: for the files of log and snapshots, and for the connections of peers, with
 * 64 that introduce themselves and 64 that ask a question at a time.
 */
const RESERVED = 256;

let limit: number | null = null;

/** How many descriptors this process may have; Infinity where there is no limit, or none is known. */
export function descriptorLimit(): number {
  return (limit ??= findLimit());
}

/** Takes milliseconds. */
function findLimit(): number {
  const { report } = process;
  // It would ask for the names of all addresses that this process talks to.
  Object.assign(report, { excludeNetwork: true });
  const { userLimits } = report.getReport() as { userLimits?: { open_files?: { soft?: unknown } } };
  const soft = userLimits?.open_files?.soft;
  return typeof soft === 'number' ? soft : Infinity;
}

/** How many connections of clients leave enough descriptors for all else; where there are very few, half of them. */
export function connectionsWithin(limit: number): number {
  return Math.max(1, Math.floor(Math.max(limit - RESERVED, limit / 2)));
}
