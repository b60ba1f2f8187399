import { describe, expect, it } from 'vitest';

import { pauseFor } from '../../../util/pause-for.ts';
import { useVirtualTime } from '../../../util/virtual-time/use-virtual-time.test.support.ts';
import type { Client } from '../../clients/connection.ts';
import type { Link } from '../../environment/environment.ts';
import { reachesMajority } from '../../history/effects.ts';
import { killAll } from '../../nemesis/faults/process/several-processes.ts';
import { followPlan } from '../../nemesis/follow-plan.ts';
import { defineFault } from '../../nemesis/interface/define-fault.ts';
import type { ScheduledFault } from '../../nemesis/interface/fault-plan.ts';
import { gen } from '../../generators/gen.ts';
import { nemesis } from '../../nemesis/make-nemesis.ts';
import { addressOf } from '../../nemesis/testing/scripted-environment.test.support.ts';
import { workloads } from '../../workloads/workloads.ts';
import { summarize } from '../output/summary.ts';
import type { Experiment } from '../setup/experiment.ts';
import { clientOf, MemoryStore } from '../testing/memory-store.test.support.ts';
import { run, type Cluster, type Traits } from '../testing/scripted-cluster.test.support.ts';

useVirtualTime();

it('a default run meets its goals, and says what the system survived', async () => {
  const { results } = await run({});
  expect(results).toMatchObject({ reasons: [], remarks: [], assumptions: [], faults: { skipped: 0 } });
  expect(results.exposure?.notExercised).toEqual([
    'not tried: power loss, slow or lossy link, disk fault',
    'only with --thorough: crash after a long lag',
  ]);
  expect(results.survival?.slice(-2)).toMatchObject([
    { name: 'quick sequences', faults: 15, data: 'safe' },
    { name: 'kills of a majority', faults: 2, data: 'safe' },
  ]);
});

it('a run holds a fault for its whole length even if injecting it is slow', async () => {
  const setUp = (cluster: Cluster): void => {
    const cut = cluster.cut.bind(cluster);
    cluster.cut = async (links) => {
      if (links.length > 0) await pauseFor(2500);
      await cut(links);
    };
  };
  const action = { kind: 'partition-one', target: { prefer: 'anybody', draw: 0.9 } };
  const faults = [{ id: 'f1', startMs: 1000, stopMs: 13_000, action }];
  const plan = { seed: 1, nodes: ['n1', 'n2', 'n3'], timeLimitSeconds: 30, faults, leftOut: [] };
  const { results } = await run({ setUp }, { nemesis: nemesis({ plan }) });
  const [window] = results.faults.windows;
  expect(((window?.to ?? 0) - (window?.from ?? 0)) / 1e6).toBeGreaterThan(11_990);
});

it('the error about an answer that cannot be recorded names the node and the latest fault', async () => {
  const store = new MemoryStore('register');
  let isGarbled = false;
  const setUp = (cluster: Cluster): unknown => (cluster.onOutage = () => void (isGarbled = true));
  const client = clientOf((node, operation) =>
    isGarbled && node === 'n2' && operation.f === 'read'
      ? { type: 'ok', value: { cached: true } }
      : store.apply(operation),
  );
  await expect(run({ setUp }, { client, nemesis: nemesis({ faults: ['kill-all'] }) })).rejects.toMatchObject({
    code: 'bad_client',
    message: expect.stringMatching(
      /cached: true }\. The answer came through n2 after: all nodes killed at once\. .* the bug is in the system/,
    ) as string,
  });
});

it('the error about a wrong answer does not blame the system if the client has never worked', async () => {
  let hasFault = false;
  const setUp = (cluster: Cluster): unknown => (cluster.onOutage = () => void (hasFault = true));
  const client = clientOf(() => (hasFault ? { type: 'ok', value: { cached: true } } : { type: 'fail' }));
  await expect(run({ setUp }, { client, nemesis: nemesis({ faults: ['kill-all'] }) })).rejects.toMatchObject({
    code: 'bad_client',
    message: expect.not.stringContaining('the bug is in the system') as string,
  });
});

it('a run with a message relay reports that its partitions dropped no message', async () => {
  const relay = { observe: () => undefined, counts: { all: 0, servers: 0 } };
  const untested = async (talks: boolean): Promise<readonly string[] | undefined> => {
    const setUp = (cluster: Cluster): unknown => Object.assign(cluster, { relay, sends: () => talks });
    const { results } = await run({ setUp }, { nemesis: nemesis({ faults: ['partition-one'] }) });
    return results.exposure?.notExercised;
  };
  expect(await untested(false)).toContain('no partition dropped a message');
  expect(await untested(true)).not.toContain('no partition dropped a message');
});

it.each(['latency', 'sequence-delays'])(
  'a run with a message relay reports that %s affected no message',
  async (kind) => {
    const relay = { observe: () => undefined, counts: { all: 0, servers: 0 } };
    const untested = async (packets: number): Promise<readonly string[] | undefined> => {
      const traffic = {
        unsupported: async () => undefined,
        shape: async () => undefined,
        unshape: async () => undefined,
        measure: async () => ({ packets, delayed: packets, delayedMs: packets }),
      };
      const setUp = (cluster: Cluster): unknown => Object.assign(cluster, { relay, traffic });
      const { results } = await run({ setUp }, { nemesis: nemesis({ faults: [kind] }) });
      return results.exposure?.notExercised;
    };
    expect(await untested(0)).toContain('no degraded link carried a message');
    expect(await untested(5)).not.toContain('no degraded link carried a message');
  },
);

it('the summary lists a re-elected leader only once', async () => {
  const { experiment, results } = await run({}, { nemesis: nemesis({ faults: ['kill'] }) });
  const reigns = ['n1', 'n1', 'n2'].map((node, at) => ({ node, term: at + 1, from: at, to: at + 1 }));
  expect(summarize({ ...experiment, hasRaftLogs: false }, { ...results, reigns }, '')).toContain(
    'Leaders:    n1, then n2\n',
  );
});

it('the summary of a single-node run counts the operations that a pause delayed, and mentions no majority', async () => {
  let cluster: Cluster;
  const setUp = (made: Cluster): void => {
    cluster = made;
    cluster.nodes = [addressOf('n1')];
    cluster.leader = 'n1';
  };
  const client: Client = () => ({
    invoke: async (operation, signal) => {
      await pauseFor(200, signal);
      if (cluster.paused.size === 0) return cluster.store.apply(operation);
      await pauseFor(20_000, signal);
      return { type: 'info' };
    },
  });
  const faults = nemesis({ faults: ['pause', 'kill-all'] });
  const fields = { nodes: ['n1'], client, nemesis: faults, concurrency: 2, ratePerSecond: 1000 };
  const { survival = [] } = (await run({ setUp }, { ...fields, operationTimeoutMs: 30_000 })).results;
  expect(survival.map(({ name }) => name).sort()).toEqual(['kills', 'pauses']);
  const pauses = survival.find(({ name }) => name === 'pauses');
  expect(pauses?.ok).toBeLessThan(pauses?.operations ?? 0);
});

it('sequence-leaders and sequence-lagging perform their steps in the expected order', async () => {
  const { results } = await run(
    {},
    { nemesis: nemesis({ faults: ['sequence-leaders', 'sequence-lagging'] }) },
  );
  const stepsOf = (name: string): string | undefined =>
    results.faults.windows.find(({ kind }) => kind === name)?.evidence?.replace(/at [\d.]+ m?s /g, '');
  for (const { steps = [], measured, from, to } of results.faults.windows)
    expect(steps.filter(({ time }) => time >= from && time <= (to ?? 0))).toHaveLength(
      Number(measured?.['steps']),
    );
  expect(stepsOf('sequence-leaders')).toMatch(
    /; n1 cannot send; only n1 cut off; n2 cannot send; only n2 cut off/,
  );
  expect(stepsOf('sequence-lagging')).toMatch(
    /restarted; only n1 cut off; only n2 cut off; only n2, (n[13]) cut off; n[13] killed and restarted; only \1 cut off/,
  );
});

it('sequence-leaders suspends the clients only while it cuts off the second of three leaders', async () => {
  /** For each leader: how many operations arrived while it was being muted. */
  const arrived: number[] = [];
  const setUp = (cluster: Cluster): void => {
    const cut = cluster.cut.bind(cluster);
    cluster.cut = async (links) => {
      const before = cluster.store.count;
      await pauseFor(200, new AbortController().signal);
      const isMute = links.filter(({ from }) => from === cluster.leader).length === 2;
      if (isMute) arrived.push(cluster.store.count - before);
      await cut(links);
    };
  };
  await run({ setUp }, { nemesis: nemesis({ faults: ['sequence-leaders'] }), ratePerSecond: 100 });
  expect(arrived.slice(0, 5).map((count) => count > 0)).toEqual([true, false, true, true, false]);
});

it('sequence-leaders does not replace a stuck leader, since that would hide the bug', async () => {
  const leaders: (string | undefined)[] = [];
  let isRepaired = false;
  const refuses = ({ leader, links }: Cluster): boolean => {
    if (leader !== leaders.at(-1)) leaders.push(leader);
    isRepaired ||= links.filter(({ from }) => from === leaders[2]).length === 2;
    return leaders.length >= 3 && !isRepaired;
  };
  const { results } = await run({ refuses }, { nemesis: nemesis({ faults: ['sequence-leaders'] }) });
  expect(results.reasons[0]).toMatch(/^liveness: the system took no write/);
  expect(results.faults.windows[0]?.evidence?.match(/cut off/g)).toHaveLength(2);
});

it('sequence-messages drops the incoming messages of one leader, and then the outgoing messages of the next', async () => {
  const { results } = await run({}, { nemesis: nemesis({ faults: ['sequence-messages'] }) });
  expect(results.faults.windows[0]?.evidence?.match(/cannot \w+/g)?.slice(0, 2)).toEqual([
    'cannot receive',
    'cannot send',
  ]);
});

it.each([
  [1, 'installed'],
  [0, 'indeterminate'],
])(
  'sequence-delays counts only if it delayed packets to a follower (%i delayed: %s)',
  async (delayed, status) => {
    const shaped: (readonly Link[])[] = [];
    let isShaped = false;
    const traffic = {
      unsupported: async () => undefined,
      shape: async (_: string, links: readonly Link[]) => void (isShaped = shaped.push(links) > 0),
      measure: async () => ({ delayed }),
      unshape: async () => void (isShaped = false),
    };
    const { results } = await run(
      { setUp: (cluster) => Object.assign(cluster, { traffic }) },
      { nemesis: nemesis({ faults: ['sequence-delays'] }) },
    );
    expect(results.faults.windows[0]?.status).toBe(status);
    expect(new Set(shaped.map((links) => links.map(({ to }) => to).join()))).toEqual(
      new Set(['n1,n1', 'n2,n2']),
    );
    expect(isShaped).toBe(false);
  },
);

it('sequence-pauses resumes each paused leader once it is replaced, and leaves no node paused', async () => {
  let paused: ReadonlySet<string> | undefined;
  const { results } = await run(
    { setUp: (cluster) => (paused = cluster.paused) },
    { nemesis: nemesis({ faults: ['sequence-pauses'] }) },
  );
  expect(results.faults.windows[0]?.evidence?.replace(/at [\d.]+ m?s /g, '')).toMatch(
    /; n1 paused; n1 resumed; n2 paused; n2 resumed; n1 paused/,
  );
  expect(results.reasons).toEqual([]);
  expect(paused).toEqual(new Set());
});

it('a run finds a node that is stuck after its isolation, although a restart would repair it', async () => {
  let isStuck = false;
  const refuses = ({ links, down }: Cluster, node: string): boolean => {
    if (down.has('n3')) isStuck = false;
    else if (links.filter(({ from }) => from === 'n3').length === 2) isStuck = true;
    return isStuck && node === 'n3';
  };
  const { results } = await run({ refuses }, { ratePerSecond: 50 });
  expect(results.verdict).toBe('invalid');
  expect(results.reasons[0]).toMatch(/^liveness: n3, which took writes before the faults/);
});

it('a run is inconclusive if its faults ended early because a node recovered too late', async () => {
  let stuckUntil: number | undefined;
  const refuses = ({ links }: Cluster, node: string): boolean => {
    if (links.filter(({ from }) => from === 'n3').length === 2) stuckUntil = performance.now() + 70_000;
    return node === 'n3' && performance.now() < (stuckUntil ?? 0);
  };
  const { results } = await run({ refuses }, { ratePerSecond: 50 });
  expect(results.verdict).toBe('unknown');
  expect(results.reasons[0]).toMatch(
    /^the faults ended early, because n3 took no write in the 1 min after "/,
  );
});

it('a run injects no further fault if the cluster has not recovered from a requested outage', async () => {
  const { results } = await run(
    { refuses: ({ outages }) => outages > 0 },
    { nemesis: nemesis({ faults: ['kill-all'] }), timeLimitSeconds: 60 },
  );
  expect(results.verdict).toBe('invalid');
  expect(results.faults.installed).toBe(1);
});

it('a run finds the leader even if the system takes a second to report its status', async () => {
  const setUp = (cluster: Cluster): void => {
    const { system } = cluster;
    cluster.system = {
      ...system,
      status: async (url, signal, node) => {
        await pauseFor(1000, signal);
        signal.throwIfAborted();
        return await system.status(url, signal, node);
      },
    };
  };
  const faults = ['partition-leader', 'sequence-leaders'];
  const { results } = await run({ setUp }, { nemesis: nemesis({ faults }) });
  expect(results.reasons).toEqual([]);
});

it('a run finds a store that loses its data in a restart, and suggests waiving durability', async () => {
  const forgets: Traits = { setUp: (cluster) => (cluster.onOutage = () => cluster.store.forget()) };
  const { results } = await run(forgets);
  expect(results.verdict).toBe('invalid');
  expect(results.reasons.join()).toMatch(/Seen on n\d after: .*all nodes killed at once/);
  expect(results.remarks?.join()).toMatch(
    /need not survive\. The last such fault was: all nodes killed at once.*If it promises no durability.*waive: \['durability'\]/,
  );
  expect((await run(forgets, { waive: ['durability'] })).results.reasons).toEqual([]);
});

describe('a system that waits for an operator after an outage', () => {
  const waits: Traits = { refuses: ({ outages }) => outages > 0 };
  const except = ['kill-majority', 'pause-majority'];

  it.each<Partial<Experiment>>([{}, { isOpenEnded: false, startTimeoutMs: 300_000 }, { strict: false }])(
    'is invalid, and is told which faults to leave out: %j',
    async (fields) => {
      const { results } = await run(waits, fields);
      expect([results.verdict, results.reasons[0]]).toEqual([
        'invalid',
        expect.stringMatching(/^liveness: /),
      ]);
      expect(results.remarks?.join()).toContain(`except: ['${except.join("', '")}']`);
    },
  );

  it.each([false, true])('is valid without those faults (thorough: %s)', async (isThorough) => {
    const mild = nemesis({ except });
    const { results } = await run(waits, {
      nemesis: isThorough ? (mild.thorough?.() ?? expect.unreachable()) : mild,
    });
    expect(results.reasons).toEqual([]);
    expect(results.faults.windows.filter(reachesMajority)).toEqual([]);
  });

  it('is not repaired by a later fault of a run with a time limit', async () => {
    const stuck: Traits = { refuses: ({ outages }) => outages === 1 };
    const fields = { nemesis: nemesis({ faults: ['kill-all'] }), isOpenEnded: false, timeLimitSeconds: 300 };
    expect((await run(stuck, fields)).results.verdict).toBe('invalid');
  });
});

it('a system that has recovered from a kill of all nodes is expected to recover from later outages too', async () => {
  const fails: Traits = { refuses: ({ outages }) => outages >= 2 };
  const faults = [5000, 15_000].map((startMs) => ({
    id: `f${startMs}`,
    startMs,
    stopMs: startMs + 3000,
    action: { kind: 'kill-all' },
    need: 'optional' as const,
  }));
  const plan = async () => ({ faults, leftOut: [], named: [] });
  const drawn = followPlan({ names: ['kill-all'], faults: [killAll], repeats: 0, reacts: true, plan });
  const { results } = await run(fails, { nemesis: drawn });
  expect([results.verdict, results.reasons[0]]).toEqual(['invalid', expect.stringMatching(/^liveness: /)]);
  expect(results.remarks?.join()).not.toContain('operator');
});

describe('a stored plan', () => {
  const play = async (traits: Traits, kinds: readonly string[], fields: Partial<Experiment> = {}) => {
    const faults = kinds.map((kind, at): ScheduledFault => {
      const action = { kind, target: { prefer: 'anybody', draw: 0 } };
      return {
        id: `f${at + 1}`,
        startMs: 5000 * (at + 1),
        stopMs: 5000 * (at + 1) + 3000,
        action,
        isOptional: kind !== 'kill',
      };
    });
    const plan = { seed: 1, nodes: ['n1', 'n2', 'n3'], timeLimitSeconds: 30, faults, leftOut: [] };
    return (await run(traits, { nemesis: nemesis({ plan }), ...fields })).results;
  };

  it('keeps its outage even if the system does not recover from that outage', async () => {
    const { verdict, survival } = await play({ refuses: ({ outages }) => outages > 0 }, ['kill-all']);
    expect([verdict, survival?.length]).toEqual(['invalid', 1]);
  });

  it('keeps its faults even if the test waives durability and shortens the time limit', async () => {
    const { reasons, faults } = await play({}, ['kill', 'kill-all'], {
      waive: ['durability'],
      timeLimitSeconds: 7,
      isOpenEnded: false,
    });
    expect([reasons, faults.installed]).toEqual([[], 2]);
  });

  it('gives no valid verdict if one of its faults could not be injected', async () => {
    const { verdict, reasons } = await play({}, ['kill', 'disk-full']);
    expect([verdict, reasons]).toEqual([
      'unknown',
      [expect.stringContaining('f2 (disk-full) was not injected')],
    ]);
  });
});

it('unavailability while one node is down is judged by `tolerates`, and is an open question without it', async () => {
  const needsAll: Traits = { refuses: ({ down }) => down.size > 0 };
  const kills = { nemesis: nemesis({ faults: ['kill'] }) };
  const { results } = await run(needsAll, kills);
  expect(results).toMatchObject({ verdict: 'unknown', assumptions: [{ code: 'undeclared_tolerance' }] });
  const { results: allowed } = await run(needsAll, { ...kills, tolerates: 0 });
  expect([allowed.verdict, allowed.remarks?.join()]).toEqual([
    'valid',
    expect.stringContaining('no write succeeded for'),
  ]);
  expect((await run(needsAll, { ...kills, tolerates: 1 })).results.reasons[0]).toMatch(/^availability: /);
  expect((await run({}, { ...kills, tolerates: 1 })).results.reasons).toEqual([]);
});

it('a run continues until enough operations have succeeded, unless it has a time limit', async () => {
  const slow = { nemesis: nemesis({ faults: ['pause'] }), minOperations: 800 };
  expect((await run({}, slow)).results.reasons).toEqual([]);
  expect((await run({}, { ...slow, isOpenEnded: false })).results.causes).toMatchObject([
    { code: 'too_few_operations' },
  ]);
});

it('a run is prolonged to make up for the outages that it caused, even if it has a time limit', async () => {
  expect((await run({}, { isOpenEnded: false, minOperations: 500 })).results.reasons).toEqual([]);
});

it('a run leaves out the default partitions if the nodes never talk to each other', async () => {
  const silent: Traits = { setUp: (cluster) => (cluster.sends = () => false) };
  const { results, experiment } = await run(silent);
  expect(results.reasons).toEqual([]);
  expect(experiment.leftOut).toContainEqual({
    kind: 'partition-one',
    reason: 'the nodes sent each other nothing',
  });
  expect(
    (await run(silent, { nemesis: nemesis({ faults: ['kill', 'partition-one'] }) })).results.verdict,
  ).toBe('unknown');
});

it.each(['crash', 'partition-leader'])(
  'a run classifies a fault named %s by its effects, and not by its name',
  async (name) => {
    const own = defineFault({
      name,
      start: ({ node }, { environment }) => environment.kill(node),
      evidence: () => 'it was down',
      stop: ({ node }, { environment }) => environment.restart(node),
    });
    const { results } = await run({}, { nemesis: nemesis({ faults: [own] }) });
    expect(results).toMatchObject({ reasons: [], survival: [{ name: 'kills' }] });
  },
);

it('a run can test a store without compare-and-set', async () => {
  const { results } = await run(
    {},
    { workload: workloads.register({ cas: false }), nemesis: nemesis({ faults: ['pause'] }) },
  );
  expect([results.verdict, ...Object.keys(results.operations.byFunction).sort()]).toEqual([
    'valid',
    'read',
    'write',
  ]);
});

it.each([
  ['checks the owner', 2000, 'valid'],
  ['checks the owner', 60_000, 'valid'],
  ['ignores the owner', 2000, 'invalid'],
  ['ignores the owner', 60_000, 'invalid'],
  ['ignores the owner after an expiry', 2000, 'invalid'],
])(
  'the lock workload judges a lock whose release %s (lease: %i ms, verdict: %s)',
  async (release, leaseMs, verdict) => {
    const locks = new Map<string, { owner: unknown; untilMs: number; hasExpired: boolean }>();
    const client = clientOf((_, { f, key = '', value }) => {
      const [lock, nowMs] = [locks.get(key), performance.now()];
      if (f === 'release') {
        const ignores = release === 'ignores the owner' || (release.endsWith('expiry') && lock?.hasExpired);
        if (lock?.owner === value || ignores === true) locks.delete(key);
        return { type: 'ok' };
      }
      if (lock !== undefined && nowMs <= lock.untilMs) return { type: 'ok', value: false };
      locks.set(key, { owner: value, untilMs: nowMs + leaseMs, hasExpired: lock !== undefined });
      return { type: 'ok', value: true };
    });
    const fields = { client, workload: workloads.lock({ leaseMs }), concurrency: 3, ratePerSecond: 100 };
    const { results } = await run({}, { ...fields, nemesis: nemesis({ faults: ['pause'] }) });
    expect(results.verdict).toBe(verdict);
  },
);

it('a run suggests `cas: false` if compare-and-set is the only function that never succeeds', async () => {
  const store = new MemoryStore('register');
  const client = clientOf((_, operation) =>
    operation.f === 'cas' ? { type: 'fail' } : store.apply(operation),
  );
  const { results } = await run({}, { client, nemesis: nemesis({ faults: [] }) });
  expect(results.reasons).toEqual([expect.stringMatching(/^cas never succeeded .*`cas: false`$/)]);
});

it('most compare-and-set operations of the register workload match the current value', async () => {
  const store = new MemoryStore('register');
  const matches: unknown[] = [];
  const client = clientOf((_, operation) => {
    const outcome = store.apply(operation);
    if (operation.f === 'cas') matches.push((outcome as { value?: unknown }).value);
    return outcome;
  });
  await run({}, { client, nemesis: nemesis({ faults: [] }), ratePerSecond: 50 });
  expect(matches.filter((value) => value === true).length).toBeGreaterThan(matches.length / 2);
});

it('the summary claims no recovery from a fault that had no effect', async () => {
  const { experiment, results } = await run(
    { setUp: (cluster) => (cluster.leaky = true) },
    { nemesis: nemesis({ faults: ['partition-one'] }) },
  );
  expect(results.faults).toMatchObject({ installed: 0, skipped: 0 });
  expect(results.recoveries).not.toEqual([]);
  expect(summarize(experiment, results, '')).not.toContain('Recovery:');
});

it('a run ends within seconds of a violation if `stopAtFirstViolation` is set', async () => {
  let lostAt = 0;
  const setUp = ({ store }: Cluster): unknown =>
    setTimeout(() => {
      lostAt = performance.now();
      store.forget();
    }, 20_000);
  const { experiment, results } = await run({ setUp, stopAtFirstViolation: true });
  expect(results.verdict).toBe('invalid');
  expect(performance.now() - lostAt).toBeLessThan(10_000);
  expect(summarize(experiment, results, '')).toContain(
    'the checks cover only what was read before the run stopped',
  );
});

it('a run finds lost writes even if the busy keys are overwritten before any read succeeds', async () => {
  const store = new MemoryStore('register');
  const client = clientOf((_, operation) => {
    if (store.count === 100) store.forget();
    const isBlind = store.count >= 100 && store.count < 600 && operation.f !== 'write';
    return isBlind ? { type: 'fail' } : store.apply(operation);
  });
  const workload = workloads.register();
  const { results } = await run(
    {},
    { client, workload, nemesis: nemesis({ faults: [] }), ratePerSecond: 30 },
  );
  expect(results.reasons[0]).toMatch(/^not linearizable: .* on key r8\./);
});

it('a run detects the loss of an unacknowledged add that a read has already seen', async () => {
  const store = new MemoryStore('counter');
  let isFirst = true;
  const client = clientOf((_, operation) => {
    const outcome = store.apply(operation);
    if (operation.f !== 'add' || !isFirst) return outcome;
    isFirst = false;
    setTimeout(() => store.lists.get(operation.key ?? '')?.pop(), 20_000);
    return { type: 'info' };
  });
  const { results } = await run({}, { client, workload: 'counter', nemesis: nemesis({ faults: [] }) });
  expect(results.reasons[0]).toContain('but an earlier read returned');
});

it('a run blames no particular fault for a loss that any fault may have caused', async () => {
  const store = new MemoryStore('set');
  const setUp = (cluster: Cluster): unknown => (cluster.onOutage = () => store.forget());
  // A workload with a generator of its own gets no reads between the faults.
  const set = workloads.set();
  const workload = { ...set, generator: gen.mix([set.generator]) };
  const { results } = await run(
    { setUp },
    { workload, client: clientOf((_, operation) => store.apply(operation)) },
  );
  expect(results.firstViolationSeconds).toBeLessThan(2);
  expect(results.reasons[0]).toMatch(/; \d+ more faults, none of which was harsher/);
  expect(results.survival?.[0]?.data).toBe('undecided');
});

it('the reads between faults end a run at the outage that revealed a loss, but clear no earlier fault', async () => {
  const store = new MemoryStore('set');
  const setUp = (cluster: Cluster): unknown => (cluster.onOutage = () => store.forget());
  const client = clientOf((_, operation) => store.apply(operation));
  const { results } = await run({ setUp, stopAtFirstViolation: true }, { workload: 'set', client });
  // The newest of the lost writes has no other suspect.
  expect(results.reasons[0]).toMatch(/ after: all nodes killed at once at [\d.]+ s\.$/);
  expect(results.reasons.at(-1)).toMatch(/ after: all nodes killed at once at [\d.]+ s; .* more faults/);
  expect(results.survival?.at(-1)).toMatchObject({ name: 'kills of a majority', data: 'violated' });
});
