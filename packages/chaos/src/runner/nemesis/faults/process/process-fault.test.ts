import { setImmediate } from 'node:timers/promises';

import { describe, expect, it } from 'vitest';

import { useVirtualTime } from '../../../../util/virtual-time/use-virtual-time.test.support.ts';
import type { Environment, ProcessCount } from '../../../environment/environment.ts';
import type { NodeStatus } from '../../../environment/system.ts';
import type { FaultRecord } from '../../../history/event.ts';
import { contextOf, LEADER, one, play } from '../../testing/play.test.support.ts';
import { ScriptedEnvironment } from '../../testing/scripted-environment.test.support.ts';
import { pause } from './pause.ts';
import { ProcessWatch } from './process-fault.ts';

useVirtualTime();

const count = (running: number, stopped = 0): ProcessCount => ({ running, stopped });

/** `counts` holds the process counts that the kernel reports before the fault, at its start and at its end. */
async function inject(
  kind: 'kill' | 'pause',
  counts: readonly ProcessCount[],
  change: Partial<Environment> = {},
  environment = new ScriptedEnvironment(),
): Promise<FaultRecord> {
  const rest = [...counts];
  Object.assign(environment, { processes: async () => rest.shift() }, change);
  const { lines } = await play(environment, one({ kind, target: LEADER }));
  return lines.find(({ f }) => f === 'stop')?.value as FaultRecord;
}

describe('a kill', () => {
  it('is confirmed when all processes are gone', async () => {
    expect(await inject('kill', [count(7), count(0)])).toMatchObject({
      status: 'installed',
      evidence: 'all 7 processes of n3 were gone after the kill, and it did not answer during the fault',
      measured: { processes: 7, survivors: 0 },
    });
  });

  it.each([
    ['n3 had no process to kill', [count(0), count(0)]],
    ['n3 still has 1 process after the kill', [count(7), count(1)]],
    ['n3 still has 2 processes after the kill', [count(7), count(0, 2)]],
  ])('does not count if %s', async (reason, counts) => {
    expect(await inject('kill', counts)).toMatchObject({ status: 'indeterminate', reason });
  });

  it('does not count if the node still answers', async () => {
    const { status, reason } = await inject('kill', [count(1), count(0)], { kill: async () => undefined });
    expect([status, reason]).toEqual(['indeterminate', expect.stringContaining('n3 still responds')]);
  });

  it('does not hang if a status request is never answered', async () => {
    const environment = new ScriptedEnvironment();
    const kill = async (): Promise<void> => {
      environment.system = { ...environment.system, status: () => new Promise(() => undefined) };
    };
    const record = await inject('kill', [count(1), count(0)], { kill }, environment);
    expect(record.status).toBe('installed');
  });

  it.each([
    [[true, false, false], { status: 'installed' }],
    [[false, false, false], { status: 'indeterminate', reason: 'n3 did not listen before the kill either' }],
    [[true, true, false], { status: 'indeterminate', reason: 'n3 still listens after the kill' }],
    [[true, false, true], { status: 'indeterminate', reason: 'n3 still listens after the kill' }],
  ])(
    "is judged by the node's port if there is neither a process list nor a status: %j",
    async (open, expected) => {
      const environment = new ScriptedEnvironment();
      environment.system = { ...environment.system, hasStatus: false };
      Object.assign(environment, { processes: async () => undefined, listens: async () => open.shift() });
      const watch = new ProcessWatch(environment, 'n3', 'kill');
      await watch.lookBefore();
      await watch.lookAtStart();
      expect(await watch.evidence()).toMatchObject(expected);
    },
  );

  it('of a node whose processes cannot be listed counts only if the node answered beforehand', async () => {
    expect(await inject('kill', [])).toMatchObject({
      status: 'installed',
      evidence: expect.stringContaining('cannot be listed') as string,
    });
    const environment = new ScriptedEnvironment();
    const processes = async (node: string): Promise<undefined> => void environment.down.add(node);
    expect(await inject('kill', [], { processes }, environment)).toMatchObject({
      status: 'indeterminate',
      reason: 'n3 did not answer before the fault either',
    });
  });
});

describe('a pause', () => {
  it('does not count if the node answers at any time during the pause', async () => {
    const environment = new ScriptedEnvironment();
    let answer = (): void => undefined;
    const status = (): Promise<NodeStatus> =>
      new Promise((resolve) => (answer = () => resolve({ node: 'n3', role: 'leader', term: 1 })));
    Object.assign(environment, {
      processes: async () => (environment.paused.size > 0 ? count(0, 1) : count(1)),
    });
    const context = contextOf(environment, 'n3');
    const state = await pause.prepare({ target: LEADER }, context);
    environment.system = { ...environment.system, status };
    await pause.start(state, context);
    expect(await pause.evidence(state, context)).toMatchObject({ status: 'installed' });
    answer();
    await setImmediate();
    expect(await pause.evidence(state, context)).toMatchObject({
      status: 'indeterminate',
      reason: 'n3 still responds',
    });
  });

  it('is confirmed when all processes are stopped at its start and at its end', async () => {
    expect(await inject('pause', [count(7), count(0, 7), count(0, 7)])).toMatchObject({
      status: 'installed',
      evidence: expect.stringMatching(
        /^all 7 processes of n3 were stopped at the start and at the end/,
      ) as string,
      measured: { processes: 7, stopped: 7 },
    });
  });

  it.each([
    ['n3 had no running process to pause', [count(0), count(0), count(0)]],
    ['6 processes of n3 ran at the start of the pause', [count(7), count(6, 1), count(0, 7)]],
    ['1 process of n3 ran at the end of the pause', [count(7), count(0, 7), count(1, 6)]],
    ['n3 had no process at the end of the pause', [count(7), count(0, 7), count(0)]],
  ])('does not count if %s', async (reason, counts) => {
    expect(await inject('pause', counts)).toMatchObject({ status: 'indeterminate', reason });
  });
});
