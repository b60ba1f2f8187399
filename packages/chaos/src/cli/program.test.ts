import { once } from 'node:events';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { createServer, type AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';

import { runCli } from './program.ts';

let folder: string;

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'seaworthy-cli-'));
});

afterEach(async () => {
  await rm(folder, { recursive: true });
});

async function cli(...args: string[]): Promise<{ code: number; out: string; err: string }> {
  const out: string[] = [];
  const err: string[] = [];
  const code = await runCli(args, {
    output: { isTerminal: false, columns: 80, write: (text) => out.push(text) },
    printError: (text) => err.push(text),
  });
  return { code, out: out.join(''), err: err.join('\n') };
}

async function file(name: string, ...lines: string[]): Promise<string> {
  const path = join(folder, name);
  await writeFile(path, lines.join('\n'));
  return path;
}

const write = (process: number, type: string, value: number) =>
  JSON.stringify({ process, type, f: 'write', value });
const read = (process: number, type: string, value: number | null = null) =>
  JSON.stringify({ process, type, f: 'read', value });

it('a command refuses an unknown variable', async () => {
  vi.stubEnv('SEAWORTHY_BASEIMAGE', 'a');
  onTestFinished(() => void vi.unstubAllEnvs());
  const { code, err } = await cli('check', await file('history'), '--model', 'register');
  expect([code, err]).toEqual([254, expect.stringContaining('did you mean SEAWORTHY_BASE_IMAGE?')]);
});

it.each(['serve', 'live'])(
  '%s says in one line that its port is in use',
  async (command) => {
    const other = createServer().listen(0, '127.0.0.1');
    onTestFinished(() => void other.close());
    await once(other, 'listening');
    const { port } = other.address() as AddressInfo;
    expect(await cli(command, '--port', String(port))).toEqual({
      code: 254,
      out: '',
      err: `error: port ${port} is in use; choose another with --port, or any free one with --port 0`,
    });
  },
  60_000,
);

describe('shrink', () => {
  const plan = { seed: 1, nodes: ['n1'], timeLimitSeconds: 5, faults: [] };

  it.each<[string, object, RegExp]>([
    ['is valid', { results: { verdict: 'valid' } }, /only an invalid run can be shrunk; .* is valid/],
    ['has no results', { results: undefined }, /has no results/],
    ['has no plan', { plan: undefined }, /has no plan to shrink/],
    ['a program has made', { experiment: {} }, /--test: required/],
    ['another command has made', { experiment: { command: 'rm -r store' } }, /--test: required/],
    [
      'has a damaged command',
      { experiment: { command: 'seaworthy-chaos run --fast' } },
      /unknown option '--fast'/,
    ],
    [
      'is of another test',
      { experiment: { name: 'mine', command: 'seaworthy-chaos run --system redis' } },
      /the run belongs to the test mine, but in this directory its command runs the test redis/,
    ],
    [
      'ran a program that is elsewhere',
      { experiment: { command: 'seaworthy-chaos test --workload echo --bin mine.py --nodes n1' } },
      /mine\.py is neither a file.*relative to the directory/,
    ],
    ['was made elsewhere', {}, /cannot read the test .*it's mine\.mjs.*relative to the directory/],
  ])('refuses a run that %s', async (_, changes, message) => {
    const experiment = { command: `seaworthy-chaos run 'it'\\''s mine.mjs' --seed 1` };
    for (const [name, json] of Object.entries({
      results: { verdict: 'invalid' },
      plan,
      experiment,
      ...changes,
    }))
      if (json !== undefined) await file(`${name}.json`, JSON.stringify(json));
    const { code, err } = await cli('shrink', folder);
    expect(err).toMatch(message);
    expect(code).toBe(254);
  });
});

describe('bad arguments', () => {
  it.each<[string[], RegExp]>([
    [['sail'], /unknown command 'sail'/],
    [['run', '--frobnicate'], /unknown option '--frobnicate'/],
    [['run', 'a.json', 'b.json'], /too many arguments/],
    [['run', '--nodes', 'many'], /--nodes: expected a whole number from 1 to 9/],
    [['run', '--nodes', '0'], /--nodes: expected a whole number from 1 to 9/],
    [
      ['run', '--time-limit', 'soon'],
      /--time-limit: expected a duration such as 60, 60s, 2m or PT1M30S, found "soon"/,
    ],
    [['run', '--time-limit', '0'], /--time-limit: expected a duration from 1 s/],
    [['run', '--concurrency', '-1'], /--concurrency: expected a whole number/],
    [['run', '--from', 'older.mjs'], /--from: requires --operators/],
    [['run', '--operators', '--from', 'none.mjs'], /--from: file not found/],
    [['run', '--operators', '--nemesis', 'kill,member-add'], /cannot be combined with membership faults/],
    [['run', '--operators', '--system', 'naive'], /--operators: works with the system seaworthy/],
    [['run', '--api', 'etcd', '--system', 'naive'], /--api etcd: works with the system seaworthy/],
    [['run', '--door', 'etcd', '--system', 'naive'], /--api etcd: works with the system seaworthy/],
    [['run', '--api', 'etcd', '--system', 'naive'], /--api etcd: works with the system seaworthy/],
    [
      ['run', '--workload', 'bank', '--isolation', 'si'],
      /--isolation: expected one of read-uncommitted, .*"?si/,
    ],
    [['run', '--isolation', 'serializable'], /--isolation: requires one of the built-in workloads/],
    [['run', '--system', 'redis', '--isolation', 'causal'], /--isolation: requires one of/],
    [
      ['run', '--system', 'postgres', '--workload', 'register', '--isolation', 'causal'],
      /--isolation: requires one of/,
    ],
    [['run', '--system', 'mariadb', '--workload', 'set'], /--workload: requires --client/],
    [['analyze', 'run', '--isolation', 'si'], /--isolation: expected one of/],
    [['run', '--rate', '0'], /--rate: expected operations per second, above 0/],
    [
      ['run', '--workload', 'stack'],
      /--workload: expected one of kv, register, txn, watch, lease, lock, set, .*found "stack"/,
    ],
    [
      ['run', '--env', 'moon'],
      /--env: expected one of auto, docker, local, namespaces, proxies, sim, found "moon"/,
    ],
    [['run', '--nemesis', 'kill,flood'], /--nemesis: expected a list of partition-halves.*found flood/],
    [['run', '--nemesis', ','], /--nemesis: expected a list of .*found nothing/],
    [['run', '--variant', 'fast'], /--variant: requires a test file/],
    [['run', '--system', 'etcd', '--variant', 'fast'], /has no variant fast; --variant takes serializable/],
    [['run', '--system', 'etcd', '--api', 'own'], /--api: is only for the system seaworthy/],
    [['run', '--compose', 'compose.yml', '--nodes', 'a,b'], /--compose: requires --client and --workload/],
    [['run', '--consistency', 'linearizable'], /--consistency: requires --workload set/],
    [['run', '--ssh-user', 'admin'], /--ssh-user: requires --ssh/],
    [['run', '--shrink-runs', '5'], /--shrink-runs: requires --shrink/],
    [
      ['run', '--plan', 'plan.json', '--seed', '1'],
      /--seed: cannot be combined with --plan, since the plan determines it/,
    ],
    [['run', '/nowhere/test.mjs'], /cannot read the test \/nowhere\/test\.mjs/],
    [['run', '--seed', '1.5'], /--seed: expected a whole number/],
    [['run', '--name', '../escape'], /--name: expected letters, digits/],
    [['run', '--name', 'latest'], /"latest" is reserved/],
    [['hostile', '--time-limit', '5s'], /--time-limit: expected at least 20 s/],
    [['hostile', '--only', 'sessions,rudeness'], /--only: expected some of .*found sessions,rudeness/],
    [['hostile', '--seed', '-1'], /expected a whole number below/],
    [
      ['run', '--server', '/nowhere/server.mjs', '--env', 'local'],
      /--server: file not found: \/nowhere\/server\.mjs/,
    ],
    [['run', '/nowhere/experiment.json'], /cannot read the experiment \/nowhere\/experiment\.json/],
    [['check', 'x.jsonl'], /required option '--model <model>' not specified/],
    [['check', 'x.jsonl', '--model', 'ledger'], /Allowed choices are kv, register, .*queue/],
    [
      ['check', 'x.jsonl', '--model', 'kv', '--format', 'csv'],
      /Allowed choices are jsonl, edn, porcupine-kv/,
    ],
    [
      ['check', '/nowhere/history.jsonl', '--model', 'kv'],
      /cannot read the history \/nowhere\/history\.jsonl/,
    ],
    [['check', '/tmp', '--model', 'kv'], /cannot read the history \/tmp: EISDIR/],
    [
      ['run', '--system', 'redis', '--workload', 'log'],
      /--workload: requires --client, since the client of the example redis/,
    ],
    [['analyze', '/nowhere'], /\/nowhere is not the directory of a run/],
    [['serve', '--port', '99999'], /expected a port from 0 to 65535/],
  ])('%j exits with 254 and a clear message', async (args, message) => {
    const { code, err, out } = await cli(...args);
    expect(code).toBe(254);
    expect(err).toMatch(message);
    expect(out).toBe('');
  });

  it('are all reported at once', async () => {
    const { code, err } = await cli('run', '--nodes', '99', '--rate', 'fast');
    expect(code).toBe(254);
    expect(err).toContain('--nodes');
    expect(err).toContain('--rate');
  });

  it('in an experiment file are reported with the name of the file and of the field', async () => {
    const notJson = await file('a.json', '{"nodes": 5,');
    expect(await cli('run', notJson)).toMatchObject({
      code: 254,
      err: expect.stringContaining(`${notJson}: expected JSON`) as string,
    });
    const wrong = await file('b.json', '{"nodes": "lots of them", "speed": 3}');
    const { code, err } = await cli('run', wrong);
    expect(code).toBe(254);
    expect(err).toContain(`${wrong}: nodes: expected a whole number from 1 to 9`);
    expect(err).toContain(
      'unknown setting "speed" (the nearest known one is "seed"); the known settings are name, env',
    );
  });
});

describe('check', () => {
  it('calls a good history valid, with exit code 0', async () => {
    const path = await file(
      'good.jsonl',
      write(0, 'invoke', 1),
      write(0, 'ok', 1),
      read(1, 'invoke'),
      read(1, 'ok', 1),
    );
    const { code, out } = await cli('check', path, '--model', 'register');
    expect(code).toBe(0);
    expect(out).toMatch(/^VALID \(2 operations, model "register"/);
  });

  it('counts operations and accepts options in the same way as porcupine check', async () => {
    const path = await file(
      'first.jsonl',
      read(0, 'invoke'),
      read(0, 'ok', 0),
      write(0, 'invoke', 1),
      write(0, 'fail', 1),
    );
    const bad = await cli('check', path, '--model', 'register');
    expect(bad.code).toBe(1);
    expect(bad.out).toMatch(/^INVALID \(1 operations, /);
    expect(bad.out).toMatch(
      /\nRegisters are assumed to start empty\. If they start at 0, pass --initial 0\.\n$/,
    );
    const good = await cli('check', path, '--model', 'register', '--initial', '0', '--order', 'lines');
    expect(good.code).toBe(0);
    const text = await cli('check', path, '--model', 'register', '--initial', '"0"');
    expect(text.code).toBe(254);
    expect(text.err).toContain('pass --initial 0');
    expect((await cli('check', path, '--model', 'queue', '--initial', '0')).code).toBe(254);
  });

  it('calls a bad history invalid, with exit code 1, and names the operations', async () => {
    const path = await file(
      'bad.jsonl',
      write(0, 'invoke', 1),
      write(0, 'ok', 1),
      read(1, 'invoke'),
      read(1, 'ok', null),
    );
    const { code, out } = await cli('check', path, '--model', 'register');
    expect(code).toBe(1);
    expect(out).toMatch(/INVALID/);
    expect(out).toMatch(/process 1's read .*returned nothing/);
    expect(out).toMatch(/by index: 0, 2/);
    const json = await cli('check', path, '--model', 'register', '--json');
    expect(json.code).toBe(1);
    expect(JSON.parse(json.out)).toMatchObject({ verdict: 'invalid', anomalies: [{ operations: [0, 2] }] });
  });

  it('checks other models, and draws a picture', async () => {
    const event = (type: string, f: string, value: number | null) =>
      JSON.stringify({ process: 0, type, f, value });
    const path = await file(
      'queue.jsonl',
      event('invoke', 'enqueue', 1),
      event('ok', 'enqueue', null),
      event('invoke', 'dequeue', null),
      event('ok', 'dequeue', null),
    );
    const html = join(folder, 'picture.html');
    const { code, out } = await cli('check', path, '--model', 'queue', '--html', html);
    expect(code).toBe(1);
    expect(out).toMatch(/INVALID \(2 operations, model "queue"/);
    expect(await readFile(html, 'utf8')).toMatch(/^<!doctype html>[^]*<title>Invalid: queue<\/title>/);
    const nowhere = await cli(
      'check',
      path,
      '--model',
      'queue',
      '--html',
      join(folder, 'no', 'picture.html'),
    );
    expect(nowhere).toMatchObject({ code: 254, out: '' });
    expect(nowhere.err).toContain('cannot write the visualization');
  });

  it('detects EDN, unless --format names another format', async () => {
    const path = await file(
      'jepsen.edn',
      '{:process 0, :type :invoke, :f :write, :value 1}',
      '{:process 0, :type :ok, :f :write, :value 1}',
    );
    expect((await cli('check', path, '--model', 'register')).code).toBe(0);
    const { code, err } = await cli('check', path, '--model', 'register', '--format', 'jsonl');
    expect(code).toBe(254);
    expect(err).toContain('jepsen.edn: line 1, column 2: expected an event in JSON');
  });

  it('refuses a history in which one process has two open operations', async () => {
    const path = await file('double.jsonl', write(0, 'invoke', 1), write(0, 'invoke', 2));
    const { code, err } = await cli('check', path, '--model', 'register');
    expect(code).toBe(254);
    expect(err).toMatch(/line 2, column 12: expected process 0 to complete one operation at a time/);
  });
});

describe('help', () => {
  it('is printed with exit code 0, and lists the exit codes', async () => {
    const { code, out } = await cli('--help');
    expect(code).toBe(0);
    expect(out).toMatch(/0 valid, 1 invalid, 2 unknown/);
    expect((await cli('--version')).out).toMatch(/^\d+\.\d+\.\d+/);
    expect(await readFile(new URL('../../package.json', import.meta.url), 'utf8')).toContain(
      (await cli('--version')).out.trim(),
    );
  });
});

it('check escapes a value from the history that a CI service would interpret as a command', async () => {
  const value = '##[error]';
  const events = ['invoke', 'ok'].map((type) => JSON.stringify({ process: 0, type, f: 'read', value }));
  const { out } = await cli('check', await file('history.jsonl', ...events), '--model', 'register');
  expect(out).toContain('\\u0023#[error]');
});
