import { once } from 'node:events';
import { chmod, mkdir, mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { NATIVE_PATH, NATIVE_PROTOCOL } from '@seaworthy/client/wire';
import { freeBasePort, until } from '@seaworthy/test-support';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { WebSocket } from 'ws';

import { writeServerBundle } from './testing/server-bundle.ts';
import { fetchWhenAvailable } from './testing/fetch-when-available.ts';
import { ServerProcess } from './testing/server-process.ts';
import { VERSION } from './version.ts';

const UNPRIVILEGED_UID = 65_534;
let home: string;
let bundle: string;
let directory: string;
const programs = new Set<ServerProcess>();

beforeAll(async () => {
  home = await mkdtemp(join(tmpdir(), 'seaworthy-bundle-'));
  bundle = join(home, 'seaworthy-server.mjs');
  await writeServerBundle(bundle);
});

afterAll(async () => {
  await rm(home, { recursive: true });
});

beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'seaworthy-cli-'));
});

afterEach(async () => {
  await Promise.all([...programs].map((program) => program.stop('SIGKILL')));
  programs.clear();
  await rm(directory, { recursive: true, force: true });
});

function start(args: readonly string[], env: Record<string, string> = {}): ServerProcess {
  const program = new ServerProcess(bundle, args, env);
  programs.add(program);
  return program;
}

/** The flags for a node that listens on free ports of this machine. */
function nodeFlags(data: string): string[] {
  const listen = ['--listen-clients', '127.0.0.1:0', '--listen-peers', '127.0.0.1:0'];
  return ['--node-id', 'n1', '--data-dir', data, '--election-timeout-ms', '200', ...listen];
}

function node(more: readonly string[] = [], data = join(directory, 'n1')): ServerProcess {
  return start([...nodeFlags(data), ...more]);
}

async function clientUrl(program: ServerProcess): Promise<string> {
  return String((await program.logged('serving'))['clients']);
}

async function put(url: string, key: string, value: string): Promise<number> {
  const response = await fetchWhenAvailable(`${url}/v1/kv/${key}`, {
    method: 'PUT',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ value }),
  });
  return response.status;
}

async function post(url: string, body: object): Promise<void> {
  const headers = { 'content-type': 'application/json' };
  const response = await fetchWhenAvailable(url, { method: 'POST', headers, body: JSON.stringify(body) });
  expect(response.status, await response.text()).toBe(200);
}

async function get(url: string, key: string): Promise<unknown> {
  const response = await fetchWhenAvailable(`${url}/v1/kv/${key}`);
  return ((await response.json()) as { value?: unknown }).value;
}

describe('the command line', () => {
  it('prints its version, its help and its configuration', async () => {
    const version = start(['--version']);
    expect(await version.exited()).toBe(0);
    expect(version.stdout).toBe(`${VERSION}\n`);
    for (const args of [['run', '--help'], ['-h'], ['help', 'run']]) {
      const help = start(args);
      expect(await help.exited()).toBe(0);
      expect(help.stdout).toContain('--election-timeout-ms <ms>');
    }
    const print = start(['--print-config', '--node-id', 'x'], { SEAWORTHY_HEARTBEAT_MS: '50' });
    expect(await print.exited()).toBe(0);
    expect(JSON.parse(print.stdout)).toMatchObject({
      'node-id': { value: 'x', from: 'flag --node-id' },
      'heartbeat-ms': { value: '50', from: 'environment variable SEAWORTHY_HEARTBEAT_MS' },
    });
    const usage = start(['help']);
    expect(await usage.exited()).toBe(0);
    expect(usage.stdout).toContain('seaworthy-server up');
  });

  it('exits with 64 on an invalid configuration, and names every mistake', async () => {
    const wrong = start(['--nod-id', 'x', '--node-id', 'b', '--cluster', 'a=127.0.0.1:1'], {
      SEAWORTHY_KEEP: '1',
    });
    expect(await wrong.exited()).toBe(64);
    expect(wrong.stderr).toMatch(/--nod-id: unknown flag/);
    expect(wrong.stderr).toMatch(/SEAWORTHY_KEEP: unknown option/);
    expect(wrong.stderr).toMatch(/cluster: this node, b, is missing in the list of members: a/);
    const inspect = start(['inspect', 'data'], { SEAWORTHY_KEEP: '1' });
    expect(await inspect.exited()).toBe(64);
    expect(inspect.stderr).toMatch(/SEAWORTHY_KEEP: unknown option/);
    const unknown = start(['launch']);
    expect(await unknown.exited()).toBe(64);
    expect(unknown.stderr).toMatch(/there is no command "launch"/);
    const up = start(['up', '--nodes', '0', '--what']);
    expect(await up.exited()).toBe(64);
    expect(up.stderr).toMatch(/nodes: expected a whole number from 1/);
    expect(up.stderr).toMatch(/--what: unknown flag/);
  });

  it('exits with 73 if the data directory cannot be created', async () => {
    const file = join(directory, 'file');
    await writeFile(file, '');
    const program = node([], file);
    expect(await program.exited()).toBe(73);
    const last = program.records.at(-1);
    expect(last).toMatchObject({ level: 'fatal', msg: 'the server could not start' });
    expect(JSON.stringify(last)).not.toContain('stack');
  });

  it('exits with 73 if the data directory is not writable', async () => {
    await chmod(home, 0o755);
    await chmod(directory, 0o555);
    // The superuser may write anywhere.
    const uid = process.getuid?.() === 0 ? UNPRIVILEGED_UID : undefined;
    const program = new ServerProcess(bundle, nodeFlags(join(directory, 'n1')), {}, uid);
    programs.add(program);
    expect(await program.exited()).toBe(73);
    expect(JSON.stringify(program.records.at(-1))).toMatch(/EACCES/);
    await chmod(directory, 0o755);
  });

  it('exits with 73 if another process holds the data directory, and that process keeps running', async () => {
    const first = node();
    const url = await clientUrl(first);
    const second = node();
    expect(await second.exited()).toBe(73);
    expect(JSON.stringify(second.records.at(-1))).toMatch(/locked/);
    expect(await put(url, 'a', '1')).toBe(200);
  });

  it('exits with 65 if the data is corrupt or belongs to another cluster or program', async () => {
    const first = node();
    await put(await clientUrl(first), 'a', '1');
    await first.stop();
    expect(await node(['--cluster-id', 'other']).exited()).toBe(65);

    const foreign = join(directory, 'foreign');
    await mkdir(foreign);
    await writeFile(join(foreign, 'precious.txt'), 'mine');
    expect(await node([], foreign).exited()).toBe(65);
    expect(await readFile(join(foreign, 'precious.txt'), 'utf8')).toBe('mine');
  });

  it('exits with 65 on a corrupted snapshot, and names the snapshot', async () => {
    const flags = ['--snapshot-every-entries', '10', '--keep-entries', '0'];
    const first = node(flags);
    const url = await clientUrl(first);
    for (let count = 0; count < 12; count++) await put(url, `k${count}`, 'x'.repeat(100));
    await first.until('a snapshot', ({ records }) =>
      records.find(({ event }) => (event as { type?: string })?.type === 'snapshot-taken'),
    );
    await first.stop();
    const snapshots = join(directory, 'n1', 'snapshots');
    const files = (await readdir(snapshots)).filter((name) => name.includes('snap') || /\d/.test(name));
    expect(files.length).toBeGreaterThan(0);
    for (const file of files) {
      const path = join(snapshots, file);
      const bytes = await readFile(path);
      bytes[bytes.length >> 1] = (bytes[bytes.length >> 1] ?? 0) ^ 0xff;
      await writeFile(path, bytes);
    }
    const again = node(flags);
    expect(await again.exited()).toBe(65);
    expect(JSON.stringify(again.records.at(-1))).toMatch(/snapshot/);
  });

  it('reports on a data directory as text or as JSON', async () => {
    const data = join(directory, 'n1');
    const first = node();
    await put(await clientUrl(first), 'a', '1');
    await first.stop();
    const people = start(['inspect', data]);
    expect(await people.exited()).toBe(0);
    expect(people.stdout).toContain(`${data}: node n1 of cluster seaworthy\nlog:\n`);
    expect(people.stdout).toMatch(/problems:\n {2}none\n$/);
    const programs = start(['inspect', data, '--json']);
    expect(await programs.exited()).toBe(0);
    expect(JSON.parse(programs.stdout)).toMatchObject({ identity: { nodeId: 'n1' }, problems: [] });

    const segment = join(data, 'wal', '0000000000000001.wal');
    const bytes = await readFile(segment);
    bytes.writeUInt8(bytes.readUInt8(540) ^ 1, 540);
    await writeFile(segment, bytes);
    const harmed = start(['inspect', '--json', data]);
    expect(await harmed.exited()).toBe(65);
    expect(JSON.parse(harmed.stdout)).toMatchObject({ log: null, problems: [{ code: 'corrupt_log' }] });

    expect(await start(['inspect', join(directory, 'nothing')]).exited()).toBe(73);
    expect(await start(['inspect']).exited()).toBe(64);
    expect(await start(['inspect', data, '--yaml']).exited()).toBe(64);
  });

  it('exits with 69 if an address is in use', async () => {
    const first = node();
    const { host } = new URL(await clientUrl(first));
    const peers = String((await first.logged('serving'))['peers']);
    expect(await node(['--listen-clients', host], join(directory, 'n2')).exited()).toBe(69);
    expect(await node(['--listen-peers', peers], join(directory, 'n3')).exited()).toBe(69);
  });
});

describe('the daemon', () => {
  it('logs what happens to its node, one JSON object per line', async () => {
    const program = node();
    await put(await clientUrl(program), 'a', '1');
    expect(await program.stop()).toBe(0);
    const events = program.records.filter(({ msg }) => msg === 'raft');
    for (const line of events)
      expect(line).toMatchObject({
        level: 'info',
        node: 'n1',
        time: expect.any(Number) as number,
        mono: expect.any(Number) as number,
      });
    const types = events.map(({ event }) => (event as { type: string }).type);
    expect(types[0]).toBe('started');
    expect(types).toContain('voted');
    expect(types.at(-1)).toBe('stopped');
    expect(events.map(({ event }) => (event as { role?: string }).role)).toContain('leader');
  });

  it.each(['SIGTERM', 'SIGINT'] as const)('stops gracefully on %s, and exits with 0', async (signal) => {
    const program = node();
    await put(await clientUrl(program), 'a', signal);
    expect(await program.stop(signal)).toBe(0);
    const again = node();
    expect(await get(await clientUrl(again), 'a')).toBe(signal);
  });

  it('loses no acknowledged write when it is killed', async () => {
    const program = node();
    const url = await clientUrl(program);
    for (let count = 0; count < 50; count++) expect(await put(url, `k${count}`, String(count))).toBe(200);
    expect(await program.stop('SIGKILL')).toBe(null);
    const again = await clientUrl(node());
    for (let count = 0; count < 50; count++) expect(await get(again, `k${count}`)).toBe(String(count));
  });

  it('writes its log as readable text when asked to', async () => {
    const program = node(['--log-format', 'pretty']);
    await program.printed(/"role":"leader"/);
    expect(program.stdout).toMatch(/^\d\d:\d\d:\d\d\.\d{3} INFO {2}n1 starting version=/);
  });

  it('stays up and keeps its data, whatever garbage is sent to its ports', async () => {
    const program = node();
    const url = await clientUrl(program);
    await put(url, 'a', '1');
    const peers = String((await program.logged('serving'))['peers']);
    for (const target of [new URL(url).host, peers]) {
      for (const garbage of [
        '\x00\x01\x02\xff'.repeat(1000),
        'GET / HTTP/1.1\r\n\r\n',
        `GET /${'x'.repeat(100_000)}`,
      ]) {
        const socket = connect(Number(target.split(':')[1]), '127.0.0.1');
        socket.on('error', () => undefined);
        socket.resume();
        socket.end(garbage, 'latin1');
        await new Promise((resolve) => socket.once('close', resolve));
      }
    }
    const oversized = new WebSocket(url.replace('http', 'ws') + NATIVE_PATH, NATIVE_PROTOCOL);
    oversized.on('error', () => undefined);
    await once(oversized, 'open');
    oversized.send(new Uint8Array(5_000_000));
    const [code] = (await once(oversized, 'close')) as [number];
    expect(code).toBe(1009);
    expect(await get(url, 'a')).toBe('1');
    expect(await put(url, 'a', '2')).toBe(200);
    expect(await program.stop()).toBe(0);
  });

  it('sends both whole and streamed bodies correctly with its lightweight Response class', async () => {
    const url = await clientUrl(node());
    for (const value of ['é', 'v'.repeat(200_000)]) {
      await put(url, 'key', value);
      expect(await get(url, 'key')).toBe(value);
      const raw = await fetch(`${url}/v1/kv/key`, { headers: { accept: 'application/octet-stream' } });
      expect(raw.headers.get('content-length')).toBe(String(Buffer.byteLength(value)));
      expect(await raw.text()).toBe(value);
    }
    const refused = await fetch(`${url}/v1/kv/key`, { method: 'DELETE', body: '{"version":1}' });
    expect(await refused.json()).toMatchObject({ code: 'invalid_request' });
    const deleted = await fetch(`${url}/v1/kv/key`, { method: 'DELETE', body: '{}' });
    expect(await deleted.json()).toMatchObject({ succeeded: true });
  });

  it('answers health checks', async () => {
    const program = node();
    const url = await clientUrl(program);
    await put(url, 'a', '1');
    // The node checks ten times a second whether it has caught up.
    await get(url, 'a');
    await until('the server to be ready', async () => (await fetch(`${url}/readyz`)).ok);
    const ready = (await (await fetch(`${url}/readyz?verbose`)).json()) as {
      checks: { name: string; ok: boolean }[];
    };
    expect(ready.checks.map(({ name, ok }) => [name, ok])).toEqual([
      ['recovered', true],
      ['leader', true],
      ['caught-up', true],
      ['reads', true],
      ['disk', true],
      ['feature-level', true],
      ['space', true],
      ['not-stopping', true],
      ['node', true],
    ]);
    expect((await fetch(`${url}/livez`)).status).toBe(200);
  });
});

describe('up', () => {
  const upFlags = async (): Promise<string[]> => ['--base-port', String(await freeBasePort(4, 100))];

  it('starts a cluster of processes, shows the leader, and stops all the processes', async () => {
    const program = start([
      'up',
      '--nodes',
      '3',
      '--data-dir',
      join(directory, 'data'),
      '--max-value-bytes=100',
      ...(await upFlags()),
    ]);
    const url = await program.until('the URL of n1', ({ stdout }) => /n1 runs: (\S+),/.exec(stdout)?.[1]);
    await program.printed(/n\d leader term=\d+ last=\d+ commit=\d+ applied=\d+/);
    expect(await put(url, 'a', '1')).toBe(200);
    expect(await put(url, 'a', 'x'.repeat(101))).toBe(413);
    const pids = [...program.stdout.matchAll(/process (\d+)/g)].map(([, pid]) => Number(pid));
    expect(pids).toHaveLength(3);
    expect(await program.stop('SIGINT')).toBe(0);
    expect(program.stdout).toMatch(/stopping\nstopped\n$/);
    for (const pid of pids) expect(() => process.kill(pid, 0)).toThrow(/ESRCH/);
    const smaller = start(['up', '--nodes', '2', '--data-dir', join(directory, 'data')]);
    expect(await smaller.exited()).toBe(64);
    expect(smaller.stderr).toMatch(/expected 3 or more, got 2.* has n1, n2, n3/);
    // The cluster also keeps the ports of its first run.
    const larger = start(['up', '--nodes', '4', '--data-dir', join(directory, 'data')]);
    await larger.printed(/n4 follower/);
    expect(larger.stdout).toMatch(/(?:n[123] runs: .*){3}In a browser: .*n4 is joining/s);
    expect(await get(url, 'a')).toBe('1');
    // Access control needs the secret that `up` gives its nodes.
    await post(`${url}/v1/users`, { name: 'admin', roles: ['root'], password: 'a long password' });
    await post(`${url}/v1/access`, { enabled: true });
    expect(await put(url, 'a', '2')).toBe(401);
    expect(await larger.stop('SIGINT')).toBe(0);
  });

  it('says why a node did not start', async () => {
    const first = node();
    const { port } = new URL(await clientUrl(first));
    const program = start(['up', '--nodes', '2', '--ephemeral', '--base-port', port]);
    expect(await program.exited()).toBe(69);
    // On a busy machine the port of n2 may be taken as well.
    expect(program.stderr).toMatch(/n[12] exited with code 69.*EADDRINUSE/);
  });

  it('leaves no node behind when it is killed', async () => {
    const program = start([
      'up',
      '--nodes',
      '1',
      '--data-dir',
      join(directory, 'data'),
      ...(await upFlags()),
    ]);
    const pid = Number(
      await program.until('a process id', ({ stdout }) => /process (\d+)/.exec(stdout)?.[1]),
    );
    await program.stop('SIGKILL');
    await until(`the node's process ${pid} to end`, () => {
      try {
        return !process.kill(pid, 0);
      } catch {
        return true;
      }
    });
  });
});
