import { execFile } from 'node:child_process';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';

import { freePort, TestProcess, until } from '@seaworthy/test-support';
import { expect, it } from 'vitest';

import { startServer } from '../../server/kv-server.ts';

/** Not every machine has `nc`. */
const NC = `nc() { node -e '
  const socket = require("net").connect(+process.argv[1], "127.0.0.1");
  process.stdin.pipe(socket).pipe(process.stdout);' "$3"; }`;

/** What the README shows of commands for a server at its usual ports, in order: each with its output. */
async function examples(): Promise<readonly [command: string, output: string][]> {
  const readme = await readFile(new URL('../../../README.md', import.meta.url), 'utf8');
  const blocks = [...readme.matchAll(/```console\n([\s\S]*?)```/g)].map(([, text = '']) => text);
  return blocks
    .filter((text) => /localhost[: ]7[46]00/.test(text))
    .flatMap((text) => text.split(/^\$ /m).slice(1))
    .map((text) => {
      const end = text.indexOf('\n');
      return [text.slice(0, end), text.slice(end + 1).trim()];
    });
}

/** Runs a command until it ends, or has said what is expected of it. */
async function outputOf(command: string, expected: string): Promise<string> {
  const shell = new TestProcess('bash', [
    '-c',
    `${NC}\nexec 2>&1\n${command.replace(/^curl /, 'exec curl -s ')}`,
  ]);
  // A watch has no end.
  if (command.startsWith('curl -N')) {
    await shell.until('the events', ({ stdout }) => stdout.trim().length >= expected.length);
    await shell.stop();
  } else await shell.exited();
  return shell.stdout.trim();
}

it('the README shows what commands print', async ({ skip }) => {
  await promisify(execFile)('curl', ['--version']).catch(() => skip('there is no curl'));
  const port = await freePort();
  const dataDirectory = await mkdtemp(join(tmpdir(), 'seaworthy-readme-'));
  const listenLines = { host: '127.0.0.1', port };
  const server = await startServer({ nodeId: 'n1', dataDirectory, listenLines });
  try {
    const { host } = new URL(server.clientUrl);
    // A store that is alone is soon able to do all that this release knows.
    await until('ranges to be served', async () => (await fetch(`http://${host}/v1/kv`)).ok);
    const shown = await examples();
    expect(shown.length).toBeGreaterThan(10);
    for (const [command, output] of shown) {
      const here = command.replace('localhost:7400', host).replace('localhost 7600', `localhost ${port}`);
      expect([command, await outputOf(here, output)]).toEqual([command, output]);
    }
  } finally {
    await server.stop();
    await rm(dataDirectory, { recursive: true });
  }
});
