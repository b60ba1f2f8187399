import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';

import { startTestCluster } from '@seaworthy/kv-server/testing';
import { commandArgs, freePort, ManualPage, NODE_FLAGS, TestProcess } from '@seaworthy/test-support';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';

import { STORE_PAGES } from './manual-pages.test.support.ts';
import { ManualPrograms } from './manual-programs.test.support.ts';

const CLIENT = commandArgs('seaworthy');

/** Stand-ins for two commands: not every machine has `nc`, and `npx` would look for `seaworthy` in a registry. */
const PRELUDE = `exec 2>&1
nc() { node -e '
  const socket = require("net").connect(+process.argv[1], "127.0.0.1");
  process.stdin.pipe(socket).pipe(process.stdout);' "$3"; }
npx() { shift; node ${CLIENT.map((word) => `'${word}'`).join(' ')} --timeout 60s "$@"; }`;

/** Runs a command until it ends, or has printed as much as `expected`. */
async function outputOf(command: string, expected: string, endpoint: string): Promise<string> {
  const script = `${PRELUDE}\n${command.replace(/^curl /, 'exec curl -s ')}`;
  const shell = new TestProcess('bash', ['-c', script], {
    env: { ...process.env, SEAWORTHY_ENDPOINTS: endpoint },
  });
  // A watch never ends by itself.
  if (command.startsWith('curl -N')) {
    await shell
      .until('the events', ({ stdout }) => stdout.trim().length >= expected.length)
      .finally(() => shell.stop());
  } else await shell.exited();
  return shell.stdout.trim();
}

/** Masks the remaining time of a new lease, which may have been rounded down. */
const withoutTimes = (output: string): string => output.replace(/"leftMs":\d+/, '"leftMs":…');

describe('the shell sessions of the manual print the output that is shown', () => {
  const hasCurl = spawnSync('curl', ['--version']).status === 0;

  it
    .skipIf(!hasCurl)
    .each([
      'start.md',
      'reference/client.md#transactions',
      'reference/http.md#http-api',
      'reference/http.md#line-protocol',
      'reference/errors.md',
    ])('%s', async (path) => {
    const port = await freePort();
    await using cluster = await startTestCluster({ server: { listenLines: { host: '127.0.0.1', port } } });
    const { host } = new URL(cluster.endpoints[0] ?? '');
    const steps = ManualPage.read(path)
      .blocks('console')
      .flatMap((block) => block.split(/^\$ /m).slice(1));
    expect(steps).not.toEqual([]);
    for (const step of steps) {
      const [command = '', ...lines] = step.split('\n');
      const output = lines.join('\n').trim();
      const here = command.replace('localhost:7400', host).replace('localhost 7600', `localhost ${port}`);
      expect(withoutTimes(await outputOf(here, output, host)), command).toBe(withoutTimes(output));
    }
  });
});

it('the workers of the tutorial keep receiving changes to their setting after the leader is killed', async ({
  onTestFinished,
}) => {
  await using cluster = await startTestCluster({ nodes: 3 });
  const page = ManualPage.read('start.md');
  const [worker = '', setLevel = ''] = page.section('Share a setting').blocks('js');
  const [before = '', after = ''] = page.blocks('text');
  const start = (source: string, ...args: string[]): TestProcess => {
    // Replace the page's addresses with the test's cluster, and set a timeout that is long enough for a busy machine.
    const here = source.replace(
      /'127\.0\.0\.1:7400[^']*'/,
      `'${cluster.endpoints.join()}', timeoutMs: 60_000`,
    );
    expect(here).not.toBe(source);
    // With `--eval`, the first argument takes the place of the file's name.
    const flags = [...NODE_FLAGS, '--input-type=module', '--eval', here, 'program.mjs'];
    const started = new TestProcess(process.execPath, [...flags, ...args], {
      cwd: fileURLToPath(new URL('.', import.meta.url)),
    });
    onTestFinished(async () => void (await started.stop('SIGKILL')));
    return started;
  };
  const set = async (level: string): Promise<void> => {
    const setter = start(setLevel, level);
    expect(await setter.exited(), setter.output).toBe(0);
  };

  await set('info');
  const workers = [start(worker), start(worker)];
  const printed = async (level: string): Promise<string[]> => {
    await Promise.all(workers.map((each) => each.printed(new RegExp(`${level}\\n`))));
    return workers.map(({ stdout }) => stdout);
  };
  await printed('info');
  await set('debug');
  expect(await printed('debug')).toEqual([before, before]);
  await cluster.stopLeader();
  await set('warn');
  expect(await printed('warn')).toEqual([before + after, before + after]);
});

describe('the programs of the manual compile, and print what the comments after console.log say', () => {
  let programs: ManualPrograms;

  beforeAll(async () => {
    programs = await ManualPrograms.compile(
      new Map(STORE_PAGES.map((page) => [page, ManualPage.read(page)])),
    );
  });

  afterAll(() => programs.close());

  it.each(STORE_PAGES)('%s', (page) => programs.check(page));
});
