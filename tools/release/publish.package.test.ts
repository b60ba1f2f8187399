import { execFile } from 'node:child_process';
import { readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

import { freePort, TestProcess } from '@seaworthy/test-support';
import { build } from 'esbuild';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';

import { installPackages, PACKAGES } from './installed-packages.test.support.ts';

const run = promisify(execFile);
const root = fileURLToPath(new URL('../..', import.meta.url));

let project: string;
let tarballs: Map<string, string>;

beforeAll(async () => {
  ({ project, tarballs } = await installPackages());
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
  await compile(files);
}

async function compile(args: readonly string[]): Promise<void> {
  const types = ['--types', 'node', '--typeRoots', join(root, 'node_modules', '@types')];
  const strict = ['--strict', '--noPropertyAccessFromIndexSignature', '--noUncheckedIndexedAccess'];
  const output = ['--target', 'es2023', '--module', 'nodenext', ...types, ...strict];
  const tsc = join(root, 'node_modules', '.bin', 'tsc');
  const { stdout } = await run(tsc, [...output, ...args], { cwd: project }).catch((cause: unknown) =>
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
  }

  it('allows the replica to be loaded in a bundled ES module, even together with the client', async () => {
    const contents =
      "export * as replica from '@seaworthy/replica'; export * as client from '@seaworthy/client';";
    const outfile = join(project, 'bundled.mjs');
    await build({
      stdin: { contents, resolveDir: project },
      bundle: true,
      platform: 'node',
      format: 'esm',
      outfile,
    });
    expect((await run(process.execPath, [outfile])).stderr).toBe('');
  });

  it('has server types that compile without skipLibCheck and without the DOM types', async () => {
    await writeFile(
      join(project, 'types.ts'),
      "import '@seaworthy/kv-server/testing'; import '@seaworthy/kv-server';",
    );
    await compile(['--lib', 'es2023', '--noEmit', 'types.ts']);
  });

  it('contains no tests and no build information', async () => {
    for (const tarball of tarballs.values()) {
      const { stdout } = await run('tar', ['tzf', tarball]);
      expect(stdout).not.toMatch(/\.test\.|tsbuildinfo|__/);
      expect(stdout).toMatch(/package\/README\.md/);
      expect(stdout).toMatch(/package\/LICENSE/);
    }
  });
});
