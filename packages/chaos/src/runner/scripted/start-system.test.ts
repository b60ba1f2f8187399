import { expect, it, onTestFinished, vi } from 'vitest';

import type { Environment } from '../environment/environment.ts';
import { partition } from '../nemesis/faults/network/partition-links.ts';
import { FakeCluster } from '../run/testing/fake-system.test.support.ts';
import { connectSystem } from './connect-system.ts';
import type { RunningSystem } from './running-system.ts';
import { ScriptedSystem } from './start-system.ts';

async function startFake(members: Partial<Environment> = {}): Promise<RunningSystem> {
  const cluster = Object.assign(await FakeCluster.create(), members);
  onTestFinished(() => cluster.remove());
  const system = new ScriptedSystem(cluster, {
    facilities: [],
    startTimeoutMs: 30_000,
    temporary: undefined,
  });
  onTestFinished(() => system.stop());
  await system.start();
  return system;
}

it('startSystem warns of an unhealthy node, and waits until its health check passes', async () => {
  const warnings = vi.spyOn(process, 'emitWarning').mockReturnValue();
  onTestFinished(() => warnings.mockRestore());
  const answers = [false, false, true];
  await startFake({ isHealthy: async (node) => node !== 'n2' || (answers.shift() ?? true) });
  expect(warnings.mock.calls.map(([text]) => text)).toEqual([
    'n2 is unhealthy; waiting for its health check to pass',
  ]);
  expect(answers).toEqual([]);
});

it.each([
  [
    'partition',
    "partition needs a target: add the name of a node (n1, n2, n3), or a link such as { between: ['n1', 'n2'] }",
  ],
  ['kill', 'kill needs a target: add the name of a node (n1, n2, n3)'],
])('inject says what to add if %s is given no target', async (fault, message) => {
  const system = await startFake();
  await expect(system.inject(fault)).rejects.toMatchObject({ code: 'bad_arguments', message });
});

it('logs() reads the logs of nodes and other services through the environment', async () => {
  const readLog = async (name: string): Promise<string> => {
    if (name === 'typo') throw new Error('no such container');
    return `${name} is up\n`;
  };
  const system = await startFake({ name: 'compose', readLog });
  expect([await system.logs('n2'), await system.logs('mailer')]).toEqual(['n2 is up\n', 'mailer is up\n']);
  await expect(system.logs('typo')).rejects.toMatchObject({ code: 'bad_arguments' });
});

it.each<[keyof RunningSystem & string, unknown[], string]>([
  ['heal', ['n1'], 'heal() ignores the argument'],
  ['stop', ['SIGINT', 2], 'stop() ignores the argument'],
  ['node', ['n1', 0, ['n1']], 'node() ignores the argument 0'],
  ['inject', ['partition', 'n1', { ms: 500 }], 'options belong to the fault'],
  ['inject', ['partition-halves', { between: ['n1', 'n2'] }], 'cuts only the named links'],
  ['inject', ['partition-one-way', { between: ['n1', 'n2'] }], 'cuts both directions'],
  ['inject', [partition({ on: 'all' }), 'n1'], 'ignores its option `on`'],
])('%s() warns about arguments that it ignores: %#', async (method, args, text) => {
  const warnings = vi.spyOn(process, 'emitWarning').mockReturnValue();
  onTestFinished(() => warnings.mockRestore());
  const call = (await startFake())[method] as (...given: unknown[]) => unknown;
  await call(...args);
  expect(warnings.mock.calls).toEqual([[expect.stringContaining(text), 'ChaosWarning']]);
});

it.each(['partition', 'pause'])('healing a %s restarts a node that is still exiting', async (fault) => {
  const warnings = vi.spyOn(process, 'emitWarning').mockReturnValue();
  onTestFinished(() => warnings.mockRestore());
  let state: 'up' | 'exiting' | 'down' = 'up';
  const system = await startFake({
    system: { hasStatus: false, leadership: 'none' } as Environment['system'],
    listens: async (node) => node !== 'n2' || state === 'up',
    processes: async (node) => {
      if (node === 'n2' && state === 'exiting') setImmediate(() => (state = 'down'));
      return { running: Number(node !== 'n2' || state !== 'down'), stopped: 0 };
    },
    restart: async () => void (state === 'down' && (state = 'up')),
  });
  await system.inject(fault, 'n2');
  state = 'exiting';
  await system.heal();
  expect(state).toBe('up');
  expect(warnings).toHaveBeenCalledWith('n2 has exited unexpectedly, and is being restarted', 'ChaosWarning');
});

it.each([false, true])(
  'heal() restores the network before it restarts a node (shared system: %s)',
  async (isShared) => {
    let cuts = 0;
    const atRestart: number[] = [];
    const own = await startFake({
      cut: async (links) => void (cuts = links.length),
      kill: async () => undefined,
      restart: async () => void atRestart.push(cuts),
    });
    const system = isShared ? await connectSystem(await own.share()) : own;
    await system.inject('partition', 'n2');
    await system.inject('kill', 'n2');
    await system.heal();
    expect(atRestart).toEqual([0]);
  },
);

it('heal() does not start a killed node a second time if it exits after its restart', async () => {
  let [runs, starts] = [true, 0];
  const system = await startFake({
    system: { hasStatus: false, leadership: 'none' } as Environment['system'],
    listens: async (node) => node !== 'n2' || runs,
    processes: async (node) => ({ running: Number(node !== 'n2' || runs), stopped: 0 }),
    fate: async () => ({ runs }),
    kill: async () => void (runs = false),
    restart: async () => void (runs = ++starts > 1),
  });
  await system.inject('kill', 'n2');
  await expect(system.heal()).rejects.toThrow('n2 did not come up');
});

it('heal() does not restart a node that answers although its launcher has exited', async () => {
  const restart = vi.fn<(node: string) => Promise<void>>().mockResolvedValue();
  const system = await startFake({ processes: async () => ({ running: 0, stopped: 0 }), restart });
  await system.heal();
  expect(restart).not.toHaveBeenCalled();
});

it('heal() restarts a crashed node only once its exit has been reported', async () => {
  const warnings = vi.spyOn(process, 'emitWarning').mockReturnValue();
  onTestFinished(() => warnings.mockRestore());
  let state: 'up' | 'zombie' | 'down' = 'up';
  const system = await startFake({
    system: { hasStatus: false, leadership: 'none' } as Environment['system'],
    listens: async (node) => node !== 'n2' || state === 'up',
    processes: async (node) => {
      if (node === 'n2' && state === 'zombie') setImmediate(() => (state = 'down'));
      return { running: Number(node !== 'n2' || state === 'up'), stopped: 0 };
    },
    fate: async () => ({ runs: state !== 'down' }),
    restart: async () => void (state === 'down' && (state = 'up')),
  });
  state = 'zombie';
  await system.heal();
  expect(state).toBe('up');
});

it('healing a fault waits for the health check of a node that was restarted during that fault', async () => {
  const isHealthy = vi.fn<(node: string) => Promise<boolean>>().mockResolvedValue(true);
  const system = await startFake({ isHealthy });
  await system.inject('partition', 'n2');
  await (await system.inject('kill', 'n2')).heal();
  isHealthy.mockClear();
  await system.heal();
  expect(isHealthy.mock.calls).toEqual([['n2']]);
});
