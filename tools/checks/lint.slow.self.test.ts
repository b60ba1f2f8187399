import { mkdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { TestProcess } from '@seaworthy/test-support';
import { ESLint } from 'eslint';
import { afterEach, describe, expect, it } from 'vitest';

const root = fileURLToPath(new URL('../..', import.meta.url));
const written: string[] = [];

afterEach(async () => {
  for (const file of written.splice(0)) await rm(file, { force: true });
});

async function write(path: string, code: string): Promise<string> {
  const file = join(root, path);
  await mkdir(join(file, '..'), { recursive: true });
  await writeFile(file, code);
  written.push(file);
  return file;
}

/** The ESLint rules that `code` violates when it is placed at `path`. */
async function broken(path: string, code: string): Promise<string[]> {
  const file = await write(path, code);
  const [result] = await new ESLint({
    cwd: root,
    overrideConfigFile: join(root, '.config/eslint.config.js'),
  }).lintFiles([file]);
  return [...new Set(result?.messages.map(({ ruleId }) => ruleId ?? 'fatal'))].sort();
}

describe('the lint rules that guard the architecture', () => {
  it('the Raft protocol may not use clocks, randomness, promises or I/O ports', async () => {
    const code = `import { systemClock } from '../system/clock.ts';
      export async function f(): Promise<number> {
        await Promise.resolve();
        return Date.now() + Math.random() + systemClock.wallNow();
      }`;
    expect(await broken('packages/core/src/raft/lint-probe.ts', code)).toEqual([
      'no-restricted-globals',
      'no-restricted-imports',
      'no-restricted-properties',
      'no-restricted-syntax',
    ]);
  });

  it.each([
    ['core', '@seaworthy/storage-fs'],
    ['porcupine', '@seaworthy/core'],
    ['transport-ws', '@seaworthy/storage-fs'],
    ['storage-fs', '@seaworthy/client'],
    ['replica', '@seaworthy/kv-server'],
    ['client', '@seaworthy/core'],
    ['kv-server', '@seaworthy/client'],
    ['kv-server', '@seaworthy/client/bench'],
    ['kv-server', '@seaworthy/chaos'],
  ])('%s may not import %s', async (name, imported) => {
    const code = `import type * as other from '${imported}';\nexport type Other = typeof other;\n`;
    expect(await broken(`packages/${name}/src/lint-probe.ts`, code)).toContain('no-restricted-imports');
  });

  it.each([
    ['@seaworthy/kv-server', 'no-restricted-imports'],
    ['@seaworthy/client/wire', 'no-restricted-imports'],
    ['../../seaworthy/system/server.ts', 'seaworthy/layers'],
    ['../../simulator/engine/plan.ts', 'seaworthy/layers'],
  ])('the general runner of chaos may not import %s', async (imported, rule) => {
    const code = `import type * as other from '${imported}';\nexport type Other = typeof other;\n`;
    expect(await broken('packages/chaos/src/runner/run/lint-probe.ts', code)).toEqual([rule]);
  });

  it.each([
    ['checkers', '../run/run.ts', ['seaworthy/layers']],
    ['verdict', '../run/run.ts', ['seaworthy/layers']],
    ['report', '../run/run.ts', ['seaworthy/layers']],
    ['workloads', '../nemesis/make-nemesis.ts', ['seaworthy/layers']],
    ['report', '../verdict/results.ts', []],
  ])(
    'the layers within the runner of chaos hold (folder: %s, import: %s)',
    async (folder, imported, rules) => {
      const code = `import type * as other from '${imported}';\nexport type Other = typeof other;\n`;
      expect(await broken(`packages/chaos/src/runner/${folder}/lint-probe.ts`, code)).toEqual(rules);
    },
  );

  it("the general runner of chaos may not use the server's environment variables", async () => {
    const code = `export const folder = process.env['SEAWORTHY_DATA_DIR'];\n`;
    expect(await broken('packages/chaos/src/runner/run/lint-probe.ts', code)).toEqual([
      'no-restricted-syntax',
    ]);
  });

  it('an object literal may not be spread into an object', async () => {
    const code = `export const options = { ...{ a: 1 }, b: 2 };\n`;
    expect(await broken('packages/core/src/lint-probe.ts', code)).toEqual(['seaworthy/no-spread-literal']);
  });

  it('chaos may start processes in only one module', async () => {
    const code = `export { spawn } from 'node:child_process';\n`;
    expect(await broken('packages/chaos/src/seaworthy/system/lint-probe.ts', code)).toEqual([
      '@typescript-eslint/no-restricted-imports',
    ]);
  });

  it('the client library may not use Node.js APIs', async () => {
    const code = `import { EOL } from 'node:os';\nexport const f = (): Uint8Array => Buffer.from(EOL);\n`;
    expect(await broken('packages/client/src/keys/lint-probe.ts', code)).toEqual([
      '@typescript-eslint/no-restricted-imports',
      'no-restricted-globals',
    ]);
  });

  it('code that runs on a node must access the clock and the disk through ports', async () => {
    const code = `import { readFileSync } from 'node:fs';
      export const f = (): string => readFileSync(String(performance.now()), 'utf8');`;
    for (const path of [
      'storage-fs/src/wal',
      'core/src/node',
      'transport-ws/src',
      'replica/src/node',
      'kv-server/src/admission',
      'kv-server/src/api/shared',
    ]) {
      const rules = await broken(`packages/${path}/lint-probe.ts`, code);
      expect(rules).toEqual(['no-restricted-globals', 'no-restricted-imports']);
    }
  });

  it.each([
    ['admission', '../service/kv-service.ts', ['seaworthy/layers']],
    ['api/lines', '../http/http-error.ts', ['seaworthy/layers']],
    ['service', '../admission/tick-queue.ts', []],
  ])(
    'a folder may import only from lower layers (folder: %s, import: %s)',
    async (folder, imported, rules) => {
      const code = `import type * as other from '${imported}';\nexport type Other = typeof other;\n`;
      expect(await broken(`packages/kv-server/src/${folder}/lint-probe.ts`, code)).toEqual(rules);
    },
  );

  it('floating promises are forbidden, and a switch must be exhaustive', async () => {
    const code = `export function f(x: 'a' | 'b'): number {
        Promise.resolve(1);
        switch (x) {
          case 'a':
            return 1;
        }
        return 2;
      }`;
    const file = await write('packages/client/src/util/lint-probe.ts', code);
    const oxlint = new TestProcess('npx', ['oxlint', '--format=unix', file], { cwd: root });
    expect(await oxlint.exited()).toBe(1);
    expect(oxlint.stdout.match(/typescript\([\w-]+\)/g)?.sort()).toEqual([
      'typescript(no-floating-promises)',
      'typescript(switch-exhaustiveness-check)',
    ]);
  });
});
