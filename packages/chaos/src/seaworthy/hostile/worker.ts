import { setMaxListeners } from 'node:events';
import { writeFileSync } from 'node:fs';
import { constants, setPriority } from 'node:os';

import { SeededRandom } from '@seaworthy/core/testing';

import { messageOf } from '../../errors.ts';
import { serveParent } from '../simulation/pool/serve-jobs.ts';
import type { HostileAnswer, HostileJob } from './job.ts';
import { KINDS } from './kinds/index.ts';
import { Tally } from './tally.ts';

yieldToOthers();

serveParent(async ({ kind, leader, followers, seed, forMs }: HostileJob): Promise<HostileAnswer> => {
  const tally = new Tally();
  const end = new AbortController();
  setMaxListeners(0, end.signal);
  setTimeout(() => end.abort(), forMs);
  try {
    const random = new SeededRandom(seed);
    await KINDS[kind].run({ leader, followers, random, tally, signal: end.signal });
    const { user, system } = process.cpuUsage();
    return { ...tally.counts, cpuMs: (user + system) / 1000 };
  } catch (error) {
    return { error: error instanceof Error ? (error.stack ?? error.message) : messageOf(error) };
  }
});

/** Real clients would run on other computers, so the servers and the baseline client get the CPU first. */
function yieldToOthers(): void {
  const { PRIORITY_BELOW_NORMAL } = constants.priority;
  setPriority(PRIORITY_BELOW_NORMAL);
  try {
    // With autogroup scheduling, Linux shares the CPU among sessions; then the session's priority counts.
    writeFileSync('/proc/self/autogroup', String(PRIORITY_BELOW_NORMAL));
  } catch {
    // No autogroups, or not Linux.
  }
}
