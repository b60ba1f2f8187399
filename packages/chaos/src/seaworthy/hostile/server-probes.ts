import { readdir, readFile } from 'node:fs/promises';

import { httpStatus } from '../system/status.ts';
import type { Server } from './servers.ts';

const RESPONSE_TIMEOUT_MS = 5_000;

/** The resource usage of a server process. */
export interface ResourceUsage {
  readonly residentBytes: number;
  /** The peak resident memory. */
  readonly peakBytes: number;
  /**
   * The memory used by objects and buffers, not counting the stored keys and values. The allocator may retain more than
   * this.
   */
  readonly workingBytes: number;
  readonly descriptors: number;
}

/** Null on a system without `/proc`. */
export async function resourceUsageOf({ process: { pid }, health }: Server): Promise<ResourceUsage | null> {
  try {
    const status = await readFile(`/proc/${pid}/status`, 'utf8');
    const kib = (field: string): number =>
      Number(new RegExp(`^${field}:\\s+(\\d+) kB`, 'm').exec(status)?.[1]);
    const { length: descriptors } = await readdir(`/proc/${pid}/fd`);
    const response = await fetch(`http://${health}/metrics`, {
      signal: AbortSignal.timeout(RESPONSE_TIMEOUT_MS),
    });
    const metrics = await response.text();
    const bytes = (name: string): number =>
      Number(new RegExp(`^seaworthy_${name}_bytes (\\d+)`, 'm').exec(metrics)?.[1]);
    const workingBytes = bytes('used_memory') - bytes('store');
    return { residentBytes: kib('VmRSS') * 1024, peakBytes: kib('VmHWM') * 1024, workingBytes, descriptors };
  } catch {
    return null;
  }
}

/** The leader as one server sees it. */
export interface CurrentLeader {
  readonly term: number;
  readonly leader: string;
}

/** Rejects if the server does not answer, or does not know a leader. */
export async function leaderSeenBy({ clientUrl, id }: Server): Promise<CurrentLeader> {
  const { term, leader } = await httpStatus(clientUrl, AbortSignal.timeout(RESPONSE_TIMEOUT_MS));
  if (leader === undefined) throw new Error(`${id} knows no leader`);
  return { term, leader };
}

export async function isReady({ clientUrl }: Server): Promise<boolean> {
  const response = await fetch(`${clientUrl}/readyz`, { signal: AbortSignal.timeout(RESPONSE_TIMEOUT_MS) });
  await response.arrayBuffer();
  return response.status === 200;
}

/** The error lines of a server's log, and the number of warnings by code. */
export interface LogFindings {
  readonly errors: readonly string[];
  readonly warnings: Readonly<Record<string, number>>;
}

export async function readLog({ logFile }: Pick<Server, 'logFile'>): Promise<LogFindings> {
  const errors: string[] = [];
  const warnings: Record<string, number> = {};
  for (const line of (await readFile(logFile, 'utf8')).split('\n')) {
    if (/"level":"(error|fatal)"/.test(line)) errors.push(line);
    // Lines that are not JSON, such as Node's own output before a crash.
    else if (line !== '' && !line.startsWith('{')) errors.push(line);
    else if (line.includes('"level":"warn"')) {
      const what = /"code":"(\w+)"/.exec(line)?.[1] ?? 'other';
      warnings[what] = (warnings[what] ?? 0) + 1;
    }
  }
  return { errors, warnings };
}
