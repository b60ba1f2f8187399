import { readFileSync } from 'node:fs';
import { setTimeout as pause } from 'node:timers/promises';

import { exactCpuSeconds } from '../processes.mjs';

const SAMPLE_MS = 20;
const QUIET_CPU_SHARE = 0.03;
const MOST_SETTLE_SECONDS = 60;

/** Resident memory includes mapped files, such as etcd's database, which the kernel can evict. Anonymous memory does not. */
export function memoryOf({ pid }) {
  const status = readFileSync(`/proc/${pid}/status`, 'utf8');
  const mebibytes = (name) => Number(new RegExp(`${name}:\\s+(\\d+) kB`).exec(status)[1]) / 1024;
  return { 'anonymous MiB': mebibytes('RssAnon'), 'resident MiB': mebibytes('VmRSS') };
}

/** The duration of `work`, and a process's CPU time and peak memory meanwhile. The kernel keeps no anonymous peak, so it is sampled. */
export async function usageDuring({ pid }, work) {
  const peaks = {};
  const sample = () => {
    for (const [name, value] of Object.entries(memoryOf({ pid })))
      peaks[`peak ${name}`] = Math.max(peaks[`peak ${name}`] ?? 0, value);
  };
  const [began, cpu] = [performance.now(), exactCpuSeconds(pid)];
  const timer = setInterval(() => {
    try {
      sample();
    } catch {
      // The process has ended, and `work` fails with a better error.
    }
  }, SAMPLE_MS);
  await work().finally(() => clearInterval(timer));
  sample();
  return { seconds: (performance.now() - began) / 1000, 'CPU s': exactCpuSeconds(pid) - cpu, ...peaks };
}

/** Lets background work end, such as a snapshot, which would be charged to the next measurement. */
export async function settle({ pid }) {
  for (let second = 0; second < MOST_SETTLE_SECONDS; second++) {
    const before = exactCpuSeconds(pid);
    await pause(1000);
    if (exactCpuSeconds(pid) - before < QUIET_CPU_SHARE) return;
  }
  console.warn(`The server is still busy after ${MOST_SETTLE_SECONDS} s without load`);
}
