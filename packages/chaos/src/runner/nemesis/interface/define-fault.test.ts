import { describe, expect, it, vi } from 'vitest';

import { useVirtualTime } from '../../../util/virtual-time/use-virtual-time.test.support.ts';
import type { FaultRecord } from '../../history/event.ts';
import { scheduleFromGoals } from '../planning/schedule.ts';
import { play } from '../testing/play.test.support.ts';
import { ScriptedEnvironment } from '../testing/scripted-environment.test.support.ts';
import { defineFault, type FaultDefinition } from './define-fault.ts';
import { policyOf } from './policy.ts';

useVirtualTime();

const MINE: FaultDefinition = { name: 'mine', start: () => 1, evidence: () => 'it limped', stop: () => 1 };
function hangs(): Promise<void> {
  return new Promise(() => undefined);
}
function throws(): void {
  throw new Error('oops');
}

/** Injects the fault twice. */
async function inject(changes: object): Promise<{ records: FaultRecord[]; outcome: unknown }> {
  const faults = [defineFault({ ...MINE, ...changes })];
  const options = { seed: 1, nodes: ['n1'], durationMs: 15_000, leadership: 'elected' } as const;
  const plan = scheduleFromGoals(faults, { ...options, named: [faults], policy: policyOf(undefined) }).faults;
  const { lines, outcome } = await play(new ScriptedEnvironment(), plan, undefined, undefined, undefined, {
    faults,
  });
  return { records: lines.filter(({ f }) => f === 'stop').map(({ value }) => value as FaultRecord), outcome };
}

describe('a fault that a test defines', () => {
  it('is injected as planned, and recorded with its evidence', async () => {
    const start = vi.fn();
    const { records } = await inject({ colour: '#c41', plan: () => ({ bytes: 5 }), start });
    const node = records[0]?.nodes[0];
    expect(start.mock.calls[0]?.[0]).toMatchObject({ node, bytes: 5 });
    expect(records[0]).toMatchObject({
      kind: 'mine',
      status: 'installed',
      evidence: 'it limped',
      colour: '#cc4411',
    });
    expect(records[0]?.description).toMatch(`mine on ${node}`);
  });

  it.each<[object, string, string]>([
    [{ evidence: () => false }, 'indeterminate', 'no effect was observed'],
    [{ evidence: () => undefined }, 'indeterminate', 'evidence() returned undefined'],
    [
      { evidence: () => ({ status: 'installed', measured: { a: {} } }) },
      'indeterminate',
      'evidence() returned',
    ],
    [{ evidence: throws }, 'indeterminate', 'oops'],
    [{ start: throws }, 'indeterminate', 'oops'],
    [{ prepare: throws }, 'skipped', 'oops'],
    [{ prepare: () => undefined }, 'skipped', 'must return { nodes, description }'],
    [{ unsupported: () => 'no such tool' }, 'skipped', 'no such tool'],
    [{ unsupported: hangs, timeoutMs: 5 }, 'skipped', 'unsupported() did not return'],
  ])('does not count if it goes wrong (%#)', async (changes, status, reason) => {
    const stop = vi.fn();
    const { records } = await inject({ ...changes, stop });
    expect(records[0]).toMatchObject({ status, reason: expect.stringContaining(reason) as string });
    expect(stop).toHaveBeenCalledTimes(status === 'skipped' ? 0 : 2);
  });

  it.each(['prepare', 'start', 'evidence', 'stop'])('fails the nemesis if %s hangs', async (name) => {
    const { records, outcome } = await inject({ [name]: hangs, timeoutMs: 5 });
    expect(String(outcome)).toContain(`the fault mine: ${name}() did not return`);
    expect(records.filter(({ status }) => status === 'installed')).toEqual([]);
  });

  it.each([throws, () => undefined, async () => ({}), () => ({ ms: Number.NaN }), () => ({ kind: 'kill' })])(
    'is reported as `bad_test` if its plan is invalid (%#)',
    async (plan) => {
      await expect(inject({ plan })).rejects.toMatchObject({ code: 'bad_test' });
    },
  );

  it('is refused if its colour is invalid or a field is misspelt', () => {
    expect(() => defineFault({ ...MINE, colour: 'red;}</style>' })).toThrow('fault.colour');
    expect(() => defineFault({ ...MINE, color: '#fff' } as FaultDefinition)).toThrow('"colour"');
  });
});
