import { execFile } from 'node:child_process';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';

import { until } from '@seaworthy/test-support';
import { afterAll, describe, expect, it } from 'vitest';

import { seaworthyServer } from '../../../../seaworthy/system/server.ts';
import { startRunner } from '../../process/cleanup/start-runner.test.support.ts';
import type { Environment, NodeAddress } from '../../environment.ts';
import type { ContainerSpec, NodeCommand, NodeContext, SystemUnderTest } from '../../system.ts';
import { environmentContract } from '../../testing/environment-contract.test.support.ts';
import { send, standIn, standInFlags, STAND_IN_PROGRAM } from '../../testing/stand-in.test.support.ts';
import { docker, lines } from './docker-cli.ts';
import { createDockerEnvironment } from './docker-environment.ts';

const run = promisify(execFile);

/** The stand-in system, run in the server's image. Its program is passed on the command line. */
async function standInContainer(): Promise<SystemUnderTest> {
  const { container } = seaworthyServer();
  if (container === undefined) throw new Error('expected the Dockerfile of the repository');
  const program = await readFile(STAND_IN_PROGRAM, 'utf8');
  const argv = ['node', '--input-type=module', '-e', program, '--'];
  return {
    ...standIn(),
    container: { ...container, command: (context) => ({ argv: [...argv, ...standInFlags(context)] }) },
  };
}

async function labelled(runId: string): Promise<string> {
  const filter = ['--filter', `label=seaworthy.chaos=${runId}`, '-q'];
  const found = await Promise.all([
    run('docker', ['ps', '-a', ...filter]),
    run('docker', ['network', 'ls', ...filter]),
  ]);
  return found.map(({ stdout }) => stdout).join('');
}

// These tests take a minute and need an engine, so they are opt-in.
describe.skipIf(process.env['SEAWORTHY_TEST_DOCKER'] !== '1')('Docker (SEAWORTHY_TEST_DOCKER=1)', () => {
  const runId = `test-${process.pid}`;
  let directory: string;
  let environment: Environment;

  afterAll(async () => {
    expect(await readFile(environment.logFile('n2'), 'utf8')).toMatch(/1\. time\n(.*\n)*.*2\. time\n/);
    expect(await labelled(runId)).toBe('');
    await rm(directory, { recursive: true });
  });

  environmentContract(async () => {
    directory = await mkdtemp(join(tmpdir(), 'seaworthy-docker-'));
    const system = await standInContainer();
    environment = await createDockerEnvironment({ system, nodes: ['n1', 'n2', 'n3'], runId, directory });
    return environment;
  });

  it('sets only the wall clock of a program that does not run on Node.js', async () => {
    const native = { ...(await standInContainer()), runtime: 'native' } as const;
    const options = { system: native, nodes: ['n1'], runId: `${runId}-native`, directory };
    const single = await createDockerEnvironment(options);
    try {
      await single.start();
      expect(single.capability('clock-wall')).toEqual({ available: true });
      expect(single.capability('clock-monotonic')).toMatchObject({ available: false });
      const before = await until('n1 to answer', () => single.readClock('n1'), { retryOnError: true });
      await single.setClock('n1', { offsetMs: -60_000, rate: 1, clocks: 'wall' });
      const after = await single.readClock('n1');
      expect(Math.abs(after.wallOffsetMs + 60_000)).toBeLessThan(50 + after.uncertaintyMs);
      expect(Math.abs(after.monotonicOffsetMs - before.monotonicOffsetMs)).toBeLessThan(
        50 + after.uncertaintyMs,
      );
      // The library must still intercept these two functions, for programs that sleep until a wall-clock deadline. The
      // image has no such program, so the test searches the library for their names.
      const search = 'grep -c -e clock_nanosleep -e timerfd_settime "$LD_PRELOAD"; true';
      expect(await docker(['exec', `seaworthy-${runId}-native-n1`, 'sh', '-c', search])).toMatch(/^[1-9]/);
      await single.resetClock('n1');
      const reset = await single.readClock('n1');
      expect(Math.abs(reset.wallOffsetMs)).toBeLessThan(50 + reset.uncertaintyMs);
      const drift = single.setClock('n1', { offsetMs: 0, rate: 2, clocks: 'wall' });
      await expect(drift).rejects.toMatchObject({ code: 'fault_unsupported' });
    } finally {
      await single.stop();
    }
  });

  it.runIf(process.platform === 'linux')(
    'limits the processor time of a container, and lifts the limit',
    async () => {
      const options = { system: await standInContainer(), nodes: ['n1'], runId: `${runId}-cpu`, directory };
      const single = await createDockerEnvironment(options);
      const quota = () => docker(['inspect', '-f', '{{.HostConfig.CpuQuota}}', `seaworthy-${runId}-cpu-n1`]);
      try {
        await single.start();
        expect(await single.cpu?.unsupported('n1')).toBeUndefined();
        await single.cpu?.limit('n1', 0.01);
        await until('throttling', async () => {
          await send(single.nodes[0] as NodeAddress).catch(() => undefined);
          return ((await single.cpu?.throttling('n1'))?.throttledPeriods ?? 0) > 0;
        });
        await single.cpu?.lift('n1');
        expect(await quota()).toBe('-1');
      } finally {
        await single.stop();
      }
    },
  );

  it('pauses and kills every process of a node', async () => {
    const system = await standInContainer();
    const script = '(setsid sleep 600 &); setsid sleep 600 & "$@"; true';
    const spec = system.container as ContainerSpec;
    const command = (context: NodeContext): NodeCommand => ({
      argv: ['sh', '-c', script, 'sh', ...spec.command(context).argv],
    });
    const options = { nodes: ['n1'], runId: `${runId}-tree`, directory };
    const single = await createDockerEnvironment({
      ...options,
      system: { ...system, container: { ...spec, command } },
    });
    try {
      await single.start();
      const [node] = single.nodes as [NodeAddress];
      await until('n1 to answer', () => send(node), { retryOnError: true });
      await single.pause('n1');
      expect(await single.processes?.('n1')).toEqual({ running: 0, stopped: 4 });
      await expect(send(node)).rejects.toThrow();
      await single.resume('n1');
      expect(await single.processes?.('n1')).toEqual({ running: 4, stopped: 0 });
      await single.kill('n1');
      expect(await single.processes?.('n1')).toEqual({ running: 0, stopped: 0 });
    } finally {
      await single.stop();
    }
  });

  it("keeps a node's network namespace and its cuts across a restart and a loss of its data", async () => {
    const system = await standInContainer();
    const container = { ...(system.container as ContainerSpec), keepsNetwork: true };
    const options = { nodes: ['n1', 'n2'], runId: `${runId}-kept`, directory: join(directory, 'kept') };
    const pair = await createDockerEnvironment({ ...options, system: { ...system, container } });
    const name = `seaworthy-${options.runId}-n1`;
    const namespace = (of: string) => docker(['exec', of, 'readlink', '/proc/self/ns/net']);
    const link = { from: 'n2', to: 'n1' };
    try {
      await pair.start();
      const [node] = pair.nodes as [NodeAddress];
      await pair.cut([link]);
      await pair.kill('n1');
      await expect(send(node)).rejects.toThrow();
      const kept = await namespace(`${name}-infra`);
      for (const start of [() => pair.restart('n1'), () => pair.pool?.add('n1', ['n2'])]) {
        await start();
        await until('n1 to answer', () => send(node), { retryOnError: true });
        expect([await namespace(name), await pair.probe?.(link)]).toEqual([kept, false]);
      }
      await pair.cut([]);
      expect(await pair.probe?.(link)).toBe(true);
    } finally {
      await pair.stop();
    }
    expect(await labelled(options.runId)).toBe('');
  });

  it('reports the exit code of a node that exits at once', async () => {
    const system = await standInContainer();
    const container = { ...(system.container as ContainerSpec), command: () => ({ argv: ['false'] }) };
    const options = { nodes: ['n1'], runId: `${runId}-ends`, directory };
    const single = await createDockerEnvironment({ ...options, system: { ...system, container } });
    try {
      await single.start();
      expect(await single.pool?.fate('n1')).toEqual({ runs: false, exitCode: 1 });
    } finally {
      await single.stop();
    }
  });

  it.runIf(process.platform === 'linux')(
    'removes the containers, networks and volumes of a run after the runner gets SIGKILL',
    async () => {
      const runner = await startRunner('docker');
      const ofRun = ['-q', '--filter', `label=seaworthy.chaos=${runner.runId}`];
      const containers = lines(await docker(['ps', ...ofRun]));
      const volumes = lines(
        await docker(['inspect', '-f', '{{range .Mounts}}{{.Name}}{{end}}', ...containers]),
      );
      expect(volumes).toHaveLength(2);
      process.kill(-runner.pid, 'SIGKILL');
      await runner.ended();
      expect(await docker(['ps', '-a', ...ofRun])).toBe('');
      expect(await docker(['network', 'ls', ...ofRun])).toBe('');
      expect(lines(await docker(['volume', 'ls', '-q'])).filter((name) => volumes.includes(name))).toEqual(
        [],
      );
      expect(runner.folders()).toEqual(['kept', 'logs']);
    },
  );
});
