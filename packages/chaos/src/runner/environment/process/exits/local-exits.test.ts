import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { until } from '@seaworthy/test-support';
import { describe, expect, it, onTestFinished } from 'vitest';

import { monitored, type Monitored } from '../../../run/monitoring/crash-monitor.test.support.ts';
import { defineSystem } from '../../define-system.ts';
import { createLocalEnvironment } from '../../local/local-environment.ts';
import { FRAGILE, IN_A_LOOP, tell } from '../../testing/fragile.test.support.ts';
import { stateOf } from '../../testing/process-state.test.support.ts';

/** One node whose command is `script`, in which `"$@"` runs the server. */
async function start(script: string): Promise<Monitored> {
  const directory = await mkdtemp(join(tmpdir(), 'seaworthy-exits-'));
  const system = defineSystem({
    name: 'fragile',
    ports: { client: 7000 },
    command: ({ ports }) => ['sh', '-c', script, 'sh', process.execPath, '-e', FRAGILE, ports.client],
  });
  const monitor = monitored(
    await createLocalEnvironment({ system, nodes: ['n1'], runId: 'test', directory }),
  );
  onTestFinished(() => monitor.environment.stop().then(() => rm(directory, { recursive: true })));
  await monitor.environment.start();
  return monitor;
}

describe.runIf(process.platform === 'linux')('the exits of a local node', () => {
  it('are recorded with their code or signal, unless the runner caused them', async () => {
    const { environment, crashes, said } = await start('exec "$@"');
    await environment.kill('n1');
    await environment.restart('n1');
    await environment.replace?.('n1');
    await environment.pause('n1');
    await environment.pool?.add('n1', []);
    await tell(environment, 'n1', 0);
    await until('the exit', async () => crashes.length === 1);
    expect(crashes[0]?.log?.at(-1)).toBe('panic 0');

    await environment.restart('n1');
    const pid = await tell(environment, 'n1', 'pid');
    process.kill(pid, 'SIGKILL');
    // Block the event loop, so that the runner has not yet been told of the exit when it kills the node.
    while (stateOf(pid) !== 'gone');
    await environment.kill('n1');
    await environment.restart('n1');
    await environment.stop();
    expect(said()).toEqual(['n1 exited with code 0', 'n1 was ended by SIGKILL']);
  });

  it('are reported without the log errors of an earlier start', async () => {
    const { environment, crashes } = await start('[ -e once ] || echo "panic: first"; touch once; exec "$@"');
    await tell(environment, 'n1', 'pid');
    await environment.kill('n1');
    await environment.restart('n1');
    await tell(environment, 'n1', 2);
    await until('the exit', async () => crashes.length === 1);
    expect(crashes[0]?.log).toEqual(['panic 2']);
  });

  it('include the exit of a daemon, but not the exit of its launcher', async () => {
    const { environment, said } = await start('(setsid "$@" &)');
    await tell(environment, 'n1', 'pid');
    await environment.kill('n1');
    await environment.restart('n1');
    // Wait until the runner has seen the launcher exit. A daemon that exits before that is reported with the launcher's
    // exit code.
    await tell(environment, 'n1', 'pid');
    await tell(environment, 'n1', 1);
    await until('the end', async () => (await environment.pool?.fate('n1'))?.runs === false);
    await environment.restart('n1');
    await environment.stop();
    expect(said()).toEqual(['n1 exited']);
  });

  it('include the exit of a server that a loop starts again', async () => {
    const { crashes } = await start(IN_A_LOOP);
    await until('the report', async () => crashes.length > 0);
    expect(crashes[0]?.description).toMatch(/^the server of n1 on port \d+ exited inside the node$/);
    expect(crashes[0]?.log).toContain('panic 3');
  });
});
