/**
 * File descriptors that clients may not use. They are reserved for log and snapshot files and for peer connections. At
 * any time, 64 peer connections may be in their handshake and 64 may carry a peer request.
 */
const RESERVED = 256;

let limit: number | null = null;

/** How many descriptors this process may have; Infinity where there is no limit, or none is known. */
export function descriptorLimit(): number {
  // A report takes milliseconds, so the result is cached.
  if (limit !== null) return limit;
  const { report } = process;
  // Otherwise the report does a reverse DNS lookup for every open socket.
  Object.assign(report, { excludeNetwork: true });
  const { userLimits } = report.getReport() as { userLimits?: { open_files?: { soft?: unknown } } };
  const soft = userLimits?.open_files?.soft;
  return (limit = typeof soft === 'number' ? soft : Infinity);
}

/**
 * The number of client connections that leaves the reserved descriptors free. Under a very low limit, clients still get
 * half of the descriptors.
 */
export function connectionsWithin(limit: number): number {
  return Math.max(1, Math.floor(Math.max(limit - RESERVED, limit / 2)));
}
