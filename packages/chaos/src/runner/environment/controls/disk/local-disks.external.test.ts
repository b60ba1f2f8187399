import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { expect, it, onTestFinished } from 'vitest';

import { defineSystem } from '../../define-system.ts';
import { createLocalEnvironment } from '../../local/local-environment.ts';
import { HAS_DISKS } from './has-disks.test.support.ts';

it.runIf(HAS_DISKS)("the set-up or wipe of a local node's disk survives a power loss", async () => {
  const directory = mkdtempSync(join(tmpdir(), 'seaworthy-disks-'));
  const system = defineSystem({
    name: 'idle',
    ports: { client: 7400 },
    user: 'nobody',
    setUp: (node) => node.run(['sh', '-c', 'echo settings > config']),
    command: () => ['sleep', '600'],
  });
  const environment = await createLocalEnvironment({
    system,
    nodes: ['n1'],
    runId: 'test',
    directory,
    facilities: ['disk'],
    diskMegabytes: 32,
  });
  onTestFinished(() => environment.stop().finally(() => rmSync(directory, { recursive: true })));
  const { disks, pool } = environment;
  await environment.start();
  await pool?.add('n2', ['n1']);
  const dataDir = (await environment.actions?.('n2').run(['pwd']))?.trim() ?? '';

  await environment.kill('n2');
  expect(await disks?.powerCycle('n2')).toEqual({ files: 1, lostFiles: 0, lostBytes: 0, isUnused: false });
  await pool?.empty('n1');
  await disks?.powerCycle('n1');
  expect(await disks?.files('n1')).toEqual([]);

  await environment.restart('n2');
  await environment.actions?.('n2').run(['touch', 'more']);
  await environment.stop();
  expect(existsSync(dataDir)).toBe(false);
});
