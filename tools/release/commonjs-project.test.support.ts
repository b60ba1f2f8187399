import { execFile } from 'node:child_process';
import { mkdir, symlink, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';

const run = promisify(execFile);
const TOOLS = ['jest@30.5.2', 'ts-jest@29.4.15', 'typescript@5.9.3', '@types/jest@30.0.0', '@types/node@26'];

/** The names by which a project imports the client and the test cluster. */
export interface Specifiers {
  readonly client: string;
  readonly testing: string;
}

/**
 * Installs Jest and its tools into `directory`. They are not dependencies of the workspace, because Jest is large, and
 * ts-jest needs a different version of TypeScript.
 */
export async function installJest(directory: string): Promise<void> {
  await writeFile(join(directory, 'package.json'), '{}');
  const flags = ['--prefer-offline', '--no-audit', '--no-fund', '--ignore-scripts'];
  await run('npm', ['install', ...flags, ...TOOLS], { cwd: directory });
}

/**
 * Writes a project that finds our packages in a parent folder of `directory`, and finds its tools where {@link
 * installJest} put them.
 */
export async function writeCommonJsProject(
  directory: string,
  tools: string,
  names: Specifiers,
): Promise<void> {
  const files = { 'package.json': '{}', 'scenario.js': SCENARIO, ...runnerFiles(names), ...nestFiles(names) };
  for (const [name, text] of Object.entries(files)) {
    await mkdir(dirname(join(directory, name)), { recursive: true });
    await writeFile(join(directory, name), text);
  }
  await symlink(join(tools, 'node_modules'), join(directory, 'node_modules'), 'junction');
}

/**
 * A scenario that depends on deadlines, the expiry of a lease, an election and new connections. It never advances a
 * fake clock.
 */
const SCENARIO = `
const assert = require('node:assert/strict');

module.exports = async ({ SeaworthyError, createClient }, { startTestCluster }, restoreTimers) => {
  const hasCode = (code) => (error) => error instanceof SeaworthyError && error instanceof Error && error.code === code;
  await assert.rejects(startTestCluster({ nodes: 0 }), hasCode('invalid_argument'));
  const cluster = await startTestCluster({ nodes: 3, accessControl: true, client: { timeoutMs: 60000 } });
  try {
    const kv = cluster.client;
    for (const bytes of [Buffer.from('a'), Uint8Array.of(98), new TextEncoder().encode('c')]) {
      await kv.put(bytes, bytes);
      const { value } = await kv.get(bytes);
      assert.ok(value instanceof Uint8Array);
      assert.deepEqual([...value], [...bytes]);
    }
    const stranger = createClient({ endpoints: cluster.endpoints, token: 'wrong', timeoutMs: 60000 });
    await assert.rejects(stranger.get('a').finally(() => stranger.close()), hasCode('unauthenticated'));
    await cluster.stopLeader();
    await kv.put('a', 'after the election');
    await cluster.restart();
    assert.equal((await kv.access.status()).enabled, true);

    const rival = await cluster.connect();
    const lock = await kv.lock('job', { ttlMs: 1000 });
    cluster.cutOff();
    await assert.rejects(kv.get('a', { timeoutMs: 20 }), SeaworthyError);
    await rival.lock('job');
    assert.ok(lock.signal.aborted);
    cluster.heal();

    const pending = kv.get('a');
    restoreTimers?.();
    assert.equal((await pending).text, 'after the election');
  } finally {
    await cluster.close();
  }
};`;

function runnerFiles({ client, testing }: Specifiers): Record<string, string> {
  const required = `[require('${client}'), require('${testing}')]`;
  const imported = `[await import('${client}'), await import('${testing}')]`;
  const scenario = `import scenario from '../scenario.js';`;
  const runners = [
    [
      'jest/WHEN.test.js',
      `const scenario = require('../scenario.js');`,
      required,
      'jest.useFakeTimers()',
      'jest.useRealTimers()',
    ],
    ['vitest/WHEN.test.mjs', scenario, imported, 'vi.useFakeTimers()', 'vi.useRealTimers()'],
    [
      'node/WHEN.mjs',
      `${scenario} import { mock, test } from 'node:test';`,
      imported,
      'mock.timers.enable()',
      'mock.timers.reset()',
    ],
  ] as const;
  const files: Record<string, string> = {};
  for (const [path, head, modules, fake, restore] of runners) {
    files[path.replace('WHEN', 'before')] = `${head} ${fake}; const modules = ${modules};
      test('timers are fake from before the import', () => scenario(...modules));`;
    files[path.replace('WHEN', 'after')] = `${head} const modules = ${modules};
      test('timers are fake for a while', () => { ${fake}; return scenario(...modules, () => ${restore}); });`;
  }
  files['both-forms.js'] = `
    (async () => {
      const [[a, aTesting], [b, bTesting]] = [${required}, ${imported}];
      const errors = [a, b].map(({ SeaworthyError }) => new SeaworthyError('timeout', 'late'));
      console.log(JSON.stringify({
        same: [a.connect === b.connect, aTesting.startTestCluster === bTesting.startTestCluster],
        recognized: errors.every((error) => [a, b].every((form) => error instanceof form.SeaworthyError && form.isSeaworthyError(error))),
      }));
    })();`;
  return files;
}

/** The settings of a new NestJS 10 project, with which ts-jest checks types by `moduleResolution: node`. */
function nestFiles({ client, testing }: Specifiers): Record<string, string> {
  const jest = {
    moduleFileExtensions: ['js', 'json', 'ts'],
    rootDir: 'src',
    testRegex: '.*\\.spec\\.ts$',
    transform: { '^.+\\.(t|j)s$': 'ts-jest' },
    testEnvironment: 'node',
  };
  const compilerOptions = {
    module: 'commonjs',
    target: 'ES2021',
    declaration: true,
    emitDecoratorMetadata: true,
    experimentalDecorators: true,
    skipLibCheck: true,
  };
  return {
    'nest/package.json': JSON.stringify({ jest }),
    'nest/tsconfig.json': JSON.stringify({ compilerOptions }),
    'nest/src/store.spec.ts': `
      import { SeaworthyError, type Client } from '${client}';
      import { startTestCluster } from '${testing}';

      it('uses a store', async () => {
        await using cluster = await startTestCluster();
        const kv: Client = cluster.client;
        await kv.put('a', '1');
        expect((await kv.get('a'))?.text).toBe('1');
        // @ts-expect-error A key is no number.
        await expect(cluster.client.get(1)).rejects.toThrow(SeaworthyError);
      });

      // @ts-expect-error The types that come from further packages are found too.
      export const wrong = () => startTestCluster({ server: { clock: 1 } });`,
  };
}
