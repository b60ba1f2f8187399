import { SeededRandom } from '@seaworthy/core/internal';
import { expect, it } from 'vitest';

import { LeaderGuess } from './leader-guess.ts';

const NODES = ['n0', 'n1', 'n2'];

/** A cluster in which `round` lets a node send to all others, of which those in `answering` reply. */
function cluster(): {
  guess: LeaderGuess;
  round: (from: string, answering?: readonly string[]) => void;
  repeat: (times: number, everyMs: number, act: () => void) => Set<string>;
} {
  let now = 0;
  const guess = new LeaderGuess(NODES, () => now);
  return {
    guess,
    round(from, answering = NODES) {
      for (const to of NODES) guess.add(from, to, now);
      for (const peer of answering) guess.add(peer, from, now);
    },
    /** Returns all nodes that were guessed to be the leader during the repetitions. */
    repeat(times, everyMs, act) {
      const guessed = new Set<string>();
      for (let time = 0; time < times; time++) {
        now += everyMs * 1e6;
        act();
        for (const node of NODES) if (guess.leadsSince(node) !== undefined) guessed.add(node);
      }
      return guessed;
    },
  };
}

it.each([50, 1000])(
  'LeaderGuess picks the node whose heartbeats the others answer every %i ms',
  (everyMs) => {
    const { guess, round, repeat } = cluster();
    expect(repeat(20, everyMs, () => round('n1'))).toEqual(new Set(['n1']));
    expect(guess.leadsSince('n1')).toBe(everyMs * 1e6);
  },
);

it('LeaderGuess follows a failover, even though the former leader keeps sending', () => {
  const { round, repeat } = cluster();
  const partitioned = (): void => {
    round('n1', []);
    round('n2', ['n0']);
  };
  repeat(20, 100, () => round('n1'));
  repeat(10, 100, partitioned);
  expect(repeat(20, 100, partitioned)).toEqual(new Set(['n2']));
});

it('LeaderGuess forgets a leader that no node answers', () => {
  const { round, repeat } = cluster();
  repeat(20, 100, () => round('n1'));
  repeat(30, 100, () => round('n1', []));
  expect(repeat(1, 100, () => round('n1', []))).toEqual(new Set());
});

it("LeaderGuess does not mistake gossip, bursts or forwarded requests for a leader's heartbeats", () => {
  const { round, repeat } = cluster();
  const random = new SeededRandom(1);
  expect(repeat(50, 100, () => NODES.forEach((node) => round(node)))).toEqual(new Set());
  expect(repeat(100, 1, () => round('n0'))).toEqual(new Set());
  expect(repeat(300, 200, () => round(random.pick(NODES)))).toEqual(new Set());
});
