import { spawnSync } from 'node:child_process';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { format } from 'node:util';
import { compileFunction } from 'node:vm';

import { connect } from '@seaworthy/client';
import { startServer, type KvServerOptions } from '@seaworthy/kv-server';
import { freePort, ManualPage, programArgs, TestProcess, until } from '@seaworthy/test-support';
import ts from 'typescript';
import { describe, expect, it } from 'vitest';

const CLIENT = programArgs(new URL('../packages/client/src/cli.ts', import.meta.url));

/** Stand-ins for two commands: not every machine has `nc`, and `npx` would look for `seaworthy` in a registry. */
const PRELUDE = `exec 2>&1
nc() { node -e '
  const socket = require("net").connect(+process.argv[1], "127.0.0.1");
  process.stdin.pipe(socket).pipe(process.stdout);' "$3"; }
npx() { shift; node ${CLIENT.map((word) => `'${word}'`).join(' ')} --timeout 60s "$@"; }`;

/** Starts a server, and waits until it offers every operation. `host` is `host:port`. */
async function startEmptyStore(
  options: Partial<KvServerOptions> = {},
): Promise<AsyncDisposable & { host: string }> {
  const dataDirectory = await mkdtemp(join(tmpdir(), 'seaworthy-manual-'));
  const server = await startServer({ nodeId: 'n1', dataDirectory, ...options });
  await until('the newest feature level', async () => (await fetch(`${server.clientUrl}/v1/kv`)).ok);
  return {
    host: new URL(server.clientUrl).host,
    async [Symbol.asyncDispose]() {
      await server.stop();
      await rm(dataDirectory, { recursive: true });
    },
  };
}

/** Runs a command until it ends, or has printed as much as `expected`. */
async function outputOf(command: string, expected: string, endpoint: string): Promise<string> {
  const script = `${PRELUDE}\n${command.replace(/^curl /, 'exec curl -s ')}`;
  const shell = new TestProcess('bash', ['-c', script], {
    env: { ...process.env, SEAWORTHY_ENDPOINTS: endpoint },
  });
  // A watch has no end.
  if (command.startsWith('curl -N')) {
    await shell
      .until('the events', ({ stdout }) => stdout.trim().length >= expected.length)
      .finally(() => shell.stop());
  } else await shell.exited();
  return shell.stdout.trim();
}

/** The time that a new lease has left can be rounded down. */
const withoutTimes = (output: string): string => output.replace(/"leftMs":\d+/, '"leftMs":…');

describe('the shell sessions of the manual print what they show', () => {
  const hasCurl = spawnSync('curl', ['--version']).status === 0;

  it
    .skipIf(!hasCurl)
    .each([
      'start.md',
      'guides/transactions.md',
      'reference/http.md',
      'reference/lines.md',
      'reference/errors.md',
    ])('%s', async (path) => {
    const port = await freePort();
    await using node = await startEmptyStore({ listenLines: { host: '127.0.0.1', port } });
    const steps = ManualPage.read(path)
      .blocks('console')
      .flatMap((block) => block.split(/^\$ /m).slice(1));
    expect(steps).not.toEqual([]);
    for (const step of steps) {
      const [command = '', ...lines] = step.split('\n');
      const output = lines.join('\n').trim();
      const here = command
        .replace('localhost:7400', node.host)
        .replace('localhost 7600', `localhost ${port}`);
      expect(withoutTimes(await outputOf(here, output, node.host)), command).toBe(withoutTimes(output));
    }
  });
});

/** Runs an example with `names` in place of its imports. */
async function runExample(source: string, names: Readonly<Record<string, unknown>>): Promise<void> {
  const code = ts.transpile(source.replaceAll(/^import .*$/gm, ''), { target: ts.ScriptTarget.ES2022 });
  const run = compileFunction(`return (async () => { ${code} })()`, Object.keys(names));
  await (run as (...values: unknown[]) => Promise<void>)(...Object.values(names));
}

describe('the programs of the manual print what the comments after console.log say', () => {
  it.each([
    '../README.md',
    '../packages/client/README.md',
    '../packages/kv-server/README.md',
    'start.md',
    'concepts/data-model.md',
    'guides/transactions.md',
    'guides/watches.md',
    'guides/leases-and-locks.md',
    'guides/embed-the-server.md',
    'reference/client.md',
  ])('%s', async (path) => {
    await using node = await startEmptyStore();
    await using kv = await connect({ endpoints: node.host, timeoutMs: 60_000 });
    const examples = ManualPage.read(path).blocks('ts');
    expect(examples).not.toEqual([]);
    for (const example of examples) {
      const printed: string[] = [];
      await runExample(example, {
        ...{ kv, startServer, mkdtemp, rm, tmpdir, join },
        connect: ({ endpoints }: { endpoints: string }) =>
          connect({ endpoints: endpoints.replace('127.0.0.1:7400', node.host), timeoutMs: 60_000 }),
        process: { env: {} },
        console: { log: (...values: unknown[]) => printed.push(format(...values)) },
      });
      for (const [, line] of example.matchAll(/console\.log\(.*; \/\/ (.*)/g))
        expect(printed, example).toContain(line);
    }
  });
});
