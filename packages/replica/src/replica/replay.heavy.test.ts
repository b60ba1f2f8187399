import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';

import { systemClock, type Clock } from '@seaworthy/core';
import { VirtualClock } from '@seaworthy/core/testing';
import { inspectStorage } from '@seaworthy/storage-fs/internal';
import { freePort, until } from '@seaworthy/test-support';
import { describe, expect, it, onTestFinished, vi } from 'vitest';

import type { AnyStateMachine, ApplyContext } from '../machine/types.ts';
import { decodeRecord, encodeRecord, type MemberRecord } from '../membership/member-record.ts';
import { openDirectory } from '../node/open-directory.ts';
import { checkOptions } from './check-options.ts';
import { recoverReplica } from './new-cluster.ts';
import { memberOptionsBeforeStart } from './settings.ts';
import { startReplica } from './start-replica.ts';
import type { Replica, ReplicaEvent, ReplicaOptions } from './types.ts';

const LONG = { timeoutMs: 60_000 };
/** With this election timeout, only a call can start the replay during a test. */
const PATIENT = { electionTimeoutMs: 600_000 };
const BOTH = [{}, { replay: 'before' }] as const;

const quiet = (): void => undefined;

/** Adds up amounts, each multiplied by `rate`, and returns the total. */
const account = (rate: (context: ApplyContext) => number = () => 2) => ({
  total: 0,
  apply(amount: number, context: ApplyContext): number {
    return (this.total += amount * rate(context));
  },
  snapshot(): number {
    return this.total;
  },
  restore(total: number): void {
    this.total = total;
  },
});
type Account = ReturnType<typeof account>;

const totalOf = (replica: Replica<Account>): Promise<number> => replica.read(({ total }) => total, LONG);

async function clusterOf(...ids: readonly string[]) {
  const directory = await mkdtemp(join(tmpdir(), 'seaworthy-replay-'));
  onTestFinished(() => rm(directory, { recursive: true }));
  const cluster: Record<string, string> = {};
  for (const id of ids) cluster[id] = `127.0.0.1:${await freePort()}`;
  const optionsOf = <Machine extends AnyStateMachine>(
    id: string,
    stateMachine: Machine | (() => Machine),
  ) => ({
    id,
    cluster,
    dataDirectory: join(directory, id),
    stateMachine,
    onEvent: quiet,
  });
  const start = <Machine extends AnyStateMachine>(
    id: string,
    stateMachine: Machine | (() => Machine),
    more: Partial<ReplicaOptions<Machine>> = {},
  ) => startReplica({ ...optionsOf(id, stateMachine), ...more });
  return Object.assign(start, { optionsOf });
}
type Start = Awaited<ReturnType<typeof clusterOf>>;

/** A stopped cluster of one member that has acknowledged the totals 20, 60 and 120. */
async function stoppedAt120({
  hasSnapshot = false,
  ...more
}: { hasSnapshot?: boolean; replay?: 'before' } = {}): Promise<Start> {
  const start = await clusterOf('a');
  await using replica = await start('a', account(), more);
  await replica.propose(10, LONG);
  if (hasSnapshot) await replica.takeSnapshot();
  for (const amount of [20, 30]) await replica.propose(amount, LONG);
  return start;
}

/** A stopped cluster of two members that has acknowledged the total 20. */
async function stoppedPair(): Promise<Start> {
  const start = await clusterOf('a', 'b');
  await using a = await start('a', account());
  await using b = await start('b', account());
  await Promise.all([a.propose(10, LONG), b.ready(LONG)]);
  await totalOf(b);
  return start;
}

/** Starts the member `a`, and returns its total, or the error with which it has refused. */
async function outcomeOf(start: Start, machine: Account, more = {}): Promise<unknown> {
  try {
    await using replica = await start('a', machine, more);
    return await totalOf(replica);
  } catch (error) {
    return (error as Error).message;
  }
}

async function changeRecord(start: Start, change: (record: MemberRecord) => MemberRecord): Promise<void> {
  const storage = await openDirectory(
    memberOptionsBeforeStart(checkOptions(start.optionsOf('a', account))),
    false,
  );
  await storage.note?.write(encodeRecord(change(decodeRecord((await storage.note.read()) as Uint8Array))));
  await storage.close();
}

/** Resolves once the member has committed an entry of its new term. It could have applied the log by then. */
async function untilLeading(replica: Replica<Account>): Promise<void> {
  await until('a commit', () => {
    const status = replica.status();
    return status?.role === 'leader' && status.commit === status.last;
  });
}

describe('the time of the replay', () => {
  it.each<[string, (replica: Replica<Account>) => Promise<unknown>]>([
    ['propose', (replica) => replica.propose(0, LONG)],
    ['read', totalOf],
    ['ready', (replica) => replica.ready(LONG)],
    ['openSession', (replica) => replica.openSession(LONG)],
    ['closeSession', (replica) => replica.closeSession(1, LONG)],
    ['whileLeader', (replica) => new Promise((resolve) => void replica.whileLeader(resolve))],
    ['takeSnapshot', (replica) => replica.takeSnapshot()],
    ['backup', (replica) => text(replica.backup(LONG))],
    ['members', (replica) => replica.members(LONG)],
  ])('%s starts it, and looks at the replica do not', async (_, call) => {
    const start = await stoppedAt120();
    const machine = account();
    await using replica = await start('a', machine, PATIENT);
    expect([replica.level, replica.metrics(), replica.closed]).not.toContain(undefined);
    await untilLeading(replica);
    expect(machine.total).toBe(0);
    await call(replica);
    await until('the replay', () => machine.total === 120);
  });

  it.each([{}, { replay: 'after' }] as const)(
    'apply may use what is set up before the first call (%o)',
    async (more) => {
      const start = await stoppedAt120({ hasSnapshot: true });
      const rate = vi.fn(() => settings.rate);
      await using replica = await start('a', account(rate), { ...PATIENT, ...more });
      await untilLeading(replica);
      const settings = { rate: 2 };
      expect(await totalOf(replica)).toBe(120);
      expect(rate).toHaveBeenCalledTimes(2);
    },
  );

  it('the state is refused until the replay has ended, except to apply', async () => {
    const start = await stoppedAt120();
    const totals: number[] = [];
    const machine = account(() => (totals.push(replica.stateMachine.total), 2));
    await using replica: Replica<typeof machine> = await start('a', machine, PATIENT);
    const pending = expect.objectContaining({ code: 'replay_pending' }) as Error;
    expect(() => replica.stateMachine).toThrow(pending);
    const ready = replica.ready();
    expect(() => replica.stateMachine).toThrow(pending);
    await ready;
    expect(replica.stateMachine.total).toBe(120);
    expect(totals).toEqual([0, 20, 60]);
  });

  it('a member without a call or a majority applies the log after ten election timeouts', async () => {
    const start = await stoppedPair();
    const clock = new VirtualClock();
    const machine = account();
    const replica = await start('a', machine, { clock });
    const startedAt = clock.monotonicNow();
    await until('the replay', () => (clock.advance(50), machine.total === 20));
    expect(clock.monotonicNow() - startedAt).toBeGreaterThanOrEqual(5_000);
    await stopOn(clock, replica);
  });

  it('a stop before any call applies nothing, and keeps the stored checksum', async () => {
    const start = await stoppedAt120();
    const machine = account();
    const replica = await start('a', machine, PATIENT);
    await untilLeading(replica);
    await replica.stop();
    expect(machine.total).toBe(0);
    expect(
      await outcomeOf(
        start,
        account(() => 3),
      ),
    ).toContain('other results');
  });

  it('a member that waits for a call stores commands and confirms their time', async () => {
    const start = await stoppedPair();
    const later = Date.now() + 3_600_000;
    const clock: Clock = {
      wallNow: () => systemClock.wallNow() + 3_600_000,
      monotonicNow: () => systemClock.monotonicNow(),
      defer: (run) => systemClock.defer(run),
      schedule: (ms, run) => systemClock.schedule(ms, run),
    };
    const times: number[] = [];
    const waiting = account();
    await using _ = await start('b', waiting, { ...PATIENT, clock });
    await using a = await start(
      'a',
      account(({ time }) => (times.push(time), 2)),
      { clock },
    );
    expect(await a.propose(20, LONG)).toBe(60);
    expect(times.at(-1)).toBeGreaterThanOrEqual(later);
    expect(waiting.total).toBe(0);
  });

  it('a member that waits for a call installs a snapshot, and does not compare it with its old checksum', async () => {
    const start = await clusterOf('a', 'b', 'c');
    const options = { keepEntries: 0 };
    await using a = await start('a', account(), options);
    await using b = await start('b', account(), options);
    const c = await start('c', account());
    await Promise.all([a.ready(LONG), b.ready(LONG), c.propose(10, LONG)]);
    await c.stop();
    // A leader keeps the entries that an active follower lacks.
    await until('c to count as gone', async () =>
      (await a.members(LONG)).every(({ name, active }) => active === (name !== 'c')),
    );
    for (const amount of [20, 30]) {
      await a.propose(amount, LONG);
      for (const replica of [a, b]) await replica.ready(LONG).then(() => replica.takeSnapshot());
    }
    await a.propose(40, LONG);
    const machine = account();
    await using again = await start('c', machine, PATIENT);
    await until('the snapshot', () => machine.total === 120);
    expect(await totalOf(again)).toBe(200);
  });

  it('a cluster without commands raises its level although no member has been called', async () => {
    const start = await clusterOf('a');
    await (await start('a', account())).stop();
    await using replica = await start('a', { ...account(), level: 2 }, PATIENT);
    await until('the level', () => replica.level === 2);
    expect(replica.status()?.role).toBe('leader');
  });
});

describe.each(BOTH)('the check of the replay (%o)', (more) => {
  it.each([false, true])(
    'other results stop the member, and the data stay intact (snapshot: %s)',
    async (hasSnapshot) => {
      const start = await stoppedAt120({ hasSnapshot, ...more });
      for (const _ of [1, 2])
        expect(
          await outcomeOf(
            start,
            account(() => 3),
            more,
          ),
        ).toMatch(/other results.*data are intact/);
      expect(await outcomeOf(start, account(), more)).toBe(120);
    },
  );

  it('no snapshot of the wrong state is taken during a long replay', async () => {
    const start = await clusterOf('a');
    {
      await using replica = await start('a', account(), more);
      await Promise.all(Array.from({ length: 20_000 }, () => replica.propose(1, LONG)));
    }
    const options = { ...more, snapshotEveryEntries: 100 };
    expect(
      await outcomeOf(
        start,
        account(() => 3),
        options,
      ),
    ).toContain('other results');
    expect(await outcomeOf(start, account(), options)).toBe(40_000);
  });

  it('an apply that throws stops the member, which does not advise to refuse the command', async () => {
    const start = await stoppedAt120(more);
    const broken = account(() => expect.unreachable('not set up'));
    expect(await outcomeOf(start, broken, more)).toMatch(
      /had applied before this start.*not set up.*data are intact/,
    );
    expect(await outcomeOf(start, account(), more)).toBe(120);
  });

  it('a release that drops the behaviour of a level is refused while the log has its commands', async () => {
    const start = await stoppedAt120(more);
    // Commands of level 2 all return 0, so only the results of level 1 can reveal the change.
    const release = (oldRate: number) => ({
      ...account(),
      level: 2,
      apply(amount: number, { level }: ApplyContext): number {
        this.total += amount * (level < 2 ? oldRate : 3);
        return level < 2 ? this.total : 0;
      },
    });
    {
      await using replica = await start('a', release(2), more);
      await replica.propose(10, { ...LONG, level: 2 });
    }
    expect(await outcomeOf(start, release(3), more)).toMatch(/other results/);
    expect(await outcomeOf(start, release(2), more)).toBe(150);
    expect(await outcomeOf(start, release(3), more)).toMatch(/other results/);
  });

  it('a release that keeps the old behaviour for the old level starts, also after the level has risen', async () => {
    const start = await stoppedAt120(more);
    const release = () => ({ ...account(({ level }) => (level < 2 ? 2 : 3)), level: 2 });
    for (const total of [150, 180]) {
      await using replica = await start('a', release(), more);
      expect(await replica.propose(10, { ...LONG, level: 2 })).toBe(total);
    }
  });

  it('a higher level does not excuse other results for the commands of the old level', async () => {
    const start = await stoppedAt120(more);
    const forgetful = () => ({ ...account(() => 3), level: 2 });
    expect(await outcomeOf(start, forgetful(), more)).toContain('other results');
    {
      await using replica = await start('a', { ...account(), level: 2 }, more);
      await replica.ready(LONG);
      await until('the level', () => replica.level === 2);
    }
    expect(await outcomeOf(start, forgetful(), more)).toContain('other results');
  });

  it('changed results are accepted once the previous code has taken a snapshot', async () => {
    const start = await stoppedAt120(more);
    expect(
      await outcomeOf(
        start,
        account(() => 3),
        more,
      ),
    ).toContain('takeSnapshot()');
    {
      await using previous = await start('a', account(), more);
      await previous.takeSnapshot();
    }
    await using replica = await start(
      'a',
      account(() => 3),
      more,
    );
    expect(await replica.propose(10, LONG)).toBe(150);
  });

  it('recoverReplica accepts results that no code can reproduce', async () => {
    const start = await stoppedAt120(more);
    const changed = () => account(() => 3);
    expect(await outcomeOf(start, changed(), more)).toContain('recoverReplica()');
    await recoverReplica(start.optionsOf('a', changed));
    expect(await outcomeOf(start, changed(), more)).toBe(180);
  });

  it('of a checksum that 0.5.0 or 0.6.0 has stored, only the results count', async () => {
    const start = await stoppedAt120(more);
    await changeRecord(start, ({ digest, ...record }) => ({
      ...record,
      digest: digest && { ...digest, value: `${digest.value} -1234 of the state` },
    }));
    expect(
      await outcomeOf(
        start,
        account(() => 3),
        more,
      ),
    ).toContain('other results');
    expect(await outcomeOf(start, account(), more)).toBe(120);
  });

  it('data without a checksum open, and get one', async () => {
    const start = await stoppedAt120(more);
    await changeRecord(start, (record) => ({ ...record, digest: undefined }));
    expect(await outcomeOf(start, account(), more)).toBe(120);
    expect(
      await outcomeOf(
        start,
        account(() => 3),
        more,
      ),
    ).toContain('other results');
  });

  it('a machine whose restore cannot go back to an earlier state restarts', async () => {
    const start = await stoppedAt120({ hasSnapshot: true, ...more });
    const machine = account();
    machine.restore = (total) => void (machine.total = Math.max(machine.total, total));
    const apply = vi.spyOn(machine, 'apply');
    expect(await outcomeOf(start, machine, more)).toBe(120);
    expect(apply).toHaveBeenCalledTimes(2);
  });
});

it('a member whose replay was refused hands out nothing', async () => {
  const start = await stoppedAt120();
  await using replica = await start(
    'a',
    account(() => 3),
  );
  const work = vi.fn();
  const calls = [
    replica.propose(1, LONG),
    totalOf(replica),
    replica.takeSnapshot(),
    text(replica.backup(LONG)),
  ];
  const outcomes = Promise.allSettled(calls);
  await replica.whileLeader(work);
  await expect(replica.closed).rejects.toMatchObject({ code: 'invalid_state_machine' });
  expect(await outcomes).toMatchObject(calls.map(() => ({ reason: { code: 'stopped' } })));
  expect(work).not.toHaveBeenCalled();
  expect(() => replica.stateMachine).toThrow('its state is wrong');
});

it('a running member stores its checksum, so that the replay after a crash is checked too', async () => {
  const start = await clusterOf('a');
  await using replica = await start('a', account());
  await replica.propose(10, LONG);
  const { dataDirectory } = start.optionsOf('a', account);
  await until('the checksum', async () => {
    const { digest } = JSON.parse((await inspectStorage(dataDirectory)).note?.text ?? '{}') as MemberRecord;
    return digest?.index === replica.status()?.applied;
  });
  expect(await totalOf(replica)).toBe(20);
});

it('a member starts again once apply no longer throws on a new command', async () => {
  const start = await stoppedAt120();
  const strict = account();
  const apply = strict.apply.bind(strict);
  strict.apply = (amount, context) => (apply(amount, context) < 0 ? expect.unreachable() : strict.total);
  const failing = await start('a', strict);
  await expect(failing.propose(-100, LONG)).rejects.toThrow();
  await expect(failing.closed).rejects.toThrow('return a refusal');
  expect(await outcomeOf(start, account())).toBe(-80);
});

it('a rolling upgrade that raises the level is refused by no member, before or after the level rises', async () => {
  const start = await clusterOf('a', 'b', 'c');
  const release = () => ({ ...account(({ level }) => (level < 2 ? 2 : 3)), level: 2 });
  const replicas = await Promise.all(['a', 'b', 'c'].map((id) => start(id, account())));
  onTestFinished(async () => void (await Promise.all(replicas.map((replica) => replica.stop()))));
  await Promise.all(replicas.map((replica) => replica.ready(LONG)));
  let total = 0;
  for (const level of [1, 2])
    for (const [at, id] of ['a', 'b', 'c'].entries()) {
      await until('the level', () => replicas[at]?.level === level);
      total = (await replicas[at]?.propose(1, LONG)) as number;
      await replicas[at]?.stop();
      replicas[at] = await start(id, release());
      expect(await totalOf(replicas[at])).toBe(total);
    }
  expect(total).toBe(3 * 2 + 3 * 3);
});

describe("replay: 'before'", () => {
  const BEFORE = { replay: 'before' } as const;

  async function stoppedAtLevel2(): Promise<Start> {
    const start = await clusterOf('a');
    await using first = await start('a', { ...account(), level: 2 });
    await first.propose(1, { ...LONG, level: 2 });
    return start;
  }

  it('startReplica resolves with the state, or rejects', async () => {
    const start = await stoppedAt120();
    await expect(
      start(
        'a',
        account(() => 3),
        BEFORE,
      ),
    ).rejects.toMatchObject({ code: 'invalid_state_machine' });
    await expect(
      start(
        'a',
        account(() => expect.unreachable()),
        BEFORE,
      ),
    ).rejects.toMatchObject({ code: 'apply_failed' });
    await using replica = await start('a', account(), BEFORE);
    expect(replica.stateMachine.total).toBe(120);
  });

  it('the events of the replay reach a listener that uses the replica', async () => {
    const start = await stoppedAtLevel2();
    const levels: number[] = [];
    const onEvent = ({ type }: ReplicaEvent): void => void (type === 'level' && levels.push(replica.level));
    await using replica = await start('a', { ...account(), level: 2 }, { ...BEFORE, onEvent });
    await replica.ready(LONG);
    expect(levels).toEqual([2]);
  });

  it('the events of the replay are delivered before any task that could answer a call', async () => {
    const start = await stoppedAtLevel2();
    const types: string[] = [];
    let hasReplica = false;
    // One of these tasks is always queued, just as a busy node always has a step queued.
    const atFirstTask = new Promise((resolve) => {
      const task = (): void => (hasReplica ? resolve([...types]) : systemClock.defer(task));
      task();
    });
    const onEvent = ({ type }: ReplicaEvent): void => void types.push(type);
    const starting = start('a', { ...account(), level: 2 }, { ...BEFORE, onEvent });
    await using _ = await starting.finally(() => (hasReplica = true));
    expect(await atFirstTask).toContain('level');
  });

  it('a replica starts on a virtual clock that the test advances only after the start', async () => {
    const start = await stoppedAt120();
    const clock = new VirtualClock();
    const machine = account();
    const replica = await start('a', machine, { ...BEFORE, clock });
    await until('the replay', () => (clock.advance(10), machine.total === 120));
    await stopOn(clock, replica);
  });

  it('a replica computes no digest before startReplica resolves', async () => {
    const start = await clusterOf('a', 'b');
    let digests = 0;
    const counting = () => ({ ...account(), digest: () => (digests++, 0) });
    const [a, b] = await Promise.all(
      ['a', 'b'].map((id) => start(id, counting, { ...BEFORE, compareEveryMs: 20 })),
    );
    await a?.ready(LONG);
    // An idle cluster ends its log with a checkpoint.
    await until('a checkpoint at the end of both logs', () =>
      [a, b].every((replica) => {
        const compared = /^\S*compared\S* (\d+)$/m.exec(replica?.metrics() ?? '')?.[1];
        return Number(compared) === replica?.status()?.last;
      }),
    );
    const [follower, leader] = a?.status()?.role === 'leader' ? [b, a] : [a, b];
    await follower?.stop();
    await leader?.stop();
    digests = 0;
    await using _ = await start(follower === a ? 'a' : 'b', counting, BEFORE);
    expect(digests).toBe(0);
  });
});

async function stopOn(clock: VirtualClock, replica: Replica<Account>): Promise<void> {
  let isStopped = false;
  void replica.stop().then(() => (isStopped = true));
  await until('the stop', () => (clock.advance(10), isStopped));
}
