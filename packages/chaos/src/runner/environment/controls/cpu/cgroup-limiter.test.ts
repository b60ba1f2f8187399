import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { expect, it, onTestFinished } from 'vitest';

import type { NodeHost, Shell } from '../../shell.ts';
import { cgroupLimiter } from './cgroup-limiter.ts';
import { quotaFor, readThrottling } from './cgroup.ts';

/** Imitates a cgroup version 2 hierarchy with plain files. The node is in `slice/scope`. */
function version2(controllers: string): { root: string; host: NodeHost } {
  const root = mkdtempSync(join(tmpdir(), 'seaworthy-cgroup-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  mkdirSync(join(root, 'slice/scope'), { recursive: true });
  for (const folder of ['', 'slice', 'slice/scope']) writeFileSync(join(root, folder, 'cgroup.procs'), '');
  writeFileSync(join(root, 'slice/cgroup.subtree_control'), controllers);
  const proc = `0::/slice/scope\n35 24 0:30 / ${root} rw shared:9 - cgroup2 cgroup2 rw\n`;
  const machine: Shell = (argv) => (argv[1] === '/proc/42/cgroup' ? ['printf', '%s', proc] : argv);
  return {
    root,
    host: { id: 'n1', addresses: [], network: machine, machine, pids: () => Promise.resolve([42]) },
  };
}

it.runIf(process.platform === 'linux')(
  'with cgroup version 2, the limiter sets its quota under the nearest cgroup that offers the cpu controller',
  async () => {
    const { root, host } = version2('cpuset cpu memory\n');
    const { path, release } = await cgroupLimiter.limit(host, 0.05);
    expect(path).toContain(`${root}/slice/seaworthy-`);
    expect(['cpu.max', 'cgroup.procs'].map((file) => readFileSync(join(path, file), 'utf8'))).toEqual([
      '5000 100000\n',
      '42\n',
    ]);
    writeFileSync(
      join(path, 'cpu.stat'),
      'usage_usec 9\nnr_periods 7\nnr_throttled 5\nthrottled_usec 420000\n',
    );
    expect(await readThrottling(host.machine, path)).toEqual({
      periods: 7,
      throttledPeriods: 5,
      throttledMs: 420,
    });
    rmSync(path, { recursive: true });
    await release();
  },
);

it.runIf(process.platform === 'linux')(
  'the limiter says that it needs root if no cgroup delegates the cpu controller',
  async () => {
    await expect(cgroupLimiter.check(version2('cpuset memory\n').host)).rejects.toThrow('needs root');
  },
);

it('quotaFor lengthens the period for a small CPU share, within the limits of the kernel', () => {
  expect([0.002, 0].map(quotaFor)).toEqual([
    { quotaUs: 1000, periodUs: 500_000 },
    { quotaUs: 1000, periodUs: 1_000_000 },
  ]);
});
