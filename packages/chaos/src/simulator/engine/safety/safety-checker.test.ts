import { beforeEach, describe, expect, it } from 'vitest';

import { choosePlan } from '../../../seaworthy/simulation/choose-plan.ts';
import { simulate } from '../../../seaworthy/simulation/simulate.ts';
import { joint, voters, WatchedCluster } from './watched-cluster.test.support.ts';

let cluster: WatchedCluster;

beforeEach(() => {
  cluster = new WatchedCluster();
});

const ALL = ['n1', 'n2', 'n3'] as const;

describe('an ordinary run', () => {
  it('has no violation with two successive leaders, a restart, a snapshot and a truncated log', () => {
    cluster.seeAll(ALL, {});
    expect(cluster.reign('n1', ['n2', 'n3'], { term: 1, log: [1, 1, 1], commit: 3 })).toBeNull();
    // The leader appends an entry that no follower receives.
    expect(cluster.see('n1', { log: [1, 1, 1, 1], durable: 4 })).toBeNull();
    expect(cluster.reign('n2', ['n3'], { term: 2, log: [1, 1, 1, 2], commit: 4 })).toBeNull();
    // The old leader restarts as a follower, and its uncommitted entry is replaced.
    expect(cluster.see('n1', { incarnation: 2, role: 'follower', commit: 0, applied: 0 })).toBeNull();
    expect(cluster.see('n1', { term: 2, log: [1, 1, 1], durable: 3, votedFor: null })).toBeNull();
    expect(cluster.see('n1', { log: [1, 1, 1, 2], commit: 4, applied: 4 })).toBeNull();
    expect(cluster.see('n1', { durable: 4 })).toBeNull();
    // It takes a snapshot, and its log then begins after that snapshot.
    expect(cluster.see('n1', { snapshot: 3 })).toBeNull();
    expect(cluster.see('n1', { firstStored: 4, baseTerm: 1, log: [2] })).toBeNull();
    // A new node receives a snapshot. For a moment, nothing is durable and its state machine has not advanced.
    expect(cluster.see('n4', { term: 2 })).toBeNull();
    expect(cluster.see('n4', { firstStored: 4, baseTerm: 1, commit: 3 })).toBeNull();
    expect(cluster.see('n4', { snapshot: 3, applied: 3, durable: 3 })).toBeNull();
  });

  it('has no violation with the real store either', async () => {
    for (const seed of [2, 4]) {
      const { violation, exercised } = await simulate(choosePlan(seed, { durationMs: 5_000 }));
      expect(violation).toBeNull();
      expect(exercised.elections).toBeGreaterThan(0);
    }
  });
});

describe('election-safety', () => {
  it('is violated by two leaders in the same term', () => {
    expect(cluster.lead('n1', { term: 1, log: [1] })).toBeNull();
    expect(cluster.see('n2', { term: 1, votedFor: 'n1', role: 'leader', log: [1] })).toBe('election-safety');
  });

  it('is violated by a leader that leads the same term again after a restart', () => {
    cluster.lead('n1', { term: 1 });
    expect(cluster.see('n1', { incarnation: 2 })).toBe('election-safety');
  });

  it('allows different terms to have different leaders, or the same leader', () => {
    expect(cluster.lead('n1', { term: 1 })).toBeNull();
    expect(cluster.lead('n2', { term: 2 })).toBeNull();
    expect(cluster.see('n1')).toBeNull();
    expect(cluster.lead('n1', { term: 3 })).toBeNull();
  });
});

describe('vote-once', () => {
  it('is violated by a second vote in the same term, and by a withdrawn vote', () => {
    cluster.see('n1', { term: 1, votedFor: 'n2' });
    expect(cluster.see('n1', { votedFor: 'n3' })).toBe('vote-once');
    cluster.see('n2', { term: 1, votedFor: 'n2' });
    expect(cluster.see('n2', { votedFor: null })).toBe('vote-once');
  });

  it('is violated by two different durable votes in a term, whatever was observed in between', () => {
    expect(cluster.voted('n1', 1, 'n2')).toBeNull();
    expect(cluster.voted('n1', 1, 'n2')).toBeNull();
    expect(cluster.voted('n1', 1, 'n3')).toBe('vote-once');
    expect(cluster.voted('n2', 2, 'n3')).toBeNull();
    expect(cluster.voted('n2', 1, 'n3')).toBe('vote-once');
  });

  it('is violated by a durable vote that a restart forgets', () => {
    cluster.see('n1', { term: 1, votedFor: 'n2' });
    cluster.voted('n1', 1, 'n2');
    expect(cluster.see('n1', { incarnation: 2, votedFor: null })).toBe('vote-once');
  });

  it('allows a restart to forget a vote that was not durable', () => {
    cluster.see('n1', { term: 1, votedFor: 'n2' });
    expect(cluster.see('n1', { term: 2, votedFor: null })).toBeNull();
    expect(cluster.see('n1', { votedFor: 'n3' })).toBeNull();
    expect(cluster.see('n1', { incarnation: 2, votedFor: null })).toBeNull();
    expect(cluster.see('n1', { votedFor: 'n2' })).toBeNull();
    expect(cluster.voted('n1', 2, 'n2')).toBeNull();
  });
});

describe('elected-by-quorum', () => {
  const leads = { term: 1, votedFor: 'n1', role: 'leader' } as const;

  it('is violated by a leader that got only one vote out of three', () => {
    cluster.elect('n1', 1, ['n1']);
    cluster.elect('n3', 1, ['n2', 'n3']);
    expect(cluster.see('n1', leads)).toBe('elected-by-quorum');
  });

  it('is violated by a leader that counts votes from an earlier term, or from non-voters', () => {
    cluster.elect('n1', 1, ALL);
    cluster.elect('n1', 2, ['n1']);
    expect(cluster.see('n1', { ...leads, term: 2 })).toBe('elected-by-quorum');
    const other = new WatchedCluster();
    other.elect('n1', 1, ['n1', 'n4', 'n5']);
    expect(other.see('n1', leads)).toBe('elected-by-quorum');
  });

  it('is violated by a leader that counts a vote before the vote is durable', () => {
    cluster.seeAll(['n2', 'n3'], { term: 1, votedFor: 'n1' });
    cluster.elect('n1', 1, ['n2']);
    expect(cluster.see('n1', leads)).toBe('elected-by-quorum');
    expect(cluster.elect('n1', 1, ['n1'])).toBeNull();
    expect(cluster.see('n1', leads)).toBeNull();
  });

  it('demands a majority of each half of a joint configuration', () => {
    const configuration = joint(['n1', 'n4', 'n5'], ALL);
    cluster.elect('n1', 1, ALL);
    expect(cluster.see('n1', { ...leads, configuration })).toBe('elected-by-quorum');
    const other = new WatchedCluster();
    other.elect('n1', 1, ['n1', 'n3', 'n4']);
    expect(other.see('n1', { ...leads, configuration })).toBeNull();
  });

  it('counts a voter that has since voted in a later term', () => {
    cluster.elect('n1', 1, ['n1']);
    cluster.elect('n3', 5, ['n2']);
    expect(cluster.see('n1', leads)).toBeNull();
  });

  it('uses the previous configuration if the leader changed it right after its election', () => {
    const alone = voters('n1');
    cluster.elect('n1', 1, ['n1']);
    cluster.see('n1', { configuration: alone, term: 1, votedFor: 'n1', role: 'candidate' });
    const change = { configuration: joint(['n2', 'n3', 'n4'], ['n1']), configurationIndex: 2, log: [1, 1] };
    expect(cluster.see('n1', { role: 'leader', ...change })).toBeNull();
  });
});

describe('leader-append-only', () => {
  const lead = (): void => {
    cluster.seeAll(ALL, {});
    cluster.reign('n1', ['n2', 'n3'], { term: 3, log: [1, 2, 3] });
  };

  it.each([
    ['removes entries', [1, 2]],
    ['replaces entries', [1, 2, 2]],
    ['replaces entries and adds to them', [1, 2, 2, 3]],
  ])('is violated by a leader that %s', (_, log) => {
    lead();
    expect(cluster.see('n1', { log, durable: 0 })).toBe('leader-append-only');
  });

  it('is violated by a leader that replaces entries without changing the length of its log', () => {
    lead();
    expect(cluster.seeAgain('n1')).toBeNull();
    expect(cluster.seeAgain('n1', [1, 2, 2])).toBe('leader-append-only');
  });

  it('allows a leader to append entries, and to discard entries that a snapshot covers', () => {
    lead();
    expect(cluster.see('n1', { log: [1, 2, 3, 3, 3] })).toBeNull();
    expect(cluster.see('n1', { commit: 3, applied: 3 })).toBeNull();
    expect(cluster.see('n1', { snapshot: 2, firstStored: 3, baseTerm: 2, log: [3, 3, 3] })).toBeNull();
  });

  it('allows a follower to have entries replaced', () => {
    lead();
    cluster.see('n2', { log: [1, 2, 3, 3] });
    expect(cluster.see('n2', { term: 4, log: [1, 2, 3, 4], votedFor: null })).toBeNull();
  });
});

describe('log-matching', () => {
  it('is violated by two logs that agree on an entry but differ on the previous entry', () => {
    cluster.see('n1', { term: 3, log: [1, 2, 3] });
    expect(cluster.see('n2', { term: 3, log: [1, 1, 3] })).toBe('log-matching');
  });

  it('is violated when a node accepts an entry whose predecessor does not match', () => {
    cluster.see('n1', { term: 2, log: [1, 2, 2] });
    expect(cluster.see('n2', { term: 2, log: [1, 1] })).toBeNull();
    expect(cluster.see('n2', { log: [1, 1, 2] })).toBe('log-matching');
  });

  it('is also violated by the log that a node has after a crash', () => {
    cluster.see('n1', { term: 3, log: [1, 2, 3], durable: 3 });
    cluster.see('n3', { term: 3 });
    expect(cluster.see('n3', { incarnation: 2, log: [1, 1, 3] })).toBe('log-matching');
  });

  it('is violated by a conflict with an entry that has since been replaced', () => {
    cluster.see('n1', { term: 3, log: [1, 2, 3] });
    cluster.see('n1', { term: 4, log: [1, 2, 4], votedFor: null });
    expect(cluster.see('n2', { term: 3, log: [1, 1, 3] })).toBe('log-matching');
  });

  it('allows logs to diverge, whatever their lengths', () => {
    cluster.see('n1', { term: 4, log: [1, 1, 2, 2] });
    expect(cluster.see('n2', { term: 4, log: [1, 1, 3] })).toBeNull();
    expect(cluster.see('n3', { term: 4, log: [1, 1, 2, 4, 4, 4] })).toBeNull();
  });

  it('compares only the entries that both logs still have', () => {
    cluster.see('n1', { term: 3, log: [1, 2, 3], commit: 0 });
    const behind = { snapshot: 2, applied: 2, commit: 2, firstStored: 3, baseTerm: 2, durable: 3 };
    expect(cluster.see('n2', { term: 3, log: [3], ...behind })).toBeNull();
  });
});

describe('log-terms', () => {
  it('is violated by a term that decreases along a log', () => {
    expect(cluster.see('n1', { term: 3, log: [1, 3, 2] })).toBe('log-terms');
  });

  it('is violated by an entry that has a lower term than the snapshot before it', () => {
    const behind = { snapshot: 2, applied: 2, commit: 2, firstStored: 3, durable: 3 };
    expect(cluster.see('n1', { term: 3, baseTerm: 3, log: [2], ...behind })).toBe('log-terms');
  });

  it("is violated by an entry whose term is higher than the node's current term", () => {
    expect(cluster.see('n1', { term: 1, log: [1] })).toBeNull();
    expect(cluster.see('n1', { log: [1, 2] })).toBe('log-terms');
  });
});

describe('leader-completeness', () => {
  it('is violated by a leader that lacks an entry which was committed before its election', () => {
    cluster.seeAll(ALL, {});
    cluster.reign('n1', ['n2'], { term: 1, log: [1, 1], commit: 2 });
    cluster.see('n2', { term: 2, votedFor: 'n3' });
    expect(cluster.lead('n3', { term: 2, log: [2] })).toBe('leader-completeness');
  });

  it('is violated by a leader whose log is too short', () => {
    cluster.seeAll(ALL, {});
    cluster.reign('n1', ['n2'], { term: 1, log: [1, 1], commit: 2 });
    cluster.see('n2', { term: 2, votedFor: 'n3' });
    expect(cluster.lead('n3', { term: 2, log: [1] })).toBe('leader-completeness');
  });

  it('is violated when an old leader commits an entry that the next leader lacks', () => {
    cluster.seeAll(ALL, {});
    cluster.reign('n1', ['n2'], { term: 1, log: [1, 1], commit: 1 });
    cluster.see('n2', { term: 2, votedFor: 'n3' });
    cluster.lead('n3', { term: 2, log: [1, 2] });
    expect(cluster.see('n1', { commit: 2, applied: 2 })).toBe('leader-completeness');
  });

  it('allows an old leader to lack entries that a later leader committed', () => {
    cluster.seeAll(ALL, {});
    cluster.reign('n1', ['n2', 'n3'], { term: 1, log: [1] });
    cluster.reign('n2', ['n3'], { term: 2, log: [1, 2], commit: 2 });
    expect(cluster.see('n1', { log: [1, 1] })).toBeNull();
  });

  it('allows a leader of term 3 to lack an entry of term 2 that is not committed until term 4', () => {
    cluster.seeAll(ALL, {});
    cluster.reign('n1', ['n2', 'n3'], { term: 1, log: [1], commit: 1 });
    cluster.see('n2', { term: 2, log: [1, 2], durable: 2, votedFor: null });
    cluster.lead('n3', { term: 3, log: [1, 3] });
    expect(cluster.see('n1', { term: 3, votedFor: 'n3', role: 'follower' })).toBeNull();
    cluster.see('n1', { term: 4, votedFor: 'n2', log: [1, 2, 4], durable: 3 });
    cluster.lead('n2', { term: 4, log: [1, 2, 4] });
    expect(cluster.see('n2', { durable: 3, commit: 3, applied: 3 })).toBeNull();
    // n3 has been paused since its election, so it still believes that it leads.
    expect(cluster.see('n3', { log: [1, 3, 3] })).toBeNull();
  });

  it('allows a leader whose snapshot contains the committed entries', () => {
    cluster.seeAll(ALL, {});
    cluster.reign('n1', ['n2'], { term: 1, log: [1, 1], commit: 2 });
    cluster.see('n2', { snapshot: 2, firstStored: 3, baseTerm: 1, log: [] });
    cluster.see('n3', { term: 2, votedFor: 'n2' });
    expect(cluster.lead('n2', { term: 2, log: [2] })).toBeNull();
  });
});

describe('state-machine-safety', () => {
  it('is violated when two different entries are committed at the same index', () => {
    cluster.see('n1', { term: 3, log: [1, 2], durable: 2, commit: 2, applied: 2 });
    expect(cluster.see('n2', { term: 3, log: [1, 3], durable: 2, commit: 2, applied: 2 })).toBe(
      'state-machine-safety',
    );
  });

  it('is violated by a node that commits a different entry at the same index after a restart', () => {
    cluster.see('n1', { term: 3, log: [1, 2], commit: 2, applied: 2 });
    expect(cluster.see('n1', { incarnation: 2, log: [1, 3] })).toBe('state-machine-safety');
  });

  it('allows any node to lag', () => {
    cluster.see('n1', { term: 3, log: [1, 2], durable: 2, commit: 2, applied: 2 });
    expect(cluster.see('n2', { term: 3, log: [1, 3], durable: 2, commit: 1, applied: 0 })).toBeNull();
  });
});

describe('current-term-commit', () => {
  it('is violated by a leader that commits an entry of an earlier term by counting replicas (figure 8)', () => {
    cluster.seeAll(ALL, {});
    cluster.reign('n1', ['n2', 'n3'], { term: 2, log: [1, 2] });
    expect(cluster.see('n1', { commit: 1 })).toBe('current-term-commit');
  });

  it('allows a follower to commit entries of any term', () => {
    cluster.seeAll(ALL, {});
    cluster.reign('n1', ['n2', 'n3'], { term: 2, log: [1, 2], commit: 2 });
    cluster.see('n4', { term: 2, log: [1, 2] });
    expect(cluster.see('n4', { commit: 1, applied: 1 })).toBeNull();
  });
});

describe('a restored cluster, whose indices exceed 32 bits', () => {
  const base = 2 ** 42;
  const restored = { firstStored: base + 1, baseTerm: 1, snapshot: base, commit: base, applied: base };

  beforeEach(() => {
    cluster.seeAll(ALL, { ...restored, term: 1, durable: base });
    expect(
      cluster.reign('n1', ['n2'], { term: 2, firstStored: base + 1, log: [2], commit: base + 1 }),
    ).toBeNull();
  });

  it('allows a follower to learn of a commit in a later term', () => {
    expect(cluster.see('n3', { term: 3, log: [2], durable: base + 1, commit: base + 1 })).toBeNull();
  });

  it('must not elect a leader that lacks a committed entry', () => {
    expect(cluster.lead('n3', { term: 3 })).toBe('leader-completeness');
  });
});

describe('committed-on-quorum', () => {
  const log = [1, 1];

  it.each<[string, number, number, number]>([
    ['its own disk is all that holds it', 2, 0, 0],
    ['it counts itself before its disk has it', 1, 2, 1],
    ['a follower acknowledged before its disk had it', 2, 1, 1],
  ])('is violated by a leader that commits an entry although %s', (_, own, second, third) => {
    cluster.seeAll(ALL, {});
    cluster.reign('n1', ['n2', 'n3'], { term: 1, log });
    const other = new WatchedCluster();
    other.seeAll(['n2', 'n3'], { term: 1, votedFor: 'n1' });
    other.lead('n1', { term: 1, log, durable: own });
    other.see('n2', { log, durable: second });
    other.see('n3', { log, durable: third });
    expect(other.see('n1', { commit: 2 })).toBe('committed-on-quorum');
  });

  it('allows a leader to commit an entry that is not yet on its own disk (thesis §10.2.1)', () => {
    cluster.seeAll(['n2', 'n3'], { term: 1, votedFor: 'n1' });
    cluster.lead('n1', { term: 1, log });
    cluster.seeAll(['n2', 'n3'], { log, durable: 2 });
    expect(cluster.see('n1', { commit: 2 })).toBeNull();
  });

  it('counts a voter that acknowledged the entry and has since gone down', () => {
    cluster.seeAll(['n2', 'n3'], { term: 1, votedFor: 'n1' });
    cluster.lead('n1', { term: 1, log, durable: 2 });
    cluster.see('n2', { log, durable: 2 });
    cluster.see('n2', { incarnation: 2, term: 1 });
    expect(cluster.see('n1', { commit: 2 })).toBeNull();
  });

  it.each([
    [2, 1, null],
    [1, 1, 'committed-on-quorum'],
    [2, 0, 'committed-on-quorum'],
  ])(
    'takes into account what a voter stored during its startup: entry %i of term %i',
    (index, term, violation) => {
      cluster.seeAll(['n2', 'n3'], { term: 1, votedFor: 'n1' });
      cluster.lead('n1', { term: 1, log, durable: 2 });
      cluster.watch.storedWhileStarting('n2', index, term);
      expect(cluster.see('n1', { commit: 2 })).toBe(violation);
    },
  );

  it('counts a voter that has compacted the entry into a snapshot', () => {
    cluster.seeAll(['n2', 'n3'], { term: 1, votedFor: 'n1' });
    cluster.lead('n1', { term: 1, log, durable: 2 });
    cluster.see('n2', { commit: 3, firstStored: 4, baseTerm: 1, log: [], durable: 0 });
    expect(cluster.see('n1', { commit: 2 })).toBeNull();
  });

  it('counts what a voter acknowledged before its disk was damaged', () => {
    cluster.seeAll(['n2', 'n3'], { term: 1, votedFor: 'n1' });
    cluster.lead('n1', { term: 1, log, durable: 2 });
    cluster.see('n2', { log, durable: 2 });
    cluster.watch.lost('n2');
    cluster.see('n2', { incarnation: 2, log: [], durable: 0 });
    expect(cluster.see('n1', { commit: 2 })).toBeNull();
  });

  it('counts neither learners nor a voter that has a different entry at that index', () => {
    cluster.seeAll(['n2', 'n3'], { term: 2, votedFor: 'n1' });
    cluster.lead('n1', { term: 2, log: [2], durable: 1 });
    cluster.seeAll(['n2'], { log: [1], durable: 1 });
    cluster.seeAll(['n4', 'n5'], { term: 2, log: [2], durable: 1 });
    expect(cluster.see('n1', { commit: 1 })).toBe('committed-on-quorum');
  });

  it('demands a majority of each half of a joint configuration', () => {
    const configuration = joint(['n3', 'n4', 'n5'], ALL);
    const all = { term: 1, votedFor: 'n1', configuration };
    cluster.seeAll(['n2', 'n4', 'n5'], all);
    cluster.lead('n1', { ...all, log, durable: 2 });
    cluster.seeAll(['n2', 'n4'], { log, durable: 2 });
    expect(cluster.see('n1', { commit: 1 })).toBe('committed-on-quorum');
    cluster.see('n5', { log, durable: 2 });
    expect(cluster.see('n1', { commit: 2 })).toBeNull();
  });

  it('uses the previous configuration if this commit itself activated the next configuration', () => {
    const all = { term: 1, votedFor: 'n1', configuration: joint(['n2', 'n3', 'n4'], ALL) };
    cluster.seeAll(['n2', 'n3', 'n4'], all);
    cluster.lead('n1', { ...all, log, durable: 2, configurationIndex: 2 });
    cluster.seeAll(['n2', 'n3'], { log, durable: 2 });
    const next = { log: [...log, 1], configuration: voters('n4'), configurationIndex: 3 };
    expect(cluster.see('n1', { commit: 2, ...next })).toBe('configuration-safety');
    const rest = { log: [...log, 1], configuration: voters('n2', 'n3', 'n4'), configurationIndex: 3 };
    const other = new WatchedCluster();
    other.seeAll(['n2', 'n3', 'n4'], all);
    other.lead('n1', { ...all, log, durable: 2, configurationIndex: 2 });
    other.seeAll(['n2', 'n3'], { log, durable: 2 });
    expect(other.see('n1', { commit: 2, ...rest })).toBeNull();
  });
});

describe('committed-durable', () => {
  const commit = (): void => {
    cluster.seeAll(ALL, {});
    cluster.reign('n1', ['n2', 'n3'], { term: 1, log: [1, 1, 1], commit: 3 });
  };

  it('is violated by a restart that loses a durable, committed entry', () => {
    commit();
    expect(cluster.see('n2', { incarnation: 2, log: [1, 1], durable: 2, commit: 0, applied: 0 })).toBe(
      'committed-durable',
    );
  });

  it('is violated by a node that removes a committed entry, even if it does not know of the commit', () => {
    cluster.seeAll(ALL, {});
    cluster.reign('n1', ['n3'], { term: 1, log: [1, 1], commit: 2 });
    cluster.see('n2', { term: 1, log: [1, 1], durable: 2 });
    expect(cluster.see('n2', { term: 2, log: [1], durable: 1 })).toBe('committed-durable');
  });

  it('is violated by a node that loses an entry which was committed without its knowledge', () => {
    cluster.seeAll(ALL, {});
    cluster.see('n2', { term: 1, log: [1, 1], durable: 2 });
    cluster.reign('n1', ['n3'], { term: 1, log: [1, 1], commit: 2 });
    expect(cluster.seeAgain('n2')).toBeNull();
    expect(cluster.see('n2', { term: 2, log: [1], durable: 1 })).toBe('committed-durable');
  });

  it('allows a node to lose a committed entry only at the moment when it detects damage', () => {
    commit();
    const short = { incarnation: 2, log: [1, 1], durable: 2, commit: 0, applied: 0 };
    cluster.watch.lost('n2');
    expect(cluster.see('n2', short)).toBeNull();
    expect(cluster.see('n2', { ...short, log: [1], durable: 1 })).toBe('committed-durable');
  });

  it('allows a restart to lose entries that were not durable, or not committed', () => {
    commit();
    cluster.see('n2', { log: [1, 1, 1, 1], durable: 4 });
    expect(
      cluster.see('n2', { incarnation: 2, log: [1, 1, 1], durable: 3, commit: 0, applied: 0 }),
    ).toBeNull();
    const other = new WatchedCluster();
    other.seeAll(ALL, {});
    other.reign('n1', ['n3'], { term: 1, log: [1, 1], commit: 2 });
    other.see('n2', { term: 1, log: [1, 1], durable: 1 });
    expect(other.see('n2', { incarnation: 2, log: [1] })).toBeNull();
  });

  it('allows a snapshot to replace a committed entry', () => {
    commit();
    expect(cluster.see('n2', { snapshot: 3, firstStored: 4, baseTerm: 1, log: [] })).toBeNull();
    expect(cluster.see('n2', { incarnation: 2 })).toBeNull();
  });

  it('allows a node to discard entries that conflict with a committed log of the same length', () => {
    cluster.seeAll(ALL, {});
    cluster.see('n2', { term: 2, log: [1, 1, 1], durable: 3 });
    cluster.reign('n1', ['n3'], { term: 3, log: [3, 3, 3], commit: 3 });
    cluster.see('n2');
    expect(cluster.see('n2', { term: 3, log: [3], durable: 0 })).toBeNull();
  });
});

describe('leader-is-member', () => {
  const removal = { log: [1, 2, 2], configuration: voters('n2', 'n3'), configurationIndex: 3 };
  const lead = (): void => {
    cluster.seeAll(['n1', 'n2', 'n3'], { configuration: voters('n1', 'n2', 'n3') });
    const before = { term: 2, log: [1, 2], commit: 2, configuration: voters('n1', 'n2', 'n3') };
    cluster.reign('n1', ['n2', 'n3'], before);
    for (const follower of ['n2', 'n3']) cluster.see(follower, { ...removal, durable: 3 });
  };

  it('is violated by a leader that keeps leading after its removal has committed', () => {
    lead();
    expect(cluster.see('n1', removal)).toBeNull();
    expect(cluster.see('n1', { ...removal, commit: 3 })).toBe('leader-is-member');
  });

  it('allows a leader to lead until its removal has committed, and to follow afterwards', () => {
    lead();
    expect(cluster.see('n1', removal)).toBeNull();
    expect(cluster.see('n1', { ...removal, commit: 3, role: 'follower' })).toBeNull();
  });
});

describe('configuration-safety', () => {
  const lead = (configuration = voters(...ALL)): void => {
    cluster.seeAll(ALL, { configuration });
    cluster.reign('n1', ['n2', 'n3'], { term: 2, log: [1, 2], commit: 2, configuration });
  };
  const change = (log: number[], names: ReturnType<typeof voters>): Parameters<WatchedCluster['see']>[1] => ({
    log,
    configuration: names,
    configurationIndex: log.length,
  });

  it('is violated by a change that leaves two majorities without a common member', () => {
    lead();
    expect(cluster.see('n1', change([1, 2, 2], voters('n1', 'n4', 'n5')))).toBe('configuration-safety');
  });

  it('allows replacing all voters by joint consensus, and changing one voter at a time', () => {
    lead();
    expect(cluster.see('n1', change([1, 2, 2], joint(['n4', 'n5', 'n6'], ALL)))).toBeNull();
    const other = new WatchedCluster();
    other.seeAll(ALL, {});
    other.reign('n1', ['n2', 'n3'], { term: 2, log: [1, 2], commit: 2 });
    expect(other.see('n1', change([1, 2, 2], voters(...ALL, 'n4')))).toBeNull();
  });

  it('is violated by a second change before the first has committed', () => {
    lead();
    expect(cluster.see('n1', change([1, 2, 2], joint(['n1', 'n4', 'n5'], ALL)))).toBeNull();
    expect(cluster.see('n1', change([1, 2, 2, 2], voters('n1', 'n4', 'n5')))).toBe('configuration-safety');
  });

  it('is violated by a change that is made before the leader has committed an entry in its own term', () => {
    cluster.seeAll(ALL, {});
    cluster.reign('n1', ['n2', 'n3'], { term: 2, log: [1, 2] });
    expect(cluster.see('n1', change([1, 2, 2], voters(...ALL, 'n4')))).toBe('configuration-safety');
  });

  it('is violated by a node that uses a different configuration from the one in its log', () => {
    lead();
    cluster.see('n1', change([1, 2, 2], joint(['n1', 'n4', 'n5'], ALL)));
    expect(cluster.see('n2', { log: [1, 2, 2] })).toBe('configuration-safety');
    expect(cluster.see('n3', change([1, 2, 2], voters('n1', 'n2')))).toBe('configuration-safety');
  });

  it('is violated by a node that uses a configuration that was removed from its log', () => {
    lead();
    cluster.see('n1', change([1, 2, 2], joint(['n1', 'n4', 'n5'], ALL)));
    cluster.see('n2', change([1, 2, 2], joint(['n1', 'n4', 'n5'], ALL)));
    expect(cluster.see('n2', { log: [1, 2] })).toBe('configuration-safety');
  });

  it('is violated by a node that keeps a configuration whose entry has been replaced', () => {
    lead();
    const wanted = joint(['n1', 'n4', 'n5'], ALL);
    cluster.see('n1', change([1, 2, 2], wanted));
    cluster.see('n2', change([1, 2, 2], wanted));
    cluster.see('n3', {
      term: 3,
      votedFor: 'n3',
      log: [1, 2, 3],
      configuration: voters(...ALL, 'n6'),
      configurationIndex: 3,
    });
    expect(cluster.see('n2', { term: 3, votedFor: 'n3', log: [1, 2, 3] })).toBe('configuration-safety');
  });

  it('allows a follower to revert its configuration along with its log', () => {
    lead();
    cluster.see('n1', change([1, 2, 2], joint(['n4', 'n5', 'n6'], ALL)));
    cluster.see('n2', change([1, 2, 2], joint(['n4', 'n5', 'n6'], ALL)));
    const back = { log: [1, 2], configuration: voters(...ALL), configurationIndex: 0 };
    expect(cluster.see('n2', back)).toBeNull();
    expect(cluster.see('n2', change([1, 2, 2, 2], voters('n4', 'n5', 'n6')))).toBeNull();
  });

  it('is violated when two consecutive committed configurations have disjoint majorities', () => {
    lead();
    // No leader was observed proposing this configuration. It is only observed being used and committed.
    cluster.see('n2', change([1, 2, 2], voters('n3', 'n4', 'n5')));
    expect(cluster.see('n2', { commit: 3, applied: 3 })).toBe('configuration-safety');
  });

  it('allows a new node to start with a different list of members', () => {
    lead();
    expect(cluster.see('n9', { configuration: voters('n1', 'n9') })).toBeNull();
    expect(cluster.see('n8', { configuration: voters() })).toBeNull();
  });
});

describe('state-order', () => {
  const baseline = { term: 1, log: [1, 1, 1, 1], snapshot: 1, applied: 2, commit: 3, durable: 4 };

  it.each<[string, Parameters<WatchedCluster['see']>[1]]>([
    ['a snapshot of what is not applied', { snapshot: 3 }],
    ['what is applied and not committed', { applied: 4 }],
    ['what is committed and not in the log', { commit: 5 }],
    ['what is durable beyond the log', { durable: 5 }],
    ['a log that begins beyond its snapshot', { firstStored: 3, baseTerm: 1, log: [1, 1], durable: 4 }],
  ])('is violated by inconsistent indexes: %s', (_, change) => {
    expect(cluster.see('n1', baseline)).toBeNull();
    expect(cluster.see('n1', change)).toBe('state-order');
  });

  it.each([
    [9, null],
    [8, 'state-order'],
  ])(
    'checks that the log connects to a snapshot that is being restored (snapshot index: %i)',
    (restoring, violated) => {
      const node = { term: 1, commit: 9, firstStored: 10, baseTerm: 1, log: [], durable: 9, applied: 2 };
      expect(cluster.see('n1', { ...node, restoring })).toBe(violated);
    },
  );

  it('allows equal indexes, and a received snapshot that is being installed', () => {
    expect(cluster.see('n1', { ...baseline, snapshot: 4, applied: 4, commit: 4 })).toBeNull();
    expect(
      cluster.see('n2', {
        term: 1,
        commit: 9,
        firstStored: 10,
        baseTerm: 1,
        log: [],
        durable: 0,
        applied: 2,
      }),
    ).toBeNull();
  });
});

describe('the monotonic properties', () => {
  const grown = { term: 3, log: [1, 1, 1], snapshot: 1, applied: 2, commit: 3, durable: 3 };

  it.each([
    ['monotonic-term', { term: 2 }],
    ['monotonic-commit', { commit: 2 }],
    ['monotonic-applied', { applied: 1 }],
    ['monotonic-snapshot', { snapshot: 0 }],
  ])('report a violation of %s when that value decreases', (property, change) => {
    expect(cluster.see('n1', grown)).toBeNull();
    expect(cluster.see('n1', change)).toBe(property);
  });

  it('allow a restart to lower values that were not durable', () => {
    cluster.see('n1', grown);
    expect(cluster.see('n1', { incarnation: 2, term: 2, applied: 1, commit: 1 })).toBeNull();
  });

  it('are violated by a restart that lowers the snapshot index or a durable term', () => {
    cluster.see('n1', grown);
    expect(cluster.see('n1', { incarnation: 2, snapshot: 0 })).toBe('monotonic-snapshot');
    cluster.see('n2', { term: 3, votedFor: 'n1' });
    cluster.voted('n2', 3, 'n1');
    expect(cluster.see('n2', { incarnation: 2, term: 2, votedFor: null })).toBe('monotonic-term');
  });
});

describe('one-birth', () => {
  it('is violated by a node that reports another identity than the first node that committed', () => {
    const alone = { configuration: voters('n1'), configurationIndex: 1 };
    expect(
      cluster.see('n1', { ...alone, term: 1, log: [1], durable: 1, commit: 1, identity: 'first' }),
    ).toBeNull();
    expect(cluster.see('n1', { incarnation: 2, identity: 'first' })).toBeNull();
    expect(cluster.see('n1', { incarnation: 3, identity: 'second' })).toBe('one-birth');
  });
});
