import { execFile } from 'node:child_process';
import { mkdtemp, readdir, readFile, realpath, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, relative, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify, stripVTControlCharacters } from 'node:util';

import { freeBasePort, freePort, TestProcess, until } from '@seaworthy/test-support';
import { build } from 'esbuild';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';

import { installJest, writeCommonJsProject, type Specifiers } from './commonjs-project.test.support.ts';
import { InstalledCommand } from './installed-commands.test.support.ts';

/** A subcommand in a help text of commander. */
const IN_HELP = /^ {2}([a-z][a-z-]*)/gm;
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
let jestTools: string;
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

beforeAll(async () => {
  jestTools = await mkdtemp(join(tmpdir(), 'seaworthy-jest-'));
  await installJest(jestTools);
});

afterAll(() => rm(project, { recursive: true, force: true }));
afterAll(() => rm(jestTools, { recursive: true, force: true }));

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

/** Tests a CommonJS project below `installed`, the directory that has our packages. */
function describeCommonJs(installed: () => string, names: Specifiers): void {
  describe('in a CommonJS project', () => {
    const directory = (): string => join(installed(), 'commonjs');
    const node = async (...args: string[]): Promise<string> => {
      const { stdout, stderr } = await run(process.execPath, args, { cwd: directory(), timeout: 180_000 });
      return stripVTControlCharacters(stdout + stderr);
    };
    const jest = (...args: string[]): Promise<string> =>
      node(
        'node_modules/jest/bin/jest.js',
        '--runInBand',
        '--testTimeout=90000',
        `--cacheDirectory=${join(jestTools, 'cache')}`,
        ...args,
      );

    beforeAll(() => writeCommonJsProject(directory(), jestTools, names));

    it.concurrent('works in Jest without configuration, under fake timers', async () => {
      expect(await jest('--roots=jest')).toMatch(/Tests: +2 passed/);
    });

    // These runners load the ES modules, which are the same in the package of all.
    if (names.client !== 'seaworthy')
      it.concurrent('works under the fake timers of Vitest and node:test', async () => {
        const vitest = join(root, 'node_modules', 'vitest', 'vitest.mjs');
        expect(await node(vitest, 'run', '--globals', '--dir=vitest', '--testTimeout=90000')).toMatch(
          /Tests +2 passed/,
        );
        for (const file of ['node/before.mjs', 'node/after.mjs']) expect(await node(file)).toMatch(/pass 1/);
      });

    it.concurrent('works in ts-jest as NestJS sets it up, and has types for node16', async () => {
      expect(await jest('--config=nest/package.json')).toMatch(/Tests: +1 passed/);
      const flags = '-p nest --noEmit --strict --module node16'.split(' ');
      expect(await node('node_modules/typescript/bin/tsc', ...flags)).toBe('');
    });

    it('gives require the objects of import where Node can, and errors one identity everywhere', async () => {
      const compare = async (flag: string): Promise<unknown> =>
        JSON.parse(await node('--no-warnings', flag, 'both-forms.js'));
      expect(await compare('--experimental-require-module')).toEqual({
        same: [true, true],
        recognized: true,
      });
      expect(await compare('--no-experimental-require-module')).toEqual({
        same: [false, false],
        recognized: true,
      });
    });

    it('bundles a required client for browsers', async () => {
      const stdin = { contents: `require('${names.client}').connect();`, resolveDir: directory() };
      const { errors } = await build({ stdin, bundle: true, platform: 'browser', write: false });
      expect(errors).toEqual([]);
    });
  });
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

describe('all packages as one, as npm makes it when the repository is installed from git', () => {
  let whole: string;

  beforeAll(async () => {
    whole = await mkdtemp(join(tmpdir(), 'seaworthy-whole-'));
    await run('npm', ['pack', '--pack-destination', whole], { cwd: root, maxBuffer: 10_000_000 });
    await writeFile(join(whole, 'package.json'), JSON.stringify({ private: true, type: 'module' }));
    const tarballs = (await readdir(whole)).filter((name) => name.endsWith('.tgz'));
    const install = ['install', '--prefer-offline', '--no-audit', '--no-fund'];
    await run('npm', [...install, ...tarballs.map((name) => join(whole, name))], { cwd: whole });
  });

  afterAll(() => rm(whole, { recursive: true, force: true }));

  describeCommonJs(() => whole, { client: 'seaworthy', testing: 'seaworthy/testing' });

  it('has every package as an entry point', async () => {
    const names = [
      '',
      ...PACKAGES.map((name) => `/${name}`),
      '/core/testing',
      '/client/wire',
      '/chaos/runner',
      '/chaos/simulator',
      '/testing',
    ];
    const program = names.map((name) => `await import('seaworthy${name}');`).join('');
    await run(process.execPath, ['--input-type=module', '-e', program], { cwd: whole });
  });

  it.each(['seaworthy', 'seaworthy/client'])('has %s bundle for browsers', async (name) => {
    const stdin = { contents: `export { connect } from '${name}';`, resolveDir: whole };
    const { errors } = await build({ stdin, bundle: true, platform: 'browser', write: false });
    expect(errors).toEqual([]);
  });

  it('runs the main job, and every other subcommand of seaworthy-chaos and porcupine', async () => {
    const flags = 'run --env local --nodes 3 --time-limit 8s --concurrency 12 --seed 4'.split(' ');
    const { stdout, stderr } = await run(join(whole, 'node_modules', '.bin', 'seaworthy-chaos'), flags, {
      cwd: whole,
    });
    expect(stdout).toMatch(/^VALID: /m);
    expect(stderr).not.toMatch(/warning/i);
    const chaos = new InstalledCommand(whole, 'seaworthy-chaos');
    const stored = relative(
      await realpath(whole),
      resolve(whole, /^Report: +(.*)\/index\.html$/m.exec(stdout)?.[1] ?? ''),
    );
    await chaos.run(`analyze ${stored}`);
    await chaos.run('run --env sim --seeds 1 --duration 10s');
    await chaos.run('features --seed 1');
    await chaos.run('init');
    await chaos.run('run chaos/test.mjs --nodes 1 --nemesis none --time-limit 2 --min-operations 1');
    // Its verdict depends on how busy this machine is.
    await (
      await chaos.start('hostile --time-limit 20s --seed 1 --only long-keys --json', /long-keys[\s\S]*\}\n/)
    )();
    await chaos.write(
      'history.edn',
      '{:process 0 :type :invoke :f :write :value 1}\n{:process 0 :type :ok :f :write :value 1}\n',
    );
    await chaos.run('check history.edn --model register --html checked.html');
    await new InstalledCommand(whole, 'porcupine').run(
      'check history.edn --model register --workers 2 --html checked.html',
    );
    for (const line of [`serve --port ${await freePort()}`, 'live --nodes 1 --port 0']) {
      const stop = await chaos.start(line, /http:\/\//);
      await stop();
    }
    expect(await chaos.notRun(IN_HELP)).toEqual([]);
  });

  it('runs every subcommand of seaworthy and seaworthy-server', async () => {
    const [clients, peers, second, third] = [
      await freePort(),
      await freePort(),
      await freePort(),
      await freePort(),
    ];
    const server = new InstalledCommand(whole, 'seaworthy-server');
    const client = new InstalledCommand(whole, 'seaworthy', {
      SEAWORTHY_ENDPOINTS: `127.0.0.1:${clients}`,
      SEAWORTHY_TLS_DIR: 'certs/admin',
    });
    const ask = (line: string, input?: string): Promise<string> => client.run(`${line} --timeout 60s`, input);
    const start = (
      id: string,
      clientPort: number,
      peerPort: number,
      more: string,
    ): Promise<() => Promise<void>> =>
      server.start(
        `run --node-id ${id} --tls-dir certs/${id} --listen-clients 127.0.0.1:${clientPort} --listen-peers 127.0.0.1:${peerPort} ${more}`,
        /"level"/,
      );
    await server.run('certs certs n1=127.0.0.1 n2=127.0.0.1 n3=127.0.0.1 --client admin');
    const stopFirst = await start('n1', clients, peers, `--cluster n1=127.0.0.1:${peers}`);

    for (const line of ['put a 1', 'get a', 'append a 2', 'cas a 12 3', 'incr a', 'list', 'put b 1', 'del b'])
      await ask(line);
    await ask('txn {"then":[{"get":"a"}]}');
    await ask('import', await ask('export'));
    await (
      await client.start('watch --since 1', /a/)
    )();
    await (
      await client.start('elect group me', /group|me/)
    )();
    await client.run(`lock job -- true`);
    const { lease } = JSON.parse(await ask('lease grant 10m --json')) as { lease: number };
    await (
      await client.start(`lease keep ${lease}`, /./)
    )();
    for (const line of ['lease list', `lease show ${lease}`, `lease renew ${lease}`, `lease revoke ${lease}`])
      await ask(line);
    for (const line of [
      'compact 2',
      'status',
      'bench --keys 10 --warmup 100ms --duration 200ms --rounds 1',
      'completion bash',
    ])
      await ask(line);
    // Its exit code depends on the disk and the memory of this machine.
    await (
      await client.start('doctor', /quorum/)
    )();

    for (const line of [
      'role set r --read a',
      'role list',
      'user set admin --no-password --role root',
      'user list',
    ])
      await ask(line);
    await ask('user set u --no-password --role r');
    const { id } = JSON.parse(await ask('token create u --json')) as { id: string };
    for (const line of ['token list', `token delete ${id}`, 'user delete u', 'role delete r'])
      await ask(line);
    for (const line of ['access on', 'access status', 'access off', 'backup backup', 'backup verify backup'])
      await ask(line);

    const stopSecond = await start('n2', await freePort(), second, '--wait-to-be-added');
    const stopThird = await start('n3', await freePort(), third, '--wait-to-be-added');
    await ask(`member add 127.0.0.1:${second} --learner`);
    // A learner is promoted only once it has caught up.
    await until('n2 to be promoted', () => ask('member promote n2'), { retryOnError: true });
    for (const line of [`replace n2 127.0.0.1:${third}`, 'list', 'move-leader n1', 'remove n3'])
      await ask(`member ${line}`);
    await stopThird();
    await stopSecond();
    await stopFirst();

    await server.run('inspect data/n1');
    await server.run('recover data/n1 --yes');
    await server.run('restore backup --node-id n4');
    await (
      await server.start(`up --nodes 1 --ephemeral --base-port ${await freeBasePort(1, 100)}`, /leader/)
    )();
    expect(await server.notRun(/seaworthy-server \[?([a-z]+)/g)).toEqual([]);
    for (const parent of ['', 'lease', 'member', 'access', 'user', 'role', 'token', 'backup'])
      expect(await client.notRun(IN_HELP, parent)).toEqual([]);
  });
});
