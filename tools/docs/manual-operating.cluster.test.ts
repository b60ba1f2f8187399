import { spawnSync } from 'node:child_process';
import { mkdir, mkdtemp, readdir, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { codeSpans, freePorts, ManualPage, TestProcess, until } from '@seaworthy/test-support';
import { expect, it, type TestContext } from 'vitest';

import { installCommands } from './install-commands.test.support.ts';

const PASSWORD = 'correct horse';
const HAS_ETCDCTL = spawnSync('etcdctl', ['version']).status === 0;
const HAS_ETCD = HAS_ETCDCTL && spawnSync('etcd', ['--version']).status === 0;
const [ACCESS, BACKUPS, MEMBERS, RECOVERY, TLS, FROM_ETCD] = [
  'operating/access.md',
  'operating/backups.md',
  'operating/members.md',
  'operating/backups.md#recovery',
  'operating/access.md#tls',
  'guides/from-etcd.md',
] as const;

/**
 * Finds the first command on a page that begins with `start`. It searches the lines of code blocks first, and then the
 * code spans.
 */
function commandOf(path: string, start: string): string {
  // The blocks within a list are indented.
  const text = ManualPage.read(path).text.replaceAll(/^ +/gm, '');
  const blocks = [...text.matchAll(/^```(?:sh|console)\n([^]*?)^```/gm)];
  const lines = blocks.flatMap(([, block = '']) => block.split('\n'));
  const spans = codeSpans(text.replaceAll(/^```[^]*?^```/gm, ''));
  const commands = [...lines.map((line) => line.replace(/^\$ | +#.*/g, '')), ...spans];
  const found = commands.find((command) => command.startsWith(start));
  if (found === undefined) throw new Error(`${path} has no command that begins with "${start}"`);
  return found;
}

/**
 * A shell for the commands of the manual. The four hosts of the pages are mapped to ports on this machine, and their
 * absolute paths are mapped into one directory.
 */
class Site {
  readonly directory: string;
  readonly #env: NodeJS.ProcessEnv;
  readonly #ports: readonly number[];
  readonly #processes: TestProcess[] = [];

  private constructor(directory: string, ports: readonly number[]) {
    this.directory = directory;
    this.#ports = ports;
    const PATH = `${join(directory, 'bin')}:${process.env['PATH'] ?? ''}`;
    this.#env = { ...process.env, PATH, SEAWORTHY_ENDPOINTS: this.#address(1, 'clients') };
  }

  static async open({ onTestFinished }: TestContext): Promise<Site> {
    const site = new Site(await mkdtemp(join(tmpdir(), 'seaworthy-operating-')), await freePorts(12));
    onTestFinished(() => site.#close());
    await mkdir(join(site.directory, 'backups'));
    await installCommands(join(site.directory, 'bin'));
    return site;
  }

  /** Starts a command, with the password on its standard input. */
  start(command: string): TestProcess {
    const here = command
      .replaceAll(/host-(\d):7500/g, (_, host: string) => this.#address(Number(host), 'peers'))
      .replaceAll(/\bn(\d):7400/g, (_, host: string) => this.#address(Number(host), 'clients'))
      .replaceAll('127.0.0.1:7400', this.#address(1, 'clients'))
      .replaceAll(/ \/(data|backups)\b/g, ' $1');
    const options = { cwd: this.directory, env: this.#env, stdio: 'pipe' } as const;
    const started = new TestProcess('sh', ['-c', `exec env ${here}`], options);
    started.child.stdin?.on('error', () => undefined).end(PASSWORD);
    this.#processes.push(started);
    return started;
  }

  /** Runs a command that must succeed, and returns its output. */
  async run(command: string): Promise<string> {
    const started = this.start(command);
    expect(await started.exited(), `${command}\n${started.output}`).toBe(0);
    return started.output;
  }

  /** Starts a server on a host. The `…` in the command is replaced with the flags that the command leaves out. */
  serve(host: number, command: string): TestProcess {
    const flags = Object.entries({
      '--data-dir': `/data${host === 1 ? '/n1' : `-${host}`}`,
      '--listen-clients': this.#address(host, 'clients'),
      '--listen-peers': this.#address(host, 'peers'),
      '--listen-health': this.#address(host, 'health'),
    }).filter(([flag]) => !command.includes(flag));
    return this.start(command.replace('…', flags.flat().join(' ')));
  }

  /** Waits until the server of a host is ready. */
  async ready(host: number): Promise<void> {
    const isOk = async (): Promise<boolean> =>
      (await fetch(`http://${this.#address(host, 'health')}/readyz`)).ok;
    const details = (): string => this.#processes.map(({ output }) => output.slice(-1000)).join('\n');
    await until(`host ${host} to be ready`, isOk, { retryOnError: true, details });
  }

  /** Requests a key over HTTP, which is much cheaper than starting the command. */
  key(host: number, key: string, init: RequestInit = {}): Promise<Response> {
    return fetch(`http://${this.#address(host, 'clients')}/v1/kv/${key}`, init);
  }

  #address(host: number, use: 'clients' | 'peers' | 'health'): string {
    return `127.0.0.1:${this.#ports[3 * (host - 1) + ['clients', 'peers', 'health'].indexOf(use)] ?? 0}`;
  }

  async #close(): Promise<void> {
    await Promise.all(this.#processes.map((started) => started.stop('SIGKILL')));
    await rm(this.directory, { recursive: true });
  }
}

it.concurrent('the commands in the manual start a cluster and change its members', async (context) => {
  const site = await Site.open(context);
  const run = (start: string): Promise<string> => site.run(commandOf(MEMBERS, start));
  const first = commandOf(MEMBERS, 'seaworthy-server --node-id n1 --cluster');
  // Use a long election timeout, so that a busy machine does not cause a change of leader.
  for (const host of [1, 2, 3])
    site.serve(host, `${first.replace('--node-id n1', `--node-id n${host}`)} --election-timeout-ms 2000`);
  await Promise.all([1, 2, 3].map((host) => site.ready(host)));
  if (HAS_ETCDCTL) {
    await site.run(`${commandOf(FROM_ETCD, 'ETCDCTL_API=3')} --dial-timeout 60s --command-timeout 60s`);
    expect(await site.run(commandOf(FROM_ETCD, 'seaworthy --endpoints'))).toBe('hello\n');
    const count = `${commandOf(FROM_ETCD, 'etcdctl get')} --endpoints n1:7400 --dial-timeout 60s --command-timeout 60s`;
    expect(await site.run(count)).toContain('"Count" : 1');
  }
  expect(await run('seaworthy member move-leader')).toContain('n3');
  await run('seaworthy member add host-4:7500 --unstarted');
  site.serve(4, commandOf(MEMBERS, 'seaworthy-server --node-id n4 --join'));
  await site.ready(4);
  await until('n4 to vote', async () => /^n4\S* +voter/m.test(await run('seaworthy member list')));
  expect(await run('seaworthy member remove')).toContain('removed n2');
});

it.concurrent('the commands in the manual grow a single node', async (context) => {
  const site = await Site.open(context);
  const alone = site.serve(1, 'seaworthy-server --node-id n1 …');
  await site.ready(1);
  await alone.stop();
  const [block = ''] = ManualPage.read(MEMBERS).section('Grow a single node').blocks('sh');
  for (const [at, line] of block.trim().split('\n').entries()) site.serve(at + 1, line.replace(/ +#.*/, ''));
  await site.ready(2);
  expect(await site.run('seaworthy member list')).toMatch(/^n2\S* +voter/m);
});

it.concurrent('the commands in the manual take, verify and restore a backup', async (context) => {
  const site = await Site.open(context);
  const run = (start: string): Promise<string> =>
    site.run(commandOf(BACKUPS, start).replace('FILE', 'monday.backup'));
  const old = site.serve(1, 'seaworthy-server --node-id n1 …');
  await writeFile(join(site.directory, 'key'), 'sixteen characters or more');
  await site.ready(1);
  const put = { method: 'PUT', headers: { 'content-type': 'application/json' }, body: '{"value":"Ada"}' };
  await until('a key to be written', async () => (await site.key(1, 'users%2F1', put)).ok);
  const series = site.start(commandOf(BACKUPS, 'seaworthy backup /backups --every'));
  await series.printed(/encrypted/);
  await series.stop('SIGINT');
  expect(await readdir(join(site.directory, 'backups'))).toHaveLength(1);
  for (const start of ['backup monday', 'backup verify', 'export', 'import']) await run(`seaworthy ${start}`);
  await run('seaworthy-server restore FILE --verify');
  await old.stop();
  await rm(join(site.directory, 'data'), { recursive: true });
  await run('seaworthy-server restore monday.backup');
  site.serve(1, commandOf(BACKUPS, 'seaworthy-server --node-id n1'));
  site.serve(2, commandOf(BACKUPS, 'seaworthy-server --node-id n2'));
  await Promise.all([site.ready(1), site.ready(2)]);
  expect(await (await site.key(2, 'users%2F1?consistency=serializable')).json()).toMatchObject({
    value: 'Ada',
  });
});

it.concurrent('the commands in the manual import a snapshot of etcd', async (context) => {
  if (!HAS_ETCD) context.skip('no etcd here');
  const site = await Site.open(context);
  // etcd runs on the fourth host.
  const urls = { client: 'http://n4:7400', peer: 'http://host-4:7500' };
  const etcd = site.start(
    `etcd --data-dir etcd --listen-client-urls ${urls.client} --advertise-client-urls ${urls.client} ` +
      `--listen-peer-urls ${urls.peer} --initial-advertise-peer-urls ${urls.peer} --initial-cluster default=${urls.peer}`,
  );
  await etcd.printed(/ready to serve client requests/);
  const timeouts = '--dial-timeout 60s --command-timeout 60s';
  await site.run(`etcdctl --endpoints n4:7400 put greeting hello ${timeouts}`);
  const save = commandOf(FROM_ETCD, 'etcdctl --endpoints OLD:2379 snapshot save');
  await site.run(`${save.replace('OLD:2379', 'n4:7400')} ${timeouts}`);
  await etcd.stop();
  await site.run(commandOf(FROM_ETCD, 'seaworthy-server restore snapshot.db --verify'));
  await site.run(commandOf(FROM_ETCD, 'seaworthy-server restore snapshot.db --node-id'));
  site.serve(1, commandOf(FROM_ETCD, 'seaworthy-server --node-id n1 --data-dir'));
  await site.ready(1);
  expect(await (await site.key(1, 'greeting')).json()).toMatchObject({ value: 'hello' });
});

it.concurrent(
  'the commands in the manual turn on access control, and recover lost access',
  async (context) => {
    const site = await Site.open(context);
    const server = site.serve(1, 'seaworthy-server --node-id n1 …');
    await site.ready(1);
    const [block = ''] = ManualPage.read(ACCESS).section('Turn it on').blocks('sh');
    for (const line of block.split('\n')) if (line.startsWith('seaworthy ')) await site.run(line);
    expect((await site.key(1, 'a')).status).toBe(401);
    await server.stop();
    await site.run(commandOf(RECOVERY, 'seaworthy-server inspect').replace('DIR', '/data/n1'));
    await site.run(commandOf(RECOVERY, 'seaworthy-server recover /data/n1'));
    site.serve(1, commandOf(RECOVERY, 'seaworthy-server --node-id n1'));
    await site.ready(1);
    await site.run(commandOf(RECOVERY, 'seaworthy user set'));
    await site.run(commandOf(RECOVERY, 'seaworthy access on'));
    const headers = { authorization: `Basic ${btoa(`admin:${PASSWORD}`)}` };
    expect([(await site.key(1, 'a')).status, (await site.key(1, 'a', { headers })).status]).toEqual([
      401, 404,
    ]);
  },
);

it.concurrent('the commands in the manual set up TLS', async (context) => {
  const site = await Site.open(context);
  await site.run(commandOf(TLS, 'seaworthy-server certs certs'));
  site.serve(1, commandOf(TLS, 'seaworthy-server --node-id n1'));
  await site.ready(1);
  expect(await site.run(commandOf(TLS, 'seaworthy --tls-dir'))).toContain('leader');
});
