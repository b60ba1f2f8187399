import { share } from '@seaworthy/test-support';
import { expect, it } from 'vitest';

import { exploreCrashes } from './testing/crash-points.test.support.ts';

/** The minimum number of states to try. The target `crash-points` sets a higher number. */
const STATES = Number(process.env['SEAWORTHY_TEST_CRASH_STATES'] ?? share(5_000));
/** If the unsynced data at a crash point have at most this many subsets, every subset is tried. */
const SUBSETS = STATES > 5_000 ? 64 : 8;
/** A state takes about 5 ms. */
const TIMEOUT_MS = 120_000 + STATES * 30;

it(
  'the storage keeps every acknowledged write after a power failure during any file system call',
  async () => {
    let states = 0;
    let points = 0;
    let seed = 1;
    for (; states < STATES; seed++) {
      const tried = await exploreCrashes(seed, SUBSETS);
      states += tried.states;
      points += tried.points;
    }
    // eslint-disable-next-line no-console -- the tally is the result of the longer search
    console.log(`${states} crash states after ${points} calls of ${seed - 1} nodes`);
    expect(points).toBeGreaterThan(STATES / 20);
  },
  TIMEOUT_MS,
);
