import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { TestProcess } from '@seaworthy/test-support';
import { expect, it, type TestContext } from 'vitest';

const CLI = fileURLToPath(new URL('../../bin/seaworthy-chaos.js', import.meta.url));

/** It begins at 1 again after a restart. */
const SERVER = `let sold = 0;
require('node:http').createServer((_, response) => response.end(String(++sold))).listen(process.argv[2], process.argv[1]);`;

/** The checker keeps its tickets in a global, and records whether its instance has had clients. */
const testFile = (top: string, fields: string): string => `
import fs from 'node:fs';
import { defineTest } from '@seaworthy/chaos/runner';
${top}
const sold = (globalThis.sold ??= new Set());
const role = { ports: { http: 8080 }, command: ({ host, ports }) => [process.execPath, '-e', ${JSON.stringify(SERVER)}, host, ports.http] };
let hasClients = false;
export default defineTest({
  system: { name: 'tickets', ...role },
  client: ({ url }) => ({
    async invoke({ f }, signal) {
      hasClients = true;
      return { type: 'ok', value: f === 'read' ? 0 : await (await fetch(url, { signal })).json() };
    },
  }),
  workload: {
    name: 'tickets', generator: { f: 'ticket' }, final: { f: 'read' }, convergenceMs: 0,
    checker(all) {
      fs.appendFileSync('calls', hasClients ? 'verdict ' : 'question ');
      const twice = all.filter(({ f, type, result }) => f === 'ticket' && type === 'ok' && sold.size === sold.add(result).size);
      return twice.length > 0 ? ['tickets were sold twice.'] : [];
    },
  },
  env: 'local', nodes: 1, nemesis: [], timeLimit: 1, rate: 20, minOperations: 1, operationTimeoutMs: 30000, ${fields}
});`;

async function run({ onTestFinished }: TestContext, flags: string, top = '', fields = '') {
  const cwd = await mkdtemp(join(tmpdir(), 'seaworthy-instance-'));
  onTestFinished(() => rm(cwd, { recursive: true }));
  await writeFile(join(cwd, 'test.mjs'), testFile(top, fields));
  const command = new TestProcess(
    process.execPath,
    [CLI, 'run', 'test.mjs', '--store', 'store', ...flags.split(' ')],
    { cwd },
  );
  const code = await command.exited({ timeoutMs: 240_000 });
  return { code, output: command.output, calls: await readFile(join(cwd, 'calls'), 'utf8') };
}

it.concurrent(
  'gives each seed an instance of the test of its own, and loads none during a run',
  async (context) => {
    const { code, output, calls } = await run(
      context,
      '--test-count 3 --jobs 2',
      "fs.appendFileSync('calls', 'load ');",
    );
    expect(code, output).toBe(0);
    expect(calls).toBe('load load verdict verdict load verdict ');
  },
);

it.concurrent('asks another instance between faults, and that of the run once', async (context) => {
  const application = `system: { name: 'shop', roles: { api: role, db: role } }, nodes: { api: 1, db: 1 }, clientRoles: ['api'], faultRoles: ['api']`;
  const { code, output, calls } = await run(context, '--nemesis kill --time-limit 8', '', application);
  expect(code, output).toBe(1);
  expect(calls).toMatch(/^(question )+verdict $/);
});

it.concurrent('goes on in one instance if the file cannot be loaded again', async (context) => {
  const { output, calls } = await run(
    context,
    '--test-count 2',
    "process.on('exit', () => fs.appendFileSync('calls', 'exit')); fs.mkdirSync('lock');",
  );
  expect(output).toMatch(/test.mjs cannot be loaded a second time.*EEXIST/);
  expect(calls).toBe('verdict verdict exit');
});

it.concurrent('has no verdict if an instance exits during its run', async (context) => {
  const exits = "...(fs.existsSync('calls') && { client: () => process.exit(0) })";
  const { code, output } = await run(context, '--test-count 2', '', exits);
  expect(code, output).toBe(255);
});
