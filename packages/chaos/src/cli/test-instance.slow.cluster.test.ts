import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { TestProcess, until } from '@seaworthy/test-support';
import { describe, expect, it, type TestContext } from 'vitest';

const CLI = fileURLToPath(new URL('../../bin/seaworthy-chaos.js', import.meta.url));

/** A broken server sells each ticket twice. */
const SERVER = `let sold = 0;
const [host, port, isBroken] = process.argv.slice(1);
require('node:http').createServer((_, response) => response.end(JSON.stringify([isBroken ? sold++ >> 1 : sold++, process.pid]))).listen(port, host);`;

/** The checker keeps its tickets in a global. `top` may replace `isBroken`, `onTicket` and `closes`. */
const testFile = (top: string): string => `
import fs from 'node:fs';
import net from 'node:net';
import { defineTest } from '@seaworthy/chaos/runner';
const note = (word) => fs.appendFileSync('calls', word + ' ');
const isFirstLoad = !fs.existsSync('calls');
note('load');
process.on('exit', () => note('exit'));
let [isBroken, onTicket, closes, isViolated] = [false, () => {}, true, false];
${top}
const sold = (globalThis.sold ??= new Set());
const check = () => ({
  observe({ type, value }) {
    if (type === 'ok') isViolated ||= sold.size === sold.add(value).size;
  },
  isViolated: () => isViolated,
  finish: () => (note('verdict'), isViolated ? { verdict: 'invalid', violations: ['tickets were sold twice.'] } : { verdict: 'valid' }),
});
export default defineTest({
  system: { name: 'tickets', ports: { http: 8080 }, command: ({ host, ports }) => [process.execPath, '-e', ${JSON.stringify(SERVER)}, host, ports.http, ...(isBroken ? ['yes'] : [])] },
  client: ({ url }) => ({
    close: () => closes || new Promise(() => {}),
    async invoke(_, signal) {
      const [value, pid] = await (await fetch(url, { signal })).json();
      await onTicket(pid);
      return { type: 'ok', value };
    },
  }),
  workload: { name: 'tickets', done: 'acknowledged', generator: { f: 'ticket' }, checker: { name: 'tickets', start: check } },
  env: 'local', nodes: 1, nemesis: [], timeLimit: 1, rate: 20, minOperations: 1, operationTimeoutMs: 30000, seed: 41,
});`;

interface Command {
  readonly process: TestProcess;
  readonly read: (name: string) => Promise<string>;
  readonly ended: Promise<{ code: number | null; output: string; calls: string }>;
}

async function start(context: TestContext, flags: string, top = '', ofNode: string[] = []): Promise<Command> {
  const cwd = await mkdtemp(join(tmpdir(), 'seaworthy-instance-'));
  await writeFile(join(cwd, 'test.mjs'), testFile(top));
  const args = [...ofNode, CLI, 'run', 'test.mjs', '--store', 'store', ...flags.split(' ').filter(Boolean)];
  const command = new TestProcess(process.execPath, args, { cwd, stdio: 'pipe' });
  context.onTestFinished(async () => {
    command.child.kill('SIGKILL');
    await rm(cwd, { recursive: true, maxRetries: 5 });
  });
  const read = (name: string): Promise<string> => readFile(join(cwd, name), 'utf8');
  const ended = command
    .exited({ timeoutMs: 240_000 })
    .then(async (code) => ({ code, output: command.output, calls: (await read('calls')).trim() }));
  return { process: command, read, ended };
}

async function run(...args: Parameters<typeof start>): Command['ended'] {
  return await (
    await start(...args)
  ).ended;
}

/** The first load of the test file picks a free port, and later loads listen on the same port. */
const FIXED_PORT = `const mock = net.createServer().listen(isFirstLoad ? 0 : Number(fs.readFileSync('port')), '127.0.0.1');
mock.on('listening', () => fs.writeFileSync('port', String(mock.address().port)));`;

describe.concurrent('a test file', () => {
  it("gives the exit code of the run's verdict to its exit hooks", async (context) => {
    const { code, calls } = await run(context, '', "isBroken = true; process.on('exit', note);");
    expect([code, calls]).toEqual([1, 'load verdict exit 1']);
  });

  it("is loaded once for a single run, and inherits the command's standard input and debugger", async (context) => {
    const top = `note(fs.readFileSync(0, 'utf8')); note((await import('node:inspector')).url()?.slice(0, 2));`;
    const command = await start(context, '', top, ['--inspect=127.0.0.1:0']);
    command.process.child.stdin?.end('input');
    const { code, output, calls } = await command.ended;
    expect(code, output).toBe(0);
    expect(output).toContain('Seed 41.');
    expect(calls).toBe('load input ws verdict exit');
  });

  it('is loaded for the next run only after the process of the previous run has exited', async (context) => {
    const { code, output, calls } = await run(context, '--test-count 2', FIXED_PORT);
    expect(code, output).toBe(0);
    expect(calls).toBe('load verdict exit load verdict exit');
  });

  it('is neither loaded nor unloaded while a parallel run is in progress', async (context) => {
    const { code, output, calls } = await run(context, '--test-count 3 --jobs 2');
    expect(code, output).toBe(0);
    expect(calls).toBe('load load verdict verdict exit exit load verdict exit');
  });

  it('is not run again if a run has become invalid while the next was waiting for its turn', async (context) => {
    const { code, output, calls } = await run(
      context,
      '--test-count 2 --jobs 2',
      `${FIXED_PORT} isBroken = true;`,
    );
    expect(code, output).toBe(1);
    expect(output).not.toMatch(/Run 2 of|also an error/);
    expect(calls.match(/verdict/g)).toHaveLength(1);
  });

  it('is run sequentially despite --jobs if it cannot be loaded twice at the same time', async (context) => {
    const { code, output, calls } = await run(context, '--test-count 2 --jobs 2', FIXED_PORT);
    expect(code, output).toBe(0);
    expect(output).toMatch(/fewer runs are performed in parallel.*EADDRINUSE/);
    expect(calls).toBe('load load verdict exit load verdict exit');
  });

  it('that contains a mistake causes an error before any other output', async (context) => {
    const { code, output, calls } = await run(context, '', 'defineTest({});');
    expect([code, calls]).toEqual([254, 'load exit']);
    expect(output).toMatch(/^error: .*test\.mjs/);
  });
});

describe.concurrent.each([
  ['an uncaught error', "setImmediate(() => { throw new Error('oops'); })", /uncaught error: oops/],
  ['an unhandled rejection', "void Promise.reject(new Error('oops'))", /uncaught error: oops/],
  ['process.exit()', 'process.exit(0)', /ended with exit code 0/],
])('%s', (_, code, message) => {
  it('is a crash if the run has found no violation', async (context) => {
    const ended = await run(context, '--time-limit 1h', `onTicket = () => { ${code}; };`);
    expect(ended.code, ended.output).toBe(255);
    expect(ended.output).toContain('crashed: an uncaught error or a call of process.exit()');
  });

  it('does not hide a violation', async (context) => {
    const top = `isBroken = true; if (isFirstLoad) process.stdin.on('data', () => { ${code}; });`;
    const command = await start(context, '--time-limit 1h', top);
    await command.process.until('a violation', ({ stdout }) => stdout.includes('A violation was found'));
    command.process.child.stdin?.write('now');
    const ended = await command.ended;
    expect(ended.code, ended.output).toBe(1);
    expect(ended.output).toMatch(/^INVALID/m);
    for (const text of [ended.output, await command.read('store/latest/results.json')])
      expect(text).toMatch(message);
  });
});

it.concurrent('the command exits with 1 if a run is invalid and shrinking it fails', async (context) => {
  const top = "isBroken = true; if (!isFirstLoad) throw new Error('oops');";
  const { code, output } = await run(context, '--shrink --nemesis pause --time-limit 8', top);
  expect(code, output).toBe(1);
  expect(output).toMatch(/Shrinking failed.*oops/);
});

it.concurrent.for([
  ['a first', 2],
  ['a second', 255],
] as const)(
  "the command ends the test's process and its node after %s Ctrl-C",
  async ([, expected], context) => {
    // A client that does not close keeps the run from ending by itself.
    const top = `onTicket = (pid) => console.log('node', pid, 'serves'); closes = ${expected === 2};`;
    const { process: command, ended } = await start(context, '--time-limit 1h', top);
    await command.until('a ticket', ({ stdout }) => stdout.includes(' serves'));
    command.child.kill('SIGINT');
    // A signal that arrives soon after the first is ignored as a duplicate, so keep sending it.
    if (expected === 255)
      await until(
        'a signal to count',
        () => command.stdout.includes('Exiting') || !command.child.kill('SIGINT'),
      );
    const { code, output, calls } = await ended;
    expect(code, output).toBe(expected);
    expect(calls).toMatch(/exit$/);
    const pid = Number(/node (\d+) serves/.exec(output)?.[1]);
    await until('the node to end', () => !isAlive(pid));
  },
);

it.concurrent(
  "a signal that only the command receives also reaches the test's own listener",
  async (context) => {
    const top = "onTicket = () => console.log('it serves'); process.on('SIGTERM', () => note('cleaned'));";
    const { process: command, ended } = await start(context, '--time-limit 1h', top);
    await command.until('a ticket', ({ stdout }) => stdout.includes('it serves'));
    command.child.kill('SIGTERM');
    expect((await ended).calls).toBe('load cleaned verdict exit');
  },
);

function isAlive(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch {
    return false;
  }
}
