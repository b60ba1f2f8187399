import { existsSync } from 'node:fs';

import { until } from '@seaworthy/test-support';
import { describe, expect, it } from 'vitest';

import { cpuStarve } from '../../../nemesis/faults/process/cpu-starve.ts';
import { contextOf, LEADER } from '../../../nemesis/testing/play.test.support.ts';
import { LOCAL_SHELL } from '../../shell.ts';
import { HAS_CPU_QUOTAS } from '../../testing/has-facilities.test.support.ts';
import { hasNamespaces } from '../../testing/has-namespaces.test.support.ts';
import { startTimeServers } from '../../testing/start-time-servers.test.support.ts';
import { cgroupOf } from './cgroup.ts';

describe.runIf(HAS_CPU_QUOTAS && hasNamespaces())('cpu-starve', () => {
  it('throttles one node, and moves its processes back to their cgroup at the end', async () => {
    const { environment, ask } = await startTimeServers({}, ['cpu'], 2);
    const pids = [(await ask(0)).pid, (await ask(1)).pid];
    const cgroups = () => Promise.all(pids.map(async (pid) => (await cgroupOf(LOCAL_SHELL, pid)).path));
    const homes = await cgroups();
    const context = contextOf(environment, 'n1');
    expect(await cpuStarve.unsupported?.(environment)).toBeUndefined();
    const state = await cpuStarve.prepare({ target: LEADER, fraction: 0.1 }, context);
    await cpuStarve.start(state, context);
    const [limited = '', other] = await cgroups();
    expect([limited.includes('seaworthy-'), other]).toEqual([true, homes[1]]);
    await until('throttling', async () => (await cpuStarve.evidence(state, context)).status === 'installed');
    await cpuStarve.stop(state, context);
    expect(await cgroups()).toEqual(homes);
    expect(existsSync(limited)).toBe(false);
  });

  it('is indeterminate while the node stays below its quota, and is lifted when the environment stops', async () => {
    const { environment, ask } = await startTimeServers({}, ['cpu']);
    const { pid } = await ask(0);
    const context = contextOf(environment, 'n1');
    const state = { ...(await cpuStarve.prepare({ target: LEADER, fraction: 1 }, context)), share: 2 };
    await cpuStarve.start(state, context);
    expect(await cpuStarve.evidence(state, context)).toMatchObject({ status: 'indeterminate' });
    const { path } = await cgroupOf(LOCAL_SHELL, pid);
    await environment.stop();
    expect(existsSync(path)).toBe(false);
  });
});
