import { setMaxListeners } from 'node:events';

import { SeededRandom } from '@seaworthy/core/testing';

import { messageOf } from '../../errors.ts';
import { serveParent } from '../simulation/pool/serve-jobs.ts';
import type { HostileAnswer, HostileJob } from './job.ts';
import { KINDS } from './kinds/index.ts';
import { Tally } from './tally.ts';
import { yieldToOthers } from './yield-to-others.ts';

yieldToOthers();

serveParent(async ({ kind, leader, followers, seed, forMs }: HostileJob): Promise<HostileAnswer> => {
  const tally = new Tally();
  const end = new AbortController();
  setMaxListeners(0, end.signal);
  setTimeout(() => end.abort(), forMs);
  try {
    const random = new SeededRandom(seed);
    await KINDS[kind]({ leader, followers, random, tally, signal: end.signal });
    const { user, system } = process.cpuUsage();
    return { ...tally.counts, cpuMs: (user + system) / 1000 };
  } catch (error) {
    return { error: error instanceof Error ? (error.stack ?? error.message) : messageOf(error) };
  }
});
