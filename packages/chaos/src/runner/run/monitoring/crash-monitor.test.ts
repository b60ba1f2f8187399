import { describe, expect, it } from 'vitest';

import {
  untilInVirtualTime,
  useVirtualTime,
} from '../../../util/virtual-time/use-virtual-time.test.support.ts';
import type { Environment, NodeExit, ProcessStatus } from '../../environment/environment.ts';
import { Recorder } from '../../history/recorder.ts';
import { ScriptedEnvironment } from '../../nemesis/testing/scripted-environment.test.support.ts';
import { monitored } from './crash-monitor.test.support.ts';

useVirtualTime();

const done = (): Promise<void> => Promise.resolve();
const SIGNAL = new AbortController().signal;
const FAULT = { id: 'f1', kind: 'disk-full', nodes: ['n1'], description: '', status: 'installed' } as const;

describe('an exit that the environment reports', () => {
  function setUp() {
    let seconds = 0n;
    let report: (exit: NodeExit) => void = () => undefined;
    const own = new ScriptedEnvironment();
    const members = {
      list: async () => [{ id: 'm1', name: 'n1' }],
      remove: async (urls: string[]) => {
        if (urls.length === 0) throw Object.assign(new Error(), { code: 'quorum_at_risk' });
      },
    };
    const environment = Object.assign(own, {
      watchExits: (listener: typeof report) => (report = listener),
      disks: { fill: done, free: done, damage: async () => ({ repair: async () => true }) },
      pool: { add: done },
      system: { ...own.system, members },
      actions: () => ({ run: async () => '' }),
      stop: async () => void exits('n1'),
    }) as unknown as Environment;
    const monitor = monitored(environment, new Recorder(null, () => seconds * 1_000_000_000n));
    /** Advances the time, reports an exit, and returns whether that exit was recorded as a crash. */
    const exits = (node: string, more: Partial<NodeExit> = {}, afterSeconds = 10n): boolean => {
      const before = monitor.crashes.length;
      seconds += afterSeconds;
      report({ node, description: `${node} exited`, exitCode: 1, ...more });
      return monitor.crashes.length > before;
    };
    return { ...monitor, exits };
  }

  it('is recorded with its log, at the time when it happened', () => {
    const { exits, crashes } = setUp();
    exits('n1', { log: ['panic'], agoMs: 3000 });
    expect(crashes).toEqual([
      { kind: 'crash', node: 'n1', description: 'n1 exited', log: ['panic'], at: 7e9 },
    ]);
  });

  it('is recorded at most ten times for each node and phase', () => {
    const { exits, said, recorder } = setUp();
    for (let count = 0; count < 50; count++) exits('n1');
    expect(said()).toHaveLength(10);
    expect(said().at(-1)).toContain('further crashes');
    expect(exits('n2')).toBe(true);
    recorder.note({ kind: 'phase', description: 'main' });
    expect(exits('n1')).toBe(true);
  });

  it('is not a crash if the node has a full disk, until that fault has ended', async () => {
    const { exits, environment, recorder } = setUp();
    await environment.disks?.fill('n1');
    recorder.startFault(FAULT);
    expect([exits('n1'), exits('n2')]).toEqual([false, true]);
    await environment.disks?.free('n1');
    expect(exits('n1')).toBe(false);
    recorder.stopFault(FAULT);
    expect([exits('n1', { agoMs: 15_000 }), exits('n1')]).toEqual([false, true]);
  });

  it('is not a crash if the node has damaged data, until the damage is undone', async () => {
    const { exits, environment } = setUp();
    const damaged = await environment.disks?.damage('n1', 'log', {} as never);
    expect(exits('n1')).toBe(false);
    await damaged?.repair();
    expect(exits('n1')).toBe(true);
  });

  it('is not a crash if the node was removed from the cluster, until a new node takes its name', async () => {
    const { exits, environment } = setUp();
    const { members } = environment.system;
    await members?.list([], SIGNAL);
    await expect(members?.remove([], 'm1', SIGNAL)).rejects.toThrow();
    expect(exits('n1')).toBe(true);
    await members?.remove(['url'], 'm1', SIGNAL);
    expect([exits('n1'), exits('n2')]).toEqual([false, true]);
    await environment.pool?.add('n1', []);
    await members?.list([], SIGNAL);
    await members?.remove(['url'], 'm1', SIGNAL);
    expect(exits('n1')).toBe(true);
  });

  it('is not a crash if a custom fault has run a program that killed the node', async () => {
    const { exits, environment } = setUp();
    await environment.actions?.('n1').run(['kill', '1']);
    expect(exits('n1', { signal: 'SIGKILL' }, 0n)).toBe(false);
    expect(exits('n1', { signal: 'SIGSEGV' }, 0n)).toBe(true);
    expect(exits('n1', { signal: 'SIGKILL' })).toBe(true);
  });

  it('is not a crash during a fault that ran a program on the node', async () => {
    const { exits, environment, recorder } = setUp();
    const fault = { id: 'f1', kind: 'deploy', nodes: ['n1'], description: '', status: 'installed' } as const;
    await environment.actions?.('n1').run(['kill', '1']);
    recorder.startFault(fault);
    expect(exits('n1', { exitCode: 0 })).toBe(false);
    recorder.stopFault(fault);
    expect(exits('n1', { exitCode: 0 })).toBe(true);
  });

  it('is recorded, but not as a crash, if the service is not a node', () => {
    const { exits, recorder } = setUp();
    expect(exits('worker', { isOfOtherService: true })).toBe(false);
    expect(recorder.events.at(-1)?.value).toMatchObject({ kind: 'exit', node: 'worker' });
  });

  it('is not a crash during the final stop', async () => {
    const { environment, crashes } = setUp();
    await environment.stop();
    expect(crashes).toEqual([]);
  });
});

describe('an environment that only has `fate`', () => {
  async function setUp() {
    const own = new ScriptedEnvironment();
    const codes = new Map<string, number>();
    const fate = async (node: string): Promise<ProcessStatus> => {
      const exitCode = codes.get(node);
      return exitCode === undefined ? { runs: !own.down.has(node) } : { runs: false, exitCode };
    };
    const monitor = monitored(Object.assign(own, { fate }));
    await monitor.environment.start();
    return { ...monitor, codes, own };
  }

  it('is polled, and each exit is recorded once', async () => {
    const { environment, codes, said } = await setUp();
    await environment.kill('n1');
    codes.set('n2', 134);
    await untilInVirtualTime('the crash', async () => said().length > 0);
    await environment.stop();
    expect(said()).toEqual(['n2 exited with code 134']);
  });

  it('is checked for exits before a kill and after a restart', async () => {
    const { environment, codes, said } = await setUp();
    codes.set('n1', 1);
    await environment.kill('n1');
    codes.set('n1', 2);
    await environment.restart('n1');
    await environment.stop();
    expect(said()).toEqual(['n1 exited with code 1', 'n1 exited with code 2']);
  });

  it('counts an exit with code 0 as a crash only if no daemon answers', async () => {
    const { environment, codes, said, own } = await setUp();
    codes.set('n1', 0).set('n2', 0);
    own.down.add('n2');
    await environment.stop();
    expect(said()).toEqual(['n2 exited with code 0']);
  });
});
