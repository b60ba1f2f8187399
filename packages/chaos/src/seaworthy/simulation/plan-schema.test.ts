import { describe, expect, it } from 'vitest';

import { choosePlan } from './choose-plan.ts';
import { readPlan } from './plan-schema.ts';
import { planOf } from './pool/scripted-engine.test.support.ts';

describe('a plan from a file', () => {
  it('equals the generated plan, for every kind of fault that seeds can draw', () => {
    const kinds = new Set<string>();
    for (let seed = 0; seed < 300; seed++) {
      const plan = choosePlan(seed);
      expect(readPlan(JSON.parse(JSON.stringify(plan)), 'plan.json')).toEqual(plan);
      for (const { type } of plan.faults) kinds.add(type);
    }
    expect([...kinds].sort()).toEqual([
      'bit-rot',
      'clock-jump',
      'clock-rate',
      'copied-disk',
      'crash',
      'disk-full',
      'emptied-disk',
      'join',
      'member',
      'membership',
      'misdirected-write',
      'old-disk',
      'partition',
      'pause',
      'slow-disk',
      'snapshot',
      'sync-failure',
      'torn-write',
      'transfer',
      'wrong-list',
    ]);
  });

  it.each<[string, unknown, RegExp]>([
    ['nothing', null, /plan\.json: .*expected object/],
    ['a field too many', { ...planOf(1), speed: 3 }, /speed/],
    ['a field too few', { ...planOf(1), keys: undefined }, /plan\.json: keys: /],
    ['no node', { ...planOf(1), size: 0 }, /plan\.json: size: /],
    ['a chance above 1', { ...planOf(1), link: { ...planOf(1).link, loss: 2 } }, /plan\.json: link\.loss: /],
    [
      'an unknown fault',
      { ...planOf(1), faults: [{ type: 'meteor', atMs: 1 }] },
      /plan\.json: faults\.0.*known "type"/,
    ],
    [
      'an unknown target',
      { ...planOf(1), faults: [{ type: 'pause', atMs: 1, forMs: 2, node: 'captain' }] },
      /plan\.json: faults\.0\.node: expected the number of a node, leader/,
    ],
    [
      'a time before the start',
      { ...planOf(1), faults: [{ type: 'sync-failure', atMs: -1, node: 1 }] },
      /plan\.json: faults\.0\.atMs: /,
    ],
    ['nodes of release 0.1.0', { ...planOf(1), isOld: true }, /plan\.json: isOld: .* Remove "isOld"/],
    ['not a number', { ...planOf(1), seed: NaN }, /plan\.json: seed: /],
  ])('is refused if it is malformed: %s', (_, given, message) => {
    expect(() => readPlan(given, 'plan.json')).toThrow(
      expect.objectContaining({ code: 'bad_arguments' }) as Error,
    );
    expect(() => readPlan(given, 'plan.json')).toThrow(message);
  });

  it('is read as release 0.6.0 stored it', () => {
    expect(readPlan({ ...planOf(1), isOld: false }, 'plan.json')).toEqual(planOf(1));
  });

  it('reports all mistakes at once', () => {
    expect(() => readPlan({ ...planOf(1), size: 0, keys: -1 }, 'plan.json')).toThrow(/size: .*\n.*keys: /);
  });
});
