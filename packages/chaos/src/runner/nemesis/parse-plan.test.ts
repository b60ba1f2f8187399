import { SeededRandom } from '@seaworthy/core/internal';
import { describe, expect, it } from 'vitest';

import { actionSchemaOf } from './faults/action-schemas.ts';
import { FAULTS } from './faults/index.ts';
import { partition } from './faults/network/partition-links.ts';
import { KINDS, SHAPES } from './faults/random/draw-round.ts';
import { randomRoundWithin } from './faults/random/random-round.ts';
import type { Fault } from './interface/fault.ts';
import { parseFaultPlan } from './parse-plan.ts';

const NODES = ['n1', 'n2', 'n3'];
const TARGET = { prefer: 'leader', draw: 0.4, node: 'n1' } as const;

function planWith(action: unknown) {
  const faults = [{ id: 'f1', startMs: 0, stopMs: 1, action }];
  return { seed: 1, nodes: NODES, timeLimitSeconds: 10, faults, leftOut: [] };
}

function actionOf(fault: Fault, seed: number): object {
  const context = {
    random: new SeededRandom(seed),
    nodes: NODES,
    electionTimeoutMs: 500,
    target: () => TARGET,
  };
  return JSON.parse(JSON.stringify(fault.plan(context))) as object;
}

/**
 * For each primitive value inside `value`, returns its path and a copy of `value` in which that primitive has the wrong
 * type.
 */
function spoil(value: unknown, path: string): (readonly [path: string, spoilt: unknown])[] {
  if (typeof value !== 'object' || value === null) return [[path, typeof value === 'string' ? 7 : 'n/a']];
  return Object.entries(value).flatMap(([key, part]) =>
    spoil(part, `${path}.${key}`).map(
      ([where, spoilt]) => [where, Object.assign(structuredClone(value), { [key]: spoilt })] as const,
    ),
  );
}

describe('parseFaultPlan', () => {
  const round = randomRoundWithin({
    kinds: KINDS,
    shapes: SHAPES,
    shares: ['majority', 'all'],
    losesPower: true,
    groups: [{ node: 'n1', reach: 'majority' }],
    withFixedClocks: [],
  }) as Fault;
  for (const fault of [
    ...FAULTS.map(({ fault }) => (fault.name === round.name ? round : fault)),
    partition(),
  ])
    it(`accepts the plans of ${fault.name}, and refuses a wrong value in any field`, () => {
      const kind = fault.name;
      expect(actionSchemaOf(kind)).toBeDefined();
      for (let seed = 1; seed <= 10; seed++) {
        const plan = planWith({ ...actionOf(fault, seed), kind });
        expect(parseFaultPlan('plan', plan, [])).toEqual(plan);
      }
      for (const [path, action] of spoil(actionOf(fault, 1), 'plan.faults.0.action'))
        expect(() => parseFaultPlan('plan', planWith({ ...(action as object), kind }))).toThrow(`${path}: `);
    });

  it('refuses a random round whose `without` names an unknown step', () => {
    const planWithout = (step: string): unknown =>
      planWith({ ...actionOf(round, 1), kind: round.name, without: [step] });
    expect(parseFaultPlan('plan', planWithout('restarts'), [])).toEqual(planWithout('restarts'));
    expect(() => parseFaultPlan('plan', planWithout('kills'), [])).toThrow(/action\.without\.0: .*restarts/);
  });

  it.each([-0.1, 1, null, 'n/a'])(
    "refuses %s as a target's `draw`, even for an unknown kind of fault",
    (draw) => {
      for (const kind of ['kill', 'mine'])
        expect(() => parseFaultPlan('plan', planWith({ kind, target: { ...TARGET, draw } }))).toThrow(
          expect.objectContaining({
            code: 'bad_arguments',
            message: expect.stringContaining('target.draw: ') as unknown,
          }),
        );
    },
  );

  it('refuses an action with a missing field, unless the test defines its own fault of that name', () => {
    const plan = planWith({ kind: 'kill' });
    expect(() => parseFaultPlan('plan', plan, [])).toThrow('plan.faults.0.action.target: ');
    expect(parseFaultPlan('plan', plan, ['kill'])).toEqual(plan);
  });

  it.each([
    { kind: 'kill', target: 'the database' },
    { kind: 'pause', target: { service: 'db' } },
    { kind: 'truncate', target: TARGET, file: 'wal.log' },
    { kind: 'latency', target: TARGET, on: 'db' },
  ])("accepts a user's fault that shares its name with the built-in $kind", (action) => {
    const plan = planWith(action);
    expect(parseFaultPlan('plan', plan)).toEqual(plan);
    expect(parseFaultPlan('plan', plan, [action.kind])).toEqual(plan);
    expect(() => parseFaultPlan('plan', plan, [])).toThrow('plan.faults.0.action.');
  });

  it.each([
    { kind: 'kill', target: { prefer: 'anybody', node: 'n2' } },
    { kind: 'pause', target: { node: 'n2' } },
    { kind: 'partition-leader', target: { prefer: 'leader' } },
    { kind: 'partition-one-way', target: TARGET },
    { kind: 'latency', on: 'all', shape: { delayMs: 50 } },
    { kind: 'partition-links', on: [{ from: 'n1', to: 'n2' }] },
    { kind: 'clock-jump', target: TARGET, setting: { offsetMs: 4000, rate: 1 } },
  ])('accepts a hand-edited $kind action without its optional fields', (action) => {
    const plan = planWith(action);
    expect(parseFaultPlan('plan', plan)).toEqual(plan);
    expect(parseFaultPlan('plan', plan, [])).toEqual(plan);
  });

  it.each([
    ['target.draw', { kind: 'kill', target: { prefer: 'leader' } }],
    ['target', { kind: 'latency', on: 'link', shape: { delayMs: 50 } }],
  ])('refuses an action that lacks %s, which is needed to pick a node', (path, action) => {
    expect(() => parseFaultPlan('plan', planWith(action), [])).toThrow(`plan.faults.0.action.${path}: `);
  });

  it("does not validate the fields of a user's fault", () => {
    const plan = planWith({ kind: 'sequence-of-mine', target: 'the database', draw: 'n/a' });
    expect(parseFaultPlan('plan', plan, [])).toEqual(plan);
  });
});
