import assert from 'node:assert/strict';

import { share } from '@seaworthy/test-support';
import { describe, expect, it } from 'vitest';

import { beat, ledByN1, peerOf } from '../testing/internal/stage.ts';
import { stabilizeWithout, textsOf } from '../testing/internal/scripting.ts';
import { SeededRandom } from '../system/seeded-random.ts';
import { InvariantError } from './invariant.ts';
import { RaftLog } from './log.ts';
import { logIndex, term, type Entry, type LogPosition, type OmittedEntries } from './types.ts';

const at = (index: number, ofTerm: number): LogPosition => ({ index: logIndex(index), term: term(ofTerm) });
const entry = (index: number, ofTerm: number, bytes = 10): Entry => ({
  ...at(index, ofTerm),
  kind: 'command',
  data: new Uint8Array(bytes),
});
const omitted = (
  through: number,
  ...terms: readonly (readonly [first: number, term: number])[]
): OmittedEntries => ({
  through: logIndex(through),
  terms: terms.map(([first, ofTerm]) => ({ first: logIndex(first), term: term(ofTerm) })),
});

describe('a log that keeps only its tail in memory', () => {
  const log = (): RaftLog => new RaftLog(at(2, 1), [entry(7, 4)], omitted(6, [3, 1], [4, 2], [6, 4]));

  it('knows the terms of all its entries', () => {
    const terms = [1, 2, 3, 4, 5, 6, 7, 8].map((index) => log().termAt(index));
    expect(terms).toEqual([undefined, 1, 1, 2, 2, 4, 4, undefined]);
    expect(new RaftLog(at(2, 1), [], omitted(6, [3, 1], [4, 2], [6, 4])).last).toEqual(at(6, 4));
  });

  it('finds the last entry whose term is at most a given term', () => {
    expect(log().lastIndexOfTermAtMost(9, term(3))).toEqual(at(5, 2));
    expect(log().lastIndexOfTermAtMost(4, term(3))).toEqual(at(4, 2));
    expect(log().lastIndexOfTermAtMost(9, term(1))).toEqual(at(3, 1));
    expect(log().lastIndexOfTermAtMost(9, term(0))).toEqual(at(2, 1));
    expect(log().lastIndexOfTermAtMost(2, term(9))).toEqual(at(2, 1));
  });

  it('can slice and truncate only the entries in memory', () => {
    expect(log().slice(7, 7, 1)).toEqual([entry(7, 4)]);
    expect(() => log().slice(6, 7, 1)).toThrow(InvariantError);
    expect(() => log().truncateFrom(logIndex(6))).toThrow(InvariantError);
  });

  it('refuses a list of terms that does not cover exactly the entries that are not in memory', () => {
    expect(() => new RaftLog(at(2, 1), [], omitted(6, [4, 1]))).toThrow(InvariantError);
    expect(() => new RaftLog(at(2, 1), [], omitted(6, [3, 1], [7, 2]))).toThrow(InvariantError);
    expect(() => new RaftLog(at(2, 1), [], omitted(6))).toThrow(InvariantError);
    expect(() => new RaftLog(at(2, 1), [entry(6, 4)], omitted(6, [3, 1]))).toThrow(InvariantError);
  });

  it('evicts its oldest entries when it exceeds its budget, but no entry after the given index', () => {
    const some = new RaftLog(
      at(0, 0),
      [1, 2, 3, 4, 5, 6, 7, 8].map((index) => entry(index, index)),
    );
    const each = some.bytes / 8;
    some.relieve(logIndex(8), some.bytes);
    expect(some.isInMemory(1)).toBe(true);
    some.relieve(logIndex(2), 4 * each);
    expect([some.isInMemory(2), some.isInMemory(3)]).toEqual([false, true]);
    some.relieve(logIndex(2), 4 * each);
    expect(some.isInMemory(3)).toBe(true);
    some.relieve(logIndex(8), 4 * each);
    expect([some.isInMemory(5), some.isInMemory(6), some.bytes / each]).toEqual([false, true, 3]);
  });

  it('gives the same results under random operations as a log that is entirely in memory', () => {
    for (let seed = 1; seed <= share(300); seed++) compareWithWhole(seed);
  });
});

/** Applies the same random operations to a log that evicts entries and to a log that does not, and compares them. */
function compareWithWhole(seed: number): void {
  const random = new SeededRandom(seed);
  const [tail, whole] = [new RaftLog(at(0, 0), []), new RaftLog(at(0, 0), [])];
  let relieved = 0;
  for (let step = 0; step < 60; step++) {
    const { last, base } = whole;
    const somewhere = logIndex(base.index + random.below(last.index - base.index + 1));
    switch (random.below(6)) {
      case 0:
        if (somewhere > Math.max(relieved, base.index))
          for (const log of [tail, whole]) log.truncateFrom(somewhere);
        break;
      case 1:
        for (const log of [tail, whole]) log.compact(somewhere);
        break;
      case 2:
        relieved = Math.max(relieved, somewhere);
        tail.relieve(somewhere, random.below(2_000));
        break;
      default: {
        const ofTerm = last.term + random.below(2);
        const more = Array.from({ length: 1 + random.below(5) }, (_, offset) =>
          entry(last.index + 1 + offset, ofTerm, random.below(50)),
        );
        for (const log of [tail, whole]) log.append(more);
      }
    }
    expect([tail.base, { index: tail.last.index, term: tail.last.term }], `seed ${seed}`).toEqual([
      whole.base,
      { index: whole.last.index, term: whole.last.term },
    ]);
    // `expect` would take most of the time of this loop.
    for (let index = whole.base.index - 1; index <= whole.last.index + 1; index++) {
      assert.equal(tail.termAt(index), whole.termAt(index), `seed ${seed}, entry ${index}`);
      const limit = term(random.below(whole.last.term + 2));
      assert.deepEqual(tail.lastIndexOfTermAtMost(index, limit), whole.lastIndexOfTermAtMost(index, limit));
    }
    const held = [...Array(whole.last.index - tail.lastOutOfMemory).keys()].map(
      (offset) => whole.slice(tail.lastOutOfMemory + 1 + offset, whole.last.index, 0)[0] as Entry,
    );
    expect(tail.bytes).toBe(
      new RaftLog(tail.base, []).bytes + held.reduce((sum, { data }) => sum + 320 + data.length, 0),
    );
  }
}

describe('entries that are committed and durable', () => {
  const MIB = 1_048_576;

  function fill(cluster: ReturnType<typeof ledByN1>, ...cut: readonly string[]): number[] {
    for (let count = 0; count < 12; count++) {
      cluster.step('n1', { type: 'propose', commands: [new Uint8Array(MIB)] });
      stabilizeWithout(cluster, ...cut);
    }
    return ['n1', 'n2'].map((name) => Math.floor(cluster.node(name).view.logMemoryBytes / MIB));
  }

  it('are evicted from memory, except for a few, once every node has them', () => {
    for (const mib of fill(ledByN1())) expect([2, 3]).toContain(mib);
  });

  it('stay in the memory of the leader for a follower that lacks them', () => {
    const cluster = ledByN1();
    const [leader, follower] = fill(cluster, 'n3');
    expect(leader).toBe(12);
    expect(follower).toBeLessThan(4);
    beat(cluster, 'n1');
    expect(cluster.node('n1').view.logMemoryBytes).toBeLessThan(4 * MIB);
  });
});

describe('a leader that keeps only the tail of its log in memory', () => {
  const limits = { maxLogMemoryBytes: 0, maxAppendBytes: 2 };

  function late(texts = 'abcdef', more = {}): ReturnType<typeof ledByN1> {
    const cluster = ledByN1({ limits: { ...limits, ...more } });
    cluster.crash('n3');
    for (const text of texts) {
      cluster.propose('n1', text);
      stabilizeWithout(cluster, 'n3');
    }
    cluster.restart('n3');
    return cluster;
  }

  it.each([
    ['sixteen appends', 1_000, 32],
    ['what may be in flight', 6, 6],
  ])(
    'reads entries from its store in batches to catch up a lagging follower (batch limit: %s)',
    (_, maxInflightBytes, most) => {
      const texts = 'abcdefghijklmnopqrstuvwxyz'.repeat(2);
      const cluster = late(texts, { maxInflightBytes });
      const loads: number[] = [];
      const appends: number[] = [];
      const perform = cluster.node('n1').step.bind(cluster.node('n1'));
      cluster.node('n1').step = (input) => {
        if (input.type === 'entries-loaded') loads.push(input.entries?.length ?? 0);
        const effects = perform(input);
        for (const effect of effects)
          if (effect.type === 'send' && effect.message.type === 'append-request')
            appends.push(effect.message.entries.length);
        return effects;
      };
      beat(cluster, 'n1');
      expect(textsOf(cluster.node('n3'))).toEqual([...texts]);
      expect(loads.length).toBeGreaterThan(2);
      expect(loads[0], 'a probe is one append').toBeLessThanOrEqual(2);
      expect(Math.max(...loads)).toBe(most);
      expect(Math.max(...appends), 'no more than one append takes').toBeLessThanOrEqual(2);
      expect(peerOf(cluster, 'n1', 'n3')).toMatchObject({
        state: 'replicate',
        match: cluster.node('n1').view.last,
      });
    },
  );

  it('keeps entries in memory until they are committed and durable on its own disk', () => {
    const cluster = ledByN1({ limits });
    const before = cluster.node('n1').view.logMemoryBytes;
    cluster.propose('n1', 'a');
    expect(cluster.node('n1').view.logMemoryBytes).toBeGreaterThan(before);
    cluster.stabilize();
    expect(cluster.node('n1').view.logMemoryBytes).toBe(0);
  });

  it('does not ask its store again for entries that are still being loaded', () => {
    const cluster = late();
    const n1 = cluster.node('n1');
    const asked: string[] = [];
    const perform = n1.step.bind(n1);
    // Simulates a slow store: the test delivers each answer manually.
    n1.step = (input) => (input.type === 'entries-loaded' ? [] : note(perform(input)));
    function note(effects: ReturnType<typeof perform>): ReturnType<typeof perform> {
      for (const effect of effects)
        if (effect.type === 'load-entries') asked.push(`${effect.from} for ${effect.to}`);
      return effects;
    }
    for (let beats = 0; beats < 2; beats++) beat(cluster, 'n1');
    expect(new Set(asked).size).toBe(asked.length);
    const { next } = peerOf(cluster, 'n1', 'n3');
    expect(asked.at(-1)).toBe(`${next} for n3`);
    const answer = { type: 'entries-loaded', to: cluster.node('n3').id, from: logIndex(next) } as const;
    const entries = n1.disk.entries.filter(({ index }) => index === next);
    note(perform({ ...answer, entries }));
    cluster.stabilize();
    expect(peerOf(cluster, 'n1', 'n3').match).toBeGreaterThanOrEqual(next);
    // An answer that no request waits for changes nothing, nor does one for a node that is unknown.
    expect(perform({ ...answer, entries })).toEqual([]);
    expect(perform({ ...answer, to: cluster.node('n1').id, entries })).toEqual([]);
  });

  it("retries after the follower's next answer if the store no longer had the entries", () => {
    const cluster = late();
    const n1 = cluster.node('n1');
    const perform = n1.step.bind(n1);
    let refusals = 3;
    n1.step = (input) =>
      perform(input.type === 'entries-loaded' && refusals-- > 0 ? { ...input, entries: null } : input);
    for (let beats = 0; beats < 10; beats++) beat(cluster, 'n1');
    expect(refusals).toBeLessThan(0);
    expect(textsOf(cluster.node('n3'))).toEqual([...'abcdef']);
  });

  it('throws if the store returns entries other than the requested ones', () => {
    const cluster = late();
    const n1 = cluster.node('n1');
    const perform = n1.step.bind(n1);
    n1.step = (input) =>
      perform(
        input.type === 'entries-loaded'
          ? { ...input, entries: (input.entries ?? []).map((each) => ({ ...each, term: term(9) })) }
          : input,
      );
    expect(() => {
      beat(cluster, 'n1');
    }).toThrow(InvariantError);
  });
});
