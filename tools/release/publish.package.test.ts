import { execFile } from 'node:child_process';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

import { freePort, TestProcess } from '@seaworthy/test-support';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';

import { describeCommonJs } from './describe-commonjs.test.support.ts';

const run = promisify(execFile);
const root = fileURLToPath(new URL('../..', import.meta.url));
const PACKAGES = [
  'core',
  'porcupine',
  'transport-ws',
  'storage-fs',
  'replica',
  'client',
  'kv-server',
  'chaos',
];

let project: string;
const tarballs = new Map<string, string>();

/**
 * Packs every package and installs the tarballs, and nothing else, into an empty project. The packages are built before the
 * tests start, so their `prepack` scripts are skipped.
 */
beforeAll(async () => {
  project = await mkdtemp(join(tmpdir(), 'seaworthy-publish-'));
  for (const name of PACKAGES) {
    const directory = join(root, 'packages', name);
    const { stdout } = await run(
      'npm',
      ['pack', '--ignore-scripts', '--json', '--pack-destination', project],
      {
        cwd: directory,
      },
    );
    const [packed] = Object.values(JSON.parse(stdout) as Record<string, { filename: string }>);
    tarballs.set(name, join(project, packed?.filename ?? ''));
  }
  await writeFile(
    join(project, 'package.json'),
    JSON.stringify({ name: 'empty', private: true, type: 'module' }),
  );
  await run('npm', ['install', '--prefer-offline', '--no-audit', '--no-fund', ...tarballs.values()], {
    cwd: project,
  });
  await compileExamples();
});

afterAll(() => rm(project, { recursive: true, force: true }));

/** Compiles the first TypeScript block of every README, as a project with strict settings does. */
async function compileExamples(): Promise<void> {
  const files = PACKAGES.map((name) => join(project, `example-${name}.ts`));
  for (const [at, name] of PACKAGES.entries()) {
    const readme = await readFile(join(root, 'packages', name, 'README.md'), 'utf8');
    const block = /```ts\n([\s\S]*?)```/.exec(readme)?.[1];
    if (block === undefined) throw new Error(`the README of ${name} has no example`);
    await writeFile(files[at] ?? '', block);
  }
  const types = ['--types', 'node', '--typeRoots', join(root, 'node_modules', '@types')];
  const strict = ['--strict', '--noPropertyAccessFromIndexSignature', '--noUncheckedIndexedAccess'];
  const output = ['--target', 'es2023', '--module', 'nodenext', ...types, ...strict];
  const tsc = join(root, 'node_modules', '.bin', 'tsc');
  const { stdout } = await run(tsc, [...output, ...files], { cwd: project }).catch((cause: unknown) =>
    cause instanceof Error && 'stdout' in cause
      ? { stdout: String(cause.stdout) }
      : Promise.reject(cause as Error),
  );
  expect(stdout).toBe('');
}

async function startServer(): Promise<{ process: TestProcess; endpoint: string }> {
  const [clients, peers] = [await freePort(), await freePort()];
  const bin = join(project, 'node_modules', '.bin', 'seaworthy-server');
  const flags = [
    '--node-id',
    'n1',
    '--cluster',
    `n1=127.0.0.1:${peers}`,
    '--data-dir',
    join(project, 'data'),
  ];
  const listen = ['--listen-clients', `127.0.0.1:${clients}`, '--listen-peers', `127.0.0.1:${peers}`];
  const process = new TestProcess(bin, [...flags, ...listen]);
  return { process, endpoint: `127.0.0.1:${clients}` };
}

describe('every package, packed and installed into an empty project', () => {
  describeCommonJs(() => project, { client: '@seaworthy/client', testing: '@seaworthy/kv-server/testing' });

  for (const name of PACKAGES) {
    it(`${name}: the example of its README runs`, async () => {
      const server = name === 'client' ? await startServer() : null;
      try {
        const env = { ...process.env, ...(server === null ? {} : { SEAWORTHY_ENDPOINTS: server.endpoint }) };
        const { stdout } = await run(process.execPath, [`example-${name}.js`], {
          cwd: project,
          env,
          timeout: 60_000,
        });
        expect(stdout.trim()).not.toBe('');
      } finally {
        await server?.process.stop();
      }
    });

    it(`${name}: publint and attw find nothing to mend`, async () => {
      const tarball = tarballs.get(name) ?? '';
      await run('npx', ['publint', '--strict', tarball], { cwd: root });
      // A style sheet has no types.
      const styles = ['--exclude-entrypoints', 'page/base.css', 'page/transactions.css', 'live/page.css'];
      await run('npx', ['attw', tarball, '--profile', 'esm-only', ...styles], { cwd: root });
    });
  }

  it('has no tests and no build information in it', async () => {
    for (const tarball of tarballs.values()) {
      const { stdout } = await run('tar', ['tzf', tarball]);
      expect(stdout).not.toMatch(/\.test\.|tsbuildinfo|__/);
      expect(stdout).toMatch(/package\/README\.md/);
      expect(stdout).toMatch(/package\/LICENSE/);
    }
  });
});
