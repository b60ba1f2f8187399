import { setMaxListeners } from 'node:events';
import { writeFileSync } from 'node:fs';
import { constants, setPriority } from 'node:os';

import { SeededRandom } from '@seaworthy/core/testing';

import { messageOf } from '../../errors.ts';
import { serveParent } from '../../sim/pool/serve-jobs.ts';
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

/** These clients would have computers of their own: here, the servers and the polite client come first. */
function yieldToOthers(): void {
  const { PRIORITY_BELOW_NORMAL } = constants.priority;
  setPriority(PRIORITY_BELOW_NORMAL);
  try {
    // Linux may share the processors among sessions; then the priority of this one counts.
    writeFileSync('/proc/self/autogroup', String(PRIORITY_BELOW_NORMAL));
  } catch {
    // It does not, or this is another system.
  }
}
