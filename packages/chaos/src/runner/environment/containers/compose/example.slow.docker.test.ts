import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { programArgs } from '@seaworthy/test-support';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';

import { buildEtcdImage, CAN_RUN_ETCD } from './etcd-image.test.support.ts';

const EXAMPLE = fileURLToPath(new URL('../../../../../examples/compose', import.meta.url));
const CLI = programArgs(new URL('../../../../cli.ts', import.meta.url));
const IMAGE = 'seaworthy-test-etcd';

function has(...programs: readonly string[]): boolean {
  return programs.every((program) => spawnSync(program, ['--version']).status === 0);
}

describe.skipIf(!CAN_RUN_ETCD)('the example of a compose file (SEAWORTHY_TEST_DOCKER=1, etcd)', () => {
  let folder: string;

  function run(client: string): { readonly status: number | null; readonly output: string } {
    const flags = `--nodes db1,db2,db3 --workload set --nemesis none --time-limit 2 --rate 2 --concurrency 3`;
    const files = ['--compose', join(EXAMPLE, 'docker-compose.yml'), '--client', client, '--store', folder];
    const { status, stdout, stderr } = spawnSync(
      process.execPath,
      [...CLI, 'run', ...files, ...flags.split(' ')],
      {
        env: { ...process.env, ETCD_IMAGE: IMAGE },
        encoding: 'utf8',
        timeout: 170_000,
      },
    );
    return { status, output: stdout + stderr };
  }

  beforeAll(() => {
    folder = mkdtempSync(join(tmpdir(), 'seaworthy-example-'));
    buildEtcdImage(join(folder, 'image'), IMAGE);
  });

  afterAll(() => rmSync(folder, { recursive: true }));

  it.skipIf(!has('python3'))('is valid with the client in Python', () => {
    const { status, output } = run(join(EXAMPLE, 'client.py'));
    expect(status, output).toBe(0);
  });

  it.skipIf(!has('curl', 'jq'))('is valid with the client in shell', () => {
    const { status, output } = run(join(EXAMPLE, 'client.sh'));
    expect(status, output).toBe(0);
  });
});
