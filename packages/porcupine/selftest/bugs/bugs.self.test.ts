import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';
import { BUGS } from './bugs.ts';
import { plantBugs } from './plant.ts';

const SRC = fileURLToPath(new URL('../../src', import.meta.url)).replace(/[\\/]$/, '');

/** Each is caught within a second or so; `nx run porcupine:bugs` tries all. */
const QUICK = [
  'open-intervals',
  'memory-without-state',
  'window-one-word-short',
  'forced-steps-stay',
  'look-ahead-without-optional-operations',
  'step-from-another-state',
  'states-told-apart-by-hash',
  'refusals-are-sightings',
  'value-written-twice',
  'counter-released-late',
  'queue-lost-dequeues-took-nothing',
  'silent-delete-only-looks',
  'mutex-lands-on-nobody',
  'shrunk-too-far',
  'forced-without-effect',
  'snapshot-forbids-adjacent-rw',
  'update-lost-to-itself',
  'frontier-shared-by-keys',
  'own-appends-reversed',
  'unknown-outcome-precedes',
  'unknown-outcome-reads',
  'real-time-blamed-on-read-uncommitted',
  'write-skew-at-snapshot-isolation',
  'nil-is-not-yet-read',
  'unread-appends-unordered',
  'sessions-unseen',
  'real-time-one-short',
  'garbage-register-unseen',
  'unknown-register-writes-unordered',
  'fractured-read-unseen',
  'own-write-unseen',
  'intermediate-read-unseen',
  'commit-order-unused',
];
const SEEDS = 100;

describe('bugs planted in the checker', { timeout: 600_000 }, () => {
  it('are caught by the comparison with a brute-force check', async () => {
    const bugs = BUGS.filter(({ id }) => QUICK.includes(id));
    expect(bugs).toHaveLength(QUICK.length);
    const outcomes = await plantBugs(SRC, bugs, SEEDS);
    expect(outcomes.filter(({ caught }) => caught === null).map(({ bug }) => bug.id)).toEqual([]);
  });
});
