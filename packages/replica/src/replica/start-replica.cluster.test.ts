import { execFileSync, spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { openStorage } from '@seaworthy/storage-fs';
import { freePorts, programArgs, TestProcess, until } from '@seaworthy/test-support';
import { describe, expect, it, type TestContext } from 'vitest';

import { ListMachine } from './list-machine.test.support.ts';
import { startReplica } from './start-replica.ts';
import type { Replica, ReplicaEvent, ReplicaOptions } from './types.ts';

type Options = Partial<ReplicaOptions<ListMachine>>;
type ListReplica = Replica<ListMachine>;

const PATIENT = { timeoutMs: 120_000 };
const PROGRAM = programArgs(new URL('program.test.support.ts', import.meta.url));
const hasOpenssl = spawnSync('openssl', ['version']).status === 0;

/**
 * Provides addresses and directories for the members a to d. Every member that is started is stopped when the test
 * ends.
 */
async function setUp({ onTestFinished }: TestContext, names = 'abc') {
  const root = mkdtempSync(join(tmpdir(), 'seaworthy-replica-'));
  const ports = await freePorts(4);
  const listOf = (ids: string) =>
    Object.fromEntries([...ids].map((id) => [id, `127.0.0.1:${ports['abcd'.indexOf(id)]}`]));
  const directoryOf = (id: string): string => join(root, id);
  const optionsOf = (id: string) => ({
    id,
    cluster: listOf(names),
    dataDirectory: directoryOf(id),
    segmentBytes: 65_536,
  });
  const events: ReplicaEvent[] = [];
  const running: { stop(): Promise<unknown> }[] = [];
  onTestFinished(async () => {
    await Promise.all(running.map((each) => each.stop()));
    rmSync(root, { recursive: true, force: true });
  });
  const start = async (id: string, more: Options = {}): Promise<ListReplica> => {
    const onEvent = (event: ReplicaEvent): void => void events.push(event);
    const replica = await startReplica({
      ...optionsOf(id),
      stateMachine: new ListMachine(),
      onEvent,
      ...more,
    });
    running.push(replica);
    return replica;
  };
  const spawn = (id: string): TestProcess => {
    const child = new TestProcess(process.execPath, [...PROGRAM, JSON.stringify(optionsOf(id))]);
    running.push(child);
    return child;
  };
  const wipe = (id: string): void => rmSync(directoryOf(id), { recursive: true });
  return { root, start, spawn, wipe, listOf, directoryOf, events };
}

const itemsOf = (replica: ListReplica): Promise<number[]> => replica.read(({ items }) => [...items], PATIENT);

/** Waits until the members are these voters, and returns their ids. */
async function untilVoters(replica: ListReplica, names: string): Promise<string[]> {
  const members = await until(`the voters ${names}`, () => replica.members(PATIENT), {
    accept: (list) =>
      list.every(({ role }) => role === 'voter') &&
      list
        .map(({ name }) => name)
        .sort()
        .join('') === names,
  });
  return members.map(({ id }) => id).sort();
}

function filesOf(directory: string): Record<string, string> {
  const paths = readdirSync(directory, { recursive: true, encoding: 'utf8' }).map((name) =>
    join(directory, name),
  );
  return Object.fromEntries(
    paths.filter((path) => statSync(path).isFile()).map((path) => [path, readFileSync(path, 'base64')]),
  );
}

describe.concurrent('startReplica', () => {
  it('returns a replica that supports snapshots on request, metrics and leader work', async (context) => {
    const { start } = await setUp(context, 'a');
    const stateMachine = new ListMachine();
    const a = await start('a', { stateMachine });
    const signals: AbortSignal[] = [];
    const working = a.whileLeader(async ({ signal, propose }) => {
      await propose(7);
      signals.push(signal);
    });
    await until('the work to run', () => signals.length > 0);
    const applied = a.status()?.applied;
    await a.takeSnapshot();
    expect(a.status()?.snapshot).toBeGreaterThanOrEqual(applied as number);
    expect(a.metrics()).toContain(`\nseaworthy_raft_snapshot_index ${a.status()?.snapshot}\n`);
    expect(a.metrics()).toContain('\nseaworthy_raft_leader_changes_total 1\n');
    expect(a.metrics()).toMatch(/^seaworthy_log_writes_total [1-9]/m);
    await a.propose(8, PATIENT);
    stateMachine.snapshot = () => expect.fail('no room');
    const failure = { code: 'snapshot_failed', message: expect.stringContaining('no room') as unknown };
    await expect(a.takeSnapshot()).rejects.toMatchObject(failure);
    await a.stop();
    await working;
    expect(signals.map(({ aborted }) => aborted)).toEqual([true]);
    await expect(a.takeSnapshot()).rejects.toMatchObject({ code: 'stopped' });
  });

  it('runs each command once even if the leader is killed', async (context) => {
    const { start, spawn } = await setUp(context);
    const [b, c] = [spawn('b'), spawn('c')];
    const a = await start('a');
    await until('b to lead', () => a.transferLeadership('b', PATIENT).then(() => true), {
      retryOnError: true,
    });
    const written: number[] = [];
    let last = Infinity;
    const writers = [0, 1, 2, 3].map(async () => {
      while (written.length < last) await a.propose(written.push(written.length) - 1, PATIENT);
    });
    await until('some writes', () => a.stateMachine.items.length > 20);
    await b.stop('SIGKILL');
    last = written.length + 50;
    await Promise.all(writers);
    expect(await c.stop()).toBe(0);
    expect(await itemsOf(await start('b'))).toEqual(written);
  });

  it('stops a member whose release the other members refuse as too old', async (context) => {
    const { start, wipe } = await setUp(context);
    const newer = (): Options => ({ stateMachine: Object.assign(new ListMachine(), { level: 2 }) });
    const [a, b, c] = [await start('a', newer()), await start('b', newer()), await start('c', newer())];
    await until('level 2', () => a.level === 2 && b.level === 2);
    await c.stop();
    await expect(start('c').then(({ closed }) => closed)).rejects.toMatchObject({ code: 'release_too_old' });
    wipe('c');
    await expect(start('c').then(({ closed }) => closed)).rejects.toMatchObject({ code: 'release_too_old' });
  });

  it('loses no acknowledged write when a member returns with an empty disk', async (context) => {
    const { start, wipe } = await setUp(context);
    const [a, b, c] = [await start('a'), await start('b'), await start('c')];
    await c.propose(1, PATIENT);
    await c.stop();
    await a.propose(2, PATIENT);
    await Promise.all([a.stop(), b.stop()]);
    wipe('b');
    // These two members would form a majority, and neither has the second write.
    const [emptied, late] = [await start('b'), await start('c')];
    await expect(late.read(() => null, { timeoutMs: 2_000 })).rejects.toMatchObject({ code: 'timeout' });
    expect(emptied.status()).toBeNull();
    await start('a');
    expect(await itemsOf(emptied)).toEqual([1, 2]);
    await until('the new member to replace the old', () => untilVoters(late, 'abc'), {
      accept: (ids) => !ids.includes('b'),
    });
  });

  it('lets a member join a running cluster, and refuses that member after its removal', async (context) => {
    const { start, listOf } = await setUp(context, 'ab');
    const [a, b] = [await start('a'), await start('b')];
    await a.propose(1, PATIENT);
    await b.stop();
    await start('b', { cluster: listOf('abd') });
    const d = await start('d', { cluster: listOf('ad') });
    expect(await itemsOf(d)).toEqual([1]);
    await untilVoters(a, 'abd');
    await expect(a.removeMember('c', PATIENT)).rejects.toMatchObject({ name: 'MembershipError' });
    await until('the removal', () =>
      a.removeMember('d', PATIENT).then(
        () => true,
        ({ code }: { code: string }) => code === 'member_not_found',
      ),
    );
    await d.closed;
    await expect(d.propose(2)).rejects.toMatchObject({ code: 'stopped' });
    await expect(start('d', { cluster: listOf('ad') })).rejects.toThrow(
      /was removed.* empty `dataDirectory`/,
    );
  });

  it('grows a cluster from one member, but does not merge members that each ran alone', async (context) => {
    const { start, listOf } = await setUp(context, 'ab');
    const [a, b] = await Promise.all(['a', 'b'].map((id) => start(id, { cluster: listOf(id) })));
    await a?.propose(1, PATIENT);
    await a?.stop();
    await expect(start('a')).rejects.toMatchObject({ code: 'contradiction' });
    await b?.stop();
    await expect(start('a')).rejects.toThrow(/only member is a, but `cluster` also lists b/);
    const c = await start('c', { cluster: listOf('ac') });
    await until('a to see c', () => start('a', { cluster: listOf('ac') }), { retryOnError: true });
    expect(await itemsOf(c)).toEqual([1]);
  });

  it('refuses an old copy of its directory', async (context) => {
    const { start, directoryOf, wipe } = await setUp(context, 'ab');
    const [a, first] = [await start('a'), await start('b')];
    await a.propose(1, PATIENT);
    await first.stop();
    cpSync(directoryOf('b'), directoryOf('copy'), { recursive: true });
    const second = await start('b');
    await second.propose(2, PATIENT);
    await second.stop();
    wipe('b');
    // If the other member is slow to answer, the refusal comes after the start.
    const started = start('b', { dataDirectory: directoryOf('copy') });
    await expect(started.then(({ closed }) => closed)).rejects.toMatchObject({ code: 'outdated' });
  });

  it('refuses a directory that is in use or belongs to someone else', async (context) => {
    const { start, directoryOf } = await setUp(context);
    const a = await start('a');
    await expect(start('a')).rejects.toMatchObject({ code: 'locked' });
    await expect(start('a', { dataDirectory: directoryOf('b') })).rejects.toMatchObject({
      code: 'listen_failed',
    });
    await a.stop();
    await expect(start('b', { dataDirectory: directoryOf('a') })).rejects.toMatchObject({
      code: 'wrong_node',
    });
    await expect(start('a', { clusterId: 'other' })).rejects.toMatchObject({ code: 'wrong_cluster' });
    const directory = directoryOf('c');
    await (await openStorage({ directory, clusterId: 'default', nodeId: 'c', segmentBytes: 4096 })).close();
    const before = filesOf(directory);
    await expect(start('c')).rejects.toThrow(/key-value server or to a program that uses startNode/);
    expect(filesOf(directory)).toEqual(before);
  });

  it('refuses a log whose member record is gone', async (context) => {
    const { start, directoryOf } = await setUp(context);
    const alone = { cluster: 'a=127.0.0.1:0' };
    const a = await start('a', alone);
    await a.propose(1, PATIENT);
    await a.stop();
    rmSync(join(directoryOf('a'), 'note'));
    await expect(start('a', alone)).rejects.toMatchObject({ code: 'contradiction' });
  });

  it('reports a failure, and releases its directory', async (context) => {
    const { start, events } = await setUp(context);
    const stateMachine = Object.assign(new ListMachine(), { apply: () => expect.unreachable() });
    const a = await start('a', { cluster: 'a=127.0.0.1:0', stateMachine });
    await expect(a.propose(1, PATIENT)).rejects.toThrow();
    await expect(a.closed).rejects.toMatchObject({ code: 'apply_failed' });
    expect(events.filter(({ type }) => type === 'failed')).toHaveLength(1);
    expect(await itemsOf(await start('a', { cluster: 'a=127.0.0.1:0' }))).toEqual([1]);
  });

  it('refuses a state machine that another replica is using or has changed', async (context) => {
    const { start, directoryOf } = await setUp(context);
    const options = { cluster: 'a=127.0.0.1:0', stateMachine: new ListMachine() };
    const refusal = { code: 'invalid_state_machine' };
    const other = await start('a', { cluster: options.cluster });
    await expect(start('a', options)).rejects.toMatchObject({ code: 'locked' });
    await other.stop();
    const a = await start('a', options);
    await expect(start('a', { ...options, dataDirectory: directoryOf('b') })).rejects.toMatchObject(refusal);
    await a.propose(1, PATIENT);
    await a.stop();
    await expect(start('a', options)).rejects.toMatchObject(refusal);
  });

  it('validates the options of members(), removeMember() and transferLeadership()', async (context) => {
    const a = await (await setUp(context)).start('a', { cluster: 'a=127.0.0.1:0' });
    await a.ready(PATIENT);
    const wrong = { timeout: 1 } as never;
    await expect(a.members(wrong)).rejects.toThrow('members() has no option');
    await expect(a.removeMember('b', wrong)).rejects.toThrow('removeMember() has no option');
    await expect(a.transferLeadership('b', wrong)).rejects.toThrow('transferLeadership() has no option');
  });

  it('names the member whose state differs', async (context) => {
    const { start, events } = await setUp(context);
    const stateMachine = Object.assign(new ListMachine(), { items: [7] });
    const [a] = [await start('a'), await start('b'), await start('c', { stateMachine })];
    await a.propose(1, PATIENT);
    await until('c to be named', () =>
      events.some((event) => event.type === 'diverged' && event.members.join() === 'c'),
    );
  });

  it('reports that another member has a different secret', async (context) => {
    const { start } = await setUp(context, 'ab');
    const secret = 'the secret of the cluster';
    const [a, stranger] = [
      await start('a', { secret }),
      await start('b', { secret: 'quite another secret' }),
    ];
    await until('the cause', () =>
      a.ready({ timeoutMs: 200 }).catch(({ message }: Error) => /waits for.*secret/.test(message)),
    );
    await stranger.stop();
    await start('b', { secret });
    expect(await a.propose(1, PATIENT)).toBe(1);
  });

  it.skipIf(!hasOpenssl)('connects members by TLS, from files or from PEM', async (context) => {
    const { root, start } = await setUp(context, 'ab');
    const directory = join(root, 'tls');
    mkdirSync(directory);
    const request =
      'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout tls.key -out tls.crt -subj /CN=member ' +
      '-addext subjectAltName=IP:127.0.0.1 -addext extendedKeyUsage=serverAuth,clientAuth';
    execFileSync('openssl', request.split(' '), { cwd: directory, stdio: 'ignore' });
    await expect(start('a', { tls: { directory } })).rejects.toThrow(/authority \(ca.crt\) is missing/);
    cpSync(join(directory, 'tls.crt'), join(directory, 'ca.crt'));
    const [a, plain] = [await start('a', { tls: { directory } }), await start('b')];
    await expect(a.ready({ timeoutMs: 1_000 })).rejects.toMatchObject({ code: 'timeout' });
    await plain.stop();
    const cert = readFileSync(join(directory, 'tls.crt'));
    const b = await start('b', {
      tls: { cert, ca: cert, key: readFileSync(join(directory, 'tls.key'), 'utf8') },
    });
    expect(await b.propose(1, PATIENT)).toBe(1);
  });
});

it('elects a sole voter without waiting for its election timeout', async (context) => {
  const { start } = await setUp(context, 'a');
  const options = { cluster: { a: '127.0.0.1:0' }, electionTimeoutMs: 600_000 };
  for (let starts = 0; starts < 2; starts++) {
    const replica = await start('a', options);
    expect(await itemsOf(replica)).toEqual([]);
    await replica.stop();
  }
});
