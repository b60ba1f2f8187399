import { expect, it } from 'vitest';

import { faultOf, recordedView } from '../view/view-of.test.support.ts';
import { describeLocation, locateMoment, locateViolations } from './locate-violations.ts';
import { remarkOnDurability } from './survival.ts';

const kill = {
  id: 'f1',
  kind: 'kill',
  nodes: ['queue'],
  description: 'queue killed',
  status: 'installed',
  measured: { injectMs: 700 },
  from: 5e9,
  to: 8e9,
} as const;

it('a crash is attributed to the fault that was being injected at the time, and not to a later fault', () => {
  expect(describeLocation(locateMoment(4.5e9, [kill]))).toContain('after: queue killed');
  expect(describeLocation(locateMoment(4.2e9, [kill]))).toBe('');
});

it('a lost write is not blamed on a fault that had ended before the write began', () => {
  const { view, at } = recordedView({ reads: ['read'] });
  const inject = (id: string, second: number): void => {
    at(second).startFault(faultOf({ id }));
    at(second + 1).stopFault(faultOf({ id }));
  };
  const perform = (f: string, second: number): number => {
    const { index } = at(second).invoke(0, { f, key: '', value: 1, final: f === 'read' });
    at(second + 1).complete(0, { type: 'ok' });
    return index;
  };
  inject('earlier', 1);
  const write = perform('add', 3);
  inject('later', 5);
  const read = perform('read', 7);
  const violations = [[write, read], [write], [read]].map((operations) => ({ sentence: '', operations }));
  const located = [...locateViolations(at(9).events, violations, view).values()];
  expect(located.map(({ faults }) => faults.map(({ id }) => id))).toEqual([
    ['later'],
    [],
    ['earlier', 'later'],
  ]);
});

it('a read that still returned the data does not clear an earlier fault, since a cache may have answered it', () => {
  const { view, at } = recordedView({ reads: ['read'] });
  const read = (id: string, second: number): number => {
    at(second).startFault(faultOf({ id }));
    at(second + 1).stopFault(faultOf({ id }));
    const { index } = at(second + 2).invoke(0, { f: 'read', key: '', value: null });
    at(second + 3).complete(0, { type: 'ok' });
    return index;
  };
  const violation = { sentence: '', operations: [read('kill', 1), read('pause', 5)] };
  const location = locateViolations(at(9).events, [violation], view).get(violation);
  expect(location?.suspects.map(({ id }) => id)).toEqual(['kill', 'pause']);
});

it.each([
  [0, 1],
  [3, 0],
])(
  'waiving durability is suggested only for a write that began before all nodes had restarted (write at %i s)',
  (second, remarks) => {
    const { view, at } = recordedView();
    const killAll = faultOf({
      kind: 'kill-all',
      nodes: ['n1', 'n2', 'n3'],
      effects: ['stops'],
      reach: 'all',
    });
    const write = (): number => at(second).invoke(0, { f: 'add', key: '', value: 1 }).index;
    const early = second === 0 ? write() : undefined;
    at(1).startFault(killAll);
    at(2).stopFault(killAll);
    const violation = { sentence: '', operations: [early ?? write()] };
    at(4).complete(0, { type: 'ok' });
    const located = [...locateViolations(at(5).events, [violation], view).values()];
    expect(remarkOnDurability(view, located)).toHaveLength(remarks);
  },
);
