import { beforeEach, describe, expect, it } from 'vitest';

import { Checks } from './checks.ts';
import type { Holding } from './holder-check.ts';
import type { Change } from './store-client.ts';
import type { OpenWatch } from './watch-check.ts';

const BOUND_SECONDS = 5;
const KEY = 'data/0';

let checks: Checks;
let violated: Set<string>;
let nowMs: number;

beforeEach(() => {
  violated = new Set();
  checks = new Checks(BOUND_SECONDS, (property) => violated.add(property));
  nowMs = 0;
});

/** The cluster acknowledges writes for the given number of seconds. */
function work(seconds: number): void {
  for (let second = 0; second < seconds; second++) checks.deadlines.onProgress((nowMs += 1_000));
}

function put(revision: number): Change {
  const write = checks.writes.begin('writer', KEY, nowMs);
  const change = { key: KEY, value: write.value, revision };
  checks.writes.acknowledged(write, revision, true);
  checks.watches.acknowledged(change);
  return change;
}

function watch(isGuest = false): OpenWatch {
  return checks.watches.begin({ client: 'watcher', isGuest, since: 1, readAtMs: nowMs });
}

function hold(key: string, signal: AbortSignal = new AbortController().signal): Holding {
  const holding = {
    client: key,
    signal,
    ttlMs: 1_000,
    lock: { name: 'job', key, isNotifiedOfDeletion: true },
  };
  checks.holders.acquired(holding);
  return holding;
}

describe('the checks of features', () => {
  it.each<[string, string, () => void]>([
    [
      'a revision that goes back in a new cluster',
      'numbers-grow',
      () => {
        put(7);
        checks.onNewCluster(nowMs);
        put(3);
      },
    ],
    [
      'one lease id for two overlapping calls',
      'numbers-grow',
      () => {
        checks.leaseIds.given(1, 'one', 0);
        checks.leaseIds.given(1, 'another', 0);
      },
    ],
    [
      'a read that misses an acknowledged write',
      'writes-kept',
      () => {
        const first = put(1);
        put(2);
        checks.writes.beginRead('reader', KEY)({ found: first, revision: 2 });
      },
    ],
    [
      'a write that takes effect after an error denied it',
      'true-outcome',
      () => {
        const write = checks.writes.begin('writer', KEY, nowMs);
        checks.writes.failed(write, 'none');
        checks.writes.observed({ key: KEY, value: write.value, revision: 1 });
      },
    ],
    [
      'a write that takes effect twice',
      'true-outcome',
      () => checks.writes.observed({ ...put(1), revision: 2 }),
    ],
    ['two holders', 'one-holder', () => ['job/1', 'job/2'].map((key) => hold(key))],
    [
      'a leader with a lower token than the last',
      'one-leader',
      () => [9, 7].map((token) => checks.elections.elected({ key: `job/${token}`, token })),
    ],
    [
      'an observer that goes back to an earlier leader',
      'leader-observed',
      () =>
        [9, 7].map((token) => checks.elections.observe({ key: `job/${token}`, token, version: 1, text: '' })),
    ],
    [
      'a holder that never hears of the deletion of its key',
      'loss-signalled',
      () => {
        hold('job/1');
        checks.holders.deleted('job/1');
        work(BOUND_SECONDS + 2);
      },
    ],
    [
      'a writer that gets nowhere in a new cluster',
      'new-cluster-noticed',
      () => {
        checks.answered('writer');
        checks.onNewCluster(nowMs);
        work(BOUND_SECONDS + 1);
      },
    ],
    [
      'a watch that skips a change',
      'watch-complete',
      () => {
        const open = watch();
        put(1);
        checks.watches.delivered(open, put(2), nowMs);
      },
    ],
    [
      'a silent watch',
      'watch-not-silent',
      () => {
        watch();
        put(1);
        work(BOUND_SECONDS + 1);
      },
    ],
    [
      'a watch that is refused after its read',
      'watch-accepted',
      () => checks.watches.ended(watch(), 'compacted', 5),
    ],
    [
      'a watch that outlives its right',
      'watch-rights',
      () => {
        checks.watches.revokedAtMs = 10;
        checks.watches.delivered(watch(true), put(1), 20);
      },
    ],
  ])('detect %s', (_what, property, act) => {
    act();
    expect([...violated]).toEqual([property]);
  });

  it('do not count the time of an outage towards the deadline of a watch', () => {
    watch();
    put(1);
    nowMs += 3_600_000;
    work(BOUND_SECONDS);
    expect([...violated]).toEqual([]);
  });

  it('allow a new cluster to lack earlier writes, and to end watches and locks', () => {
    const [open, loss] = [watch(), new AbortController()];
    put(1);
    hold('job/1', loss.signal);
    checks.onNewCluster(nowMs);
    checks.writes.beginRead('reader', KEY)({ found: null, revision: 100 });
    hold('job/2');
    loss.abort();
    checks.watches.ended(open, 'compacted', nowMs);
    work(2 * BOUND_SECONDS);
    expect([...violated]).toEqual([]);
  });
});
