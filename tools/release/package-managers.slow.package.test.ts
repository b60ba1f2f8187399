// Follows the installation guide with each package manager. A server on loopback acts as the registry for our npm
// scope.
import { exec } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { cp, mkdir, mkdtemp, readdir, readFile, rm, symlink, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

import { codeSpans, ManualPage } from '@seaworthy/test-support';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';

const root = fileURLToPath(new URL('../..', import.meta.url));
const guide = ManualPage.read('start.md#installing').section('Into your project');

/**
 * `program` is the path of the package manager among the installed tools. `run` is the prefix with which it runs a
 * command of a project.
 */
const MANAGERS = [
  { name: 'npm', command: 'npm', program: null, run: 'npx --no --' },
  { name: 'pnpm', command: 'pnpm', program: '.bin/pnpm', run: 'pnpm exec' },
  { name: 'yarn-classic', command: 'yarn', program: 'yarn/bin/yarn.js', run: 'yarn --silent' },
  { name: 'yarn-berry', command: 'yarn', program: '@yarnpkg/cli-dist/bin/yarn.js', run: 'yarn' },
];

const PROGRAM = `
import { startTestCluster } from '@seaworthy/kv-server/testing';
import '@seaworthy/chaos';
import '@seaworthy/replica';
const cluster = await startTestCluster({ nodes: 1 });
const client = await cluster.connect();
await client.put('greeting', 'hello');
console.log((await client.get('greeting')).text);
await cluster.close();`;

let scratch: string;

async function sh(cwd: string, line: string, env: NodeJS.ProcessEnv = {}): Promise<string> {
  // Remove the variables that npm has set for the script that runs this test, because they are not meant for these
  // projects.
  const own = Object.entries(process.env).filter(([name]) => !/^npm_(?!config_registry$)/i.test(name));
  const options = { cwd, env: { ...Object.fromEntries(own), ...env } };
  const { stdout } = await promisify(exec)(line, options).catch((error: Error & { stdout?: string }) => {
    throw new Error(`${error.message}\n${error.stdout}`);
  });
  return stdout;
}

beforeAll(async () => {
  scratch = await mkdtemp(join(tmpdir(), 'seaworthy-managers-'));
  await symlink(root, join(scratch, 'seaworthy'));
  for (const name of ['managers', 'packed']) await mkdir(join(scratch, name));
  await writeFile(join(scratch, 'managers', 'package.json'), '{}');
  // Use --force, because both versions of Yarn provide a command named `yarn`.
  await sh(join(scratch, 'managers'), 'npm install --no-audit --force pnpm@12 yarn@1 @yarnpkg/cli-dist@4');
  await sh(join(scratch, 'packed'), guide.blocks('sh')[0] ?? 'false');
});

afterAll(() => rm(scratch, { recursive: true, force: true }));

async function recordRequests(): Promise<{ url: string; asked: string[] }> {
  const asked: string[] = [];
  const server = createServer((request, response) => {
    asked.push(decodeURIComponent(request.url ?? ''));
    response.writeHead(404).end('{}');
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, asked };
}

it('each archive has a hash of its content in its name, since Yarn caches archives by path', async () => {
  const vendor = join(scratch, 'packed', 'vendor');
  const names = await readdir(vendor);
  expect(names).toHaveLength(8);
  for (const name of names) {
    const hash = createHash('sha256')
      .update(await readFile(join(vendor, name)))
      .digest('hex');
    expect(name).toContain(hash.slice(0, 8));
  }
});

it.each(MANAGERS)(
  'the packages install with $name without being requested from any registry',
  async (manager) => {
    const { name, command, program, run } = manager;
    const { url, asked } = await recordRequests();
    const registry = (await sh(scratch, 'npm config get registry')).trim();
    const [project, bin] = [join(scratch, name), join(scratch, `${name}-bin`)];
    await cp(join(scratch, 'packed'), project, { recursive: true });
    await mkdir(bin);
    if (program !== null)
      await symlink(join(scratch, 'managers', 'node_modules', program), join(bin, command));
    const files = {
      'package.json': '{ "name": "application", "private": true }',
      'main.mjs': PROGRAM,
      '.npmrc': `@seaworthy:registry=${url}\n`,
      ...(name === 'yarn-berry' && {
        '.yarnrc.yml': JSON.stringify({
          npmRegistryServer: registry,
          npmScopes: { seaworthy: { npmRegistryServer: url } },
          unsafeHttpWhitelist: ['127.0.0.1'],
          enableGlobalCache: false,
          enableTelemetry: false,
          globalFolder: join(scratch, 'cache-berry'),
        }),
      }),
    };
    for (const [file, text] of Object.entries(files)) await writeFile(join(project, file), text);
    const env = {
      PATH: [bin, process.env['PATH']].join(delimiter),
      ...(name === 'yarn-classic' && { YARN_REGISTRY: registry, YARN_CACHE_FOLDER: join(scratch, 'cache') }),
    };
    const inProject = (line: string): Promise<string> => sh(project, line, env);

    const lines = guide.rows('package manager').flatMap(([, cell]) => codeSpans(cell));
    await inProject(lines.find((line) => line.startsWith(`${command} `)) ?? 'false');
    expect(asked).toEqual([]);

    expect(await inProject(`${command === 'yarn' ? run : ''} node main.mjs`)).toBe('hello\n');
    await inProject(`${run} seaworthy --help && ${run} porcupine --help`);
    await inProject(`${run} seaworthy-server certs certificates n1`);
    await inProject(`${run} seaworthy-chaos run --env sim --seeds 1 --duration 3s`);
    await inProject(`${run} seaworthy-chaos run --env local --nodes 1 --nemesis none --time-limit 3s`);

    // As a control, check that the server does receive this package manager's requests.
    await expect(inProject(`${command} add @seaworthy/absent`)).rejects.toThrow();
    expect([...new Set(asked)]).toEqual(['/@seaworthy/absent']);
  },
);
