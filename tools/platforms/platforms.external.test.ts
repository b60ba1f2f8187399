import { spawnSync } from 'node:child_process';
import { cp, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import type { ClientOptions } from '@seaworthy/client';
import { startTestCluster, type TestCluster } from '@seaworthy/kv-server/testing';
import { TestProcess } from '@seaworthy/test-support';
import { build } from 'esbuild';
import ts from 'typescript';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';

import { appOptions, bundle, BUNDLERS, EXPECTED, PROGRAM } from './platforms.test.support.ts';

const RUNTIMES = { bun: ['run', '--no-install'], deno: ['run', '--allow-all', '--no-lock'] };

let cluster: TestCluster;
let options: ClientOptions;
/** A directory without `node_modules`, so a bundle that runs in it must be self-contained. */
let directory: string;
let runs = 0;

beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), 'seaworthy-platforms-'));
  cluster = await startTestCluster({ nodes: 3, accessControl: true });
  options = await appOptions(cluster);
});

afterAll(async () => {
  await cluster.close();
  await rm(directory, { recursive: true });
});

/** Appends the call of `useStore` to `code`, and expects the program to print its result and to end by itself. */
async function expectToWork(
  command: string,
  args: string[],
  code: string,
  file = join(directory, 'main.mjs'),
): Promise<void> {
  const call = `useStore(${JSON.stringify(options)}, 'run${runs++}').then((it) => console.log(JSON.stringify(it)));`;
  await writeFile(file, `${code}\n${call}`);
  const env = { ...process.env, DENO_NO_UPDATE_CHECK: '1', DO_NOT_TRACK: '1' };
  const program = new TestProcess(command, [...args, file], { env });
  expect(await program.exited(), program.output).toBe(0);
  expect(JSON.parse(program.stdout)).toEqual(EXPECTED);
}

/** Makes a project with the client in its `node_modules`. */
async function installClient(name: string): Promise<string> {
  const project = join(directory, name);
  for (const [from, to] of [
    ['packages/client/package.json', '@seaworthy/client/package.json'],
    ['packages/client/dist', '@seaworthy/client/dist'],
    ['node_modules/ws', 'ws'],
  ] as const)
    await cp(new URL(`../../${from}`, import.meta.url), join(project, 'node_modules', to), {
      recursive: true,
      filter: (path) => !/\.(?:map|ts)$/.test(path),
    });
  await writeFile(
    join(project, 'package.json'),
    JSON.stringify({ dependencies: { '@seaworthy/client': '*' } }),
  );
  return project;
}

describe.each(BUNDLERS)('a bundle that %s has built for Node.js', (bundler) => {
  it('runs as an ES module, and leaves no global require behind', async () => {
    const check = "if ('require' in globalThis) process.exit(3);";
    await expectToWork(process.execPath, [], `${await bundle(bundler, 'node')}\n${check}`);
  });

  it('runs as CommonJS', async () => {
    await expectToWork(
      process.execPath,
      [],
      await bundle(bundler, 'node', 'cjs'),
      join(directory, 'main.cjs'),
    );
  });
});

for (const [command, args] of Object.entries(RUNTIMES))
  describe.skipIf(spawnSync(command, ['--version']).status !== 0)(command, () => {
    it('runs the package', async () => {
      const project = await installClient(command);
      await expectToWork(command, args, await readFile(PROGRAM, 'utf8'), join(project, 'main.mjs'));
    });

    it('runs the bundle for browsers and edge runtimes', async () => {
      await expectToWork(command, args, await bundle('esbuild', 'browser'));
    });
  });

it.each(['browser', 'worker', 'workerd', 'edge-light'])(
  'a bundle for %s uses no Node.js APIs',
  async (condition) => {
    const settings = { bundle: true, minify: true, platform: 'neutral', write: false } as const;
    const { outputFiles } = await build({ ...settings, entryPoints: [PROGRAM], conditions: [condition] });
    expect(outputFiles[0]?.text.match(/\bBuffer\b|\bprocess\.|["']node:|setImmediate/g)).toBeNull();
    // The symbol is defined before the first class uses it.
    expect(/Symbol\.asyncDispose(\?\?=)?/.exec(outputFiles[0]!.text)?.[1]).toBe('??=');
  },
);

it("the client's types compile without the types of Node.js", () => {
  const program = ts.createProgram(
    [fileURLToPath(new URL('../../packages/client/dist/index.d.ts', import.meta.url))],
    {
      strict: true,
      types: [],
      lib: ['lib.es2022.d.ts', 'lib.dom.d.ts'],
      module: ts.ModuleKind.Preserve,
      skipDefaultLibCheck: true,
    },
  );
  const errors = ts
    .getPreEmitDiagnostics(program)
    .map((it) => `${it.file?.fileName}: ${ts.flattenDiagnosticMessageText(it.messageText, '\n')}`);
  expect(errors).toEqual([]);
  expect(program.getSourceFiles().filter(({ fileName }) => fileName.includes('@types/node'))).toHaveLength(0);
});
