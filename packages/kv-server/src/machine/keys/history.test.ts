import { decodeOutcomes, encodeOutcomes } from '@seaworthy/client/wire';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';

import { recordOf } from '../../testing/record-of.ts';
import { keyToString } from '../bytes.ts';
import { readRange } from '../transactions/ranges.ts';
import { KeyValueStore } from './key-value-store.ts';
import { RecordPages } from './record-pages.ts';

const NAMES = Array.from({ length: 30 }, (_, number) => `key ${number % 7}/${number}`);
const name = fc.constantFrom(...NAMES);
const bytes = fc.oneof(
  { weight: 8, arbitrary: fc.nat({ max: 2_000 }) },
  { weight: 1, arbitrary: fc.nat({ max: 80_000 }) },
);
const change = fc.oneof(
  { weight: 6, arbitrary: fc.record({ act: fc.constant('put' as const), name, bytes }) },
  { weight: 3, arbitrary: fc.record({ act: fc.constant('delete' as const), name }) },
);
const step = fc.oneof(
  { weight: 20, arbitrary: change },
  {
    weight: 5,
    arbitrary: fc.record({
      act: fc.constant('transaction' as const),
      changes: fc.array(change, { maxLength: 6 }),
      isKept: fc.boolean(),
    }),
  },
  {
    weight: 2,
    arbitrary: fc.record({
      act: fc.constant('forget' as const),
      share: fc.double({ min: 0, max: 1, noNaN: true }),
    }),
  },
  { weight: 1, arbitrary: fc.record({ act: fc.constant('limit' as const), bytes: fc.nat({ max: 20_000 }) }) },
  { weight: 4, arbitrary: fc.record({ act: fc.constant('order' as const), pieces: fc.nat({ max: 3 }) }) },
  { weight: 1, arbitrary: fc.record({ act: fc.constant('restore' as const) }) },
);

interface Known {
  readonly value: string;
  readonly createRevision: number;
  readonly modRevision: number;
  readonly version: number;
}
type State = ReadonlyMap<string, Known>;

/** A reference model that keeps the state at every revision. */
class Model {
  readonly states: State[] = [new Map()];

  get revision(): number {
    return this.states.length - 1;
  }

  /** Applies changes at one revision. Returns null if a key would change twice. */
  change(changes: readonly { readonly name: string; readonly value: string | null }[]): State | null {
    const before = this.states.at(-1) as State;
    const state = new Map(before);
    const changed = new Set<string>();
    const modRevision = this.revision + 1;
    for (const { name: key, value } of changes) {
      if (changed.has(key)) return null;
      const known = state.get(key);
      if (value === null && known === undefined) continue;
      changed.add(key);
      if (value === null) state.delete(key);
      else {
        const { createRevision, version } = known ?? { createRevision: modRevision, version: 0 };
        state.set(key, { value, createRevision, modRevision, version: version + 1 });
      }
    }
    return changed.size === 0 ? before : state;
  }

  keep(state: State): void {
    if (state !== this.states.at(-1)) this.states.push(state);
  }
}

function readAll(store: KeyValueStore, revision: number, reverse: boolean): [string, Known][] {
  const all: [string, Known][] = [];
  let range = { key: new Uint8Array(0), end: new Uint8Array(0) };
  for (;;) {
    const written = readRange(
      store,
      { do: 'get', range, limit: 4, revision, reverse, want: 'values' },
      { versions: Infinity, keys: 10, bytes: 5_000 },
    );
    const [outcome] = decodeOutcomes(encodeOutcomes([written]));
    if (outcome?.did !== 'get') throw new Error('no range');
    const { items, next } = outcome;
    for (const { key, value, lease: _lease, ...history } of items)
      all.push([keyToString(key), { value: keyToString(value), ...history }]);
    if (next === null) return all;
    range = reverse ? { ...range, end: new Uint8Array(next) } : { ...range, key: new Uint8Array(next) };
  }
}

function copyOf(store: KeyValueStore): KeyValueStore {
  const captured = store.capture();
  const copy = new KeyValueStore([5, 6], store.revision, new RecordPages(0));
  for (const location of captured.locations()) expect(copy.restore(recordOf(captured, location))).toBe(true);
  copy.keepHistory(store.since);
  for (const location of captured.changes) expect(copy.replay(recordOf(captured, location))).toBe(true);
  return copy;
}

describe('the history of a store', () => {
  it('returns the keys as they were at every revision that is not compacted', async () => {
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 250, size: 'max' }), (steps) => {
        let store = new KeyValueStore([3, 4], 0, new RecordPages(0));
        store.keepHistory();
        const model = new Model();
        const apply = ({ act, name: key, ...more }: { act: string; name: string; bytes?: number }) => {
          const value = act === 'put' ? Buffer.alloc(more.bytes ?? 0, key.length + model.revision) : null;
          const outcome =
            value === null
              ? store.delete(Buffer.from(key))
              : store.put(Buffer.concat([Buffer.from(key), value]), key.length);
          return { name: key, value: value === null ? null : value.toString('latin1'), outcome };
        };
        for (const each of steps) {
          switch (each.act) {
            case 'put':
            case 'delete': {
              const made = apply(each);
              model.keep(model.change([made]) as State);
              break;
            }
            case 'transaction': {
              store.begin();
              const made: ReturnType<typeof apply>[] = [];
              for (const one of each.changes) {
                made.push(apply(one));
                const { outcome } = made.at(-1) as ReturnType<typeof apply>;
                if (!outcome.changed && outcome.reason === 'twice') break;
              }
              const state = model.change(made);
              const isTwice = made.some(({ outcome }) => !outcome.changed && outcome.reason === 'twice');
              expect(isTwice).toBe(state === null);
              if (each.isKept && state !== null) {
                store.commit();
                model.keep(state);
              } else store.rollback();
              break;
            }
            case 'forget':
              store.forgetBefore(Math.floor(each.share * model.revision));
              break;
            case 'limit':
              store.limitHistory(each.bytes);
              expect(store.historyBytes).toBeLessThanOrEqual(each.bytes);
              break;
            case 'order':
              for (let left = each.pieces; left > 0; left--) if (store.keys.prepareOrder()) break;
              break;
            case 'restore': {
              const copy = copyOf(store);
              expect([copy.historyBytes, copy.size, copy.liveBytes]).toEqual([
                store.historyBytes,
                store.size,
                store.liveBytes,
              ]);
              store = copy;
              break;
            }
          }
          expect(store.revision).toBe(model.revision);
          expect(store.size).toBe(model.states.at(-1)?.size);
        }
        for (let revision = Math.max(1, store.since); revision <= model.revision; revision++) {
          const expected = [...(model.states[revision] as State)].sort(([a], [b]) => (a < b ? -1 : 1));
          expect(readAll(store, revision, revision % 2 === 0)).toEqual(
            revision % 2 === 0 ? expected.reverse() : expected,
          );
        }
      }),
      { numRuns: 60 },
    );
  });

  it('stays within its memory limit under any changes', () => {
    const store = new KeyValueStore([0, 0], 0, new RecordPages(0));
    store.keepHistory();
    const value = Buffer.alloc(600);
    for (let round = 0; round < 60_000; round++) {
      const key = Buffer.from(`key ${(round * 7_919) % 3_001}`);
      if (round % 5 === 0) store.delete(key);
      else store.put(Buffer.concat([key, value]), key.length);
      store.limitHistory(300_000);
    }
    expect(store.heldBytes).toBeLessThan((store.size * 700 + 300_000) * 1.6 + 1_000_000);
  });
});
