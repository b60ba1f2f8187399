import { describe, expect, it } from 'vitest';

import { isQuorum, majority, quorumValue, reachedByQuorum, tally } from './quorum.ts';
import { nodeId, type NodeId } from './types.ts';

interface Halves {
  readonly voters: readonly NodeId[];
  readonly outgoing: readonly NodeId[];
}

const NODES = Array.from({ length: 10 }, (_, position) => nodeId(`n${position + 1}`));

/**
 * A configuration whose voters are the first `incoming` nodes. It has `outgoing` outgoing voters, `overlap` of which
 * are also among the voters.
 */
function halves(incoming: number, outgoing: number, overlap: number): Halves {
  const first = incoming - overlap;
  return { voters: NODES.slice(0, incoming), outgoing: NODES.slice(first, first + outgoing) };
}

/**
 * Every pair of halves with up to `most` voters each, with every possible overlap. An empty `outgoing` means that the
 * configuration is not joint.
 */
function allHalves(most: number): Halves[] {
  const found: Halves[] = [];
  for (let incoming = 1; incoming <= most; incoming++)
    for (let outgoing = 0; outgoing <= most; outgoing++)
      for (let overlap = 0; overlap <= Math.min(incoming, outgoing); overlap++)
        found.push(halves(incoming, outgoing, overlap));
  return found;
}

/** Calls `visit` with every possible assignment of one of `choices` numbers to each of `count` nodes. */
function everyChoice(count: number, choices: number, visit: (chosen: readonly number[]) => void): void {
  const chosen = new Array<number>(count).fill(0);
  for (;;) {
    visit(chosen);
    let position = 0;
    while (position < count && chosen[position] === choices - 1) chosen[position++] = 0;
    if (position === count) return;
    chosen[position] = (chosen[position] ?? 0) + 1;
  }
}

const nodesIn = ({ voters, outgoing }: Halves): NodeId[] => [...new Set([...voters, ...outgoing])];

/**
 * The naive definition from the thesis: more than half of the voters must agree and, in a joint configuration, more
 * than half of the outgoing voters too.
 */
function agreeNaively({ voters, outgoing }: Halves, agrees: (voter: NodeId) => boolean): boolean {
  const most = (half: readonly NodeId[]): boolean => 2 * half.filter(agrees).length > half.length;
  return most(voters) && (outgoing.length === 0 || most(outgoing));
}

/**
 * Compares `ours` with `naive` for every assignment in every configuration. Throws at the first mismatch, so that a bug
 * does not cause a hundred thousand failures.
 */
function compareAll<Result>(
  choices: number,
  ours: (half: Halves, choice: (voter: NodeId) => number) => Result,
  naive: (half: Halves, choice: (voter: NodeId) => number) => Result,
): number {
  let compared = 0;
  for (const half of allHalves(5)) {
    const nodes = nodesIn(half);
    const place = new Map(nodes.map((node, position) => [node, position]));
    everyChoice(nodes.length, choices, (chosen) => {
      const choice = (voter: NodeId): number => chosen[place.get(voter) ?? -1] ?? Number.NaN;
      const [mine, counted] = [ours(half, choice), naive(half, choice)];
      compared++;
      if (mine !== counted)
        throw new Error(
          `${JSON.stringify(half)} with ${chosen.join()}: ${String(mine)}, counted ${String(counted)}`,
        );
    });
  }
  return compared;
}

describe('a majority', () => {
  it('is the smallest size at which any two groups must share a node', () => {
    for (let size = 1; size <= 1_000; size++) {
      expect(2 * majority(size)).toBeGreaterThan(size);
      expect(2 * (majority(size) - 1)).toBeLessThanOrEqual(size);
    }
  });
});

describe('the value that a majority has reached', () => {
  it('matches a naive count, for up to seven voters and every order of their values', () => {
    for (let size = 1; size <= 7; size++)
      everyChoice(size, size <= 5 ? 6 : 4, (values) => {
        const counted = Math.max(...values.filter((value) => reachedBy(values, value) > size / 2));
        expect(quorumValue(values)).toBe(counted);
      });
  });

  it('is computed without reordering the input', () => {
    const values = [1, 3, 2];
    expect(quorumValue(values)).toBe(2);
    expect(values).toEqual([1, 3, 2]);
  });

  it('is found by comparing numbers numerically, not as text', () => {
    expect(quorumValue([9, 10, 100])).toBe(10);
    expect(quorumValue([2 ** 52, 2 ** 52 - 1, 7])).toBe(2 ** 52 - 1);
  });

  it('is 0 if there are no voters', () => expect(quorumValue([])).toBe(0));
});

function reachedBy(values: readonly number[], value: number): number {
  return values.filter((other) => other >= value).length;
}

describe('the value that both halves of a joint configuration have reached', () => {
  it('matches a naive count, for up to five voters in each half and every overlap of the halves', () => {
    const compared = compareAll(
      3,
      (half, reached) => reachedByQuorum(half, reached),
      (half, reached) => [2, 1, 0].find((value) => agreeNaively(half, (voter) => reached(voter) >= value)),
    );
    expect(compared).toBe(196_557);
  });

  it('is no higher than the value that either half has reached on its own', () => {
    const [a, b, c] = NODES as [NodeId, NodeId, NodeId];
    const reached = new Map([
      [a, 30],
      [b, 20],
      [c, 10],
    ]);
    const of = (voters: NodeId[], outgoing: NodeId[]): number =>
      reachedByQuorum({ voters, outgoing }, (voter) => reached.get(voter) ?? 0);
    expect(of([a, b, c], [])).toBe(20);
    expect(of([a], [])).toBe(30);
    expect(of([a], [a, b, c])).toBe(20);
    expect(of([a, b, c], [c])).toBe(10);
    expect(of([a], [b])).toBe(20);
  });

  it('is held back by voters that have never answered', () => {
    const { voters } = halves(3, 0, 0);
    expect(reachedByQuorum({ voters, outgoing: [] }, (voter) => (voter === 'n1' ? 9 : 0))).toBe(0);
  });
});

describe('a quorum', () => {
  it('matches the naive definition for all joint configurations with up to five voters in each half', () => {
    const compared = compareAll(
      2,
      (half, choice) => isQuorum(half, (voter) => choice(voter) === 1),
      (half, choice) => agreeNaively(half, (voter) => choice(voter) === 1),
    );
    expect(compared).toBe(7_296);
  });

  it('overlaps every other quorum of the same configuration', () => {
    for (const half of allHalves(3)) {
      const quorums: NodeId[][] = [];
      const nodes = nodesIn(half);
      everyChoice(nodes.length, 2, (chosen) => {
        const members = nodes.filter((_, position) => chosen[position] === 1);
        if (isQuorum(half, (voter) => members.includes(voter))) quorums.push(members);
      });
      expect(quorums.length).toBeGreaterThan(0);
      for (const one of quorums)
        for (const other of quorums) expect(one.some((node) => other.includes(node))).toBe(true);
      for (const one of quorums)
        expect(isQuorum({ voters: half.voters, outgoing: [] }, (voter) => one.includes(voter))).toBe(true);
    }
  });

  it('does not exist if there are no voters', () => {
    expect(isQuorum({ voters: [], outgoing: [] }, () => true)).toBe(false);
    expect(isQuorum({ voters: [], outgoing: NODES.slice(0, 1) }, () => true)).toBe(false);
  });
});

describe('a vote', () => {
  const [GRANTED, REFUSED] = [1, 2];

  /**
   * A vote is won if enough voters have granted it. It is lost if it could not be won even if all remaining voters
   * granted it.
   */
  function naively(half: Halves, choice: (voter: NodeId) => number): 'won' | 'lost' | 'open' {
    if (agreeNaively(half, (voter) => choice(voter) === GRANTED)) return 'won';
    return agreeNaively(half, (voter) => choice(voter) !== REFUSED) ? 'open' : 'lost';
  }

  function votesOf(half: Halves, choice: (voter: NodeId) => number): Map<NodeId, boolean> {
    const cast = nodesIn(half).filter((voter) => choice(voter) !== 0);
    return new Map(cast.map((voter) => [voter, choice(voter) === GRANTED]));
  }

  it('is won, lost or open as a naive count says, for up to five voters in each half of a joint configuration, whichever votes are missing', () => {
    const compared = compareAll(3, (half, choice) => tally(half, votesOf(half, choice)), naively);
    expect(compared).toBe(196_557);
  });

  it('from a node that is not a voter is not counted', () => {
    const { voters } = halves(3, 0, 0);
    const stranger = nodeId('n9');
    const votes = new Map([
      [voters[0] as NodeId, true],
      [stranger, true],
    ]);
    expect(tally({ voters, outgoing: [] }, votes)).toBe('open');
    votes.set(voters[1] as NodeId, true);
    expect(tally({ voters, outgoing: [] }, votes)).toBe('won');
  });

  it('is lost if there are no voters', () => {
    expect(tally({ voters: [], outgoing: [] }, new Map([[nodeId('n1'), true]]))).toBe('lost');
  });
});
