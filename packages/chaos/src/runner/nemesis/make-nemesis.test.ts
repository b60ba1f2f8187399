import { shareOf } from '@seaworthy/test-support';
import { describe, expect, it, onTestFinished, vi } from 'vitest';

import { WITHOUT } from '../../util/heuristics.ts';
import type { Environment } from '../environment/environment.ts';
import { FAULT_KINDS } from './faults/kinds.ts';
import type { FaultPlan } from './interface/fault-plan.ts';
import type { Target } from './interface/fault.ts';
import type { RunParameters } from './interface/nemesis.ts';
import { nemesis, type NemesisOptions } from './make-nemesis.ts';
import { addressOf, ScriptedEnvironment } from './testing/scripted-environment.test.support.ts';
import { ScriptedMembers } from './testing/scripted-members.test.support.ts';

async function planOf(
  options: NemesisOptions,
  environment: Environment = new ScriptedEnvironment(),
  timeLimitSeconds = 90,
  seed = 1,
  more: Partial<RunParameters> = {},
): Promise<FaultPlan & { required: readonly string[] }> {
  const made = nemesis(options);
  const plan = (await made.planIn?.(environment, { seed, timeLimitSeconds, ...more })) as FaultPlan;
  return { ...plan, required: (await made.namesIn?.(environment)) ?? [] };
}

const kindsOf = ({ faults }: FaultPlan): Set<string> => new Set(faults.map(({ action }) => action.kind));
const shaping = (): Environment =>
  Object.assign(new ScriptedMembers(), {
    traffic: { unsupported: async () => undefined },
  }) as unknown as Environment;

/** The kinds in force at the start of each fault. */
function together({ faults }: FaultPlan): string[][] {
  return faults.map(({ startMs: atMs }) =>
    faults.filter(({ startMs, stopMs }) => startMs <= atMs && atMs < stopMs).map(({ action }) => action.kind),
  );
}

const seedsUpTo = (last: number): number[] => shareOf(Array.from({ length: last }, (_, at) => at + 1));

const OPEN = { isOpenEnded: true };

describe('nemesis()', () => {
  const victims = ({ faults }: FaultPlan, kind: string, leastMs = 0): unknown[] =>
    faults
      .filter(({ action, startMs, stopMs }) => action.kind === kind && stopMs - startMs >= leastMs)
      .map(({ action }) => (action as { target?: Target }).target)
      .filter((target) => target?.prefer === 'anybody')
      .map((target) => target?.node);
  const threeNodes = (leadership: 'elected' | 'none'): Environment => {
    const environment = new ScriptedEnvironment();
    environment.nodes = ['n1', 'n2', 'n3'].map(addressOf);
    environment.system = { ...environment.system, leadership };
    return environment;
  };

  const guessing = (): Environment =>
    Object.assign(threeNodes('none'), { relay: { leadsSince: () => undefined } });

  it.each([
    ['known', () => threeNodes('elected')],
    ['guessed', guessing],
  ])('aims the faults of a short run at a leader that is %s', async (_, environmentOf) => {
    const target = { prefer: 'leader' };
    for (let seed = 1; seed <= 20; seed++) {
      const { faults } = await planOf({ faults: ['partition-halves', 'kill'] }, environmentOf(), 15, seed);
      expect(faults.map(({ action }) => action)).toMatchObject([
        { kind: 'kill', target },
        { kind: 'partition-halves', target },
      ]);
    }
  });

  it.each<[string, NemesisOptions, () => Environment]>([
    ['isolation', { faults: ['partition'] }, () => threeNodes('none')],
    ['isolation', { faults: ['partition'] }, guessing],
    ['pause', {}, () => threeNodes('none')],
  ])(
    'lets the seed choose the target of the first %s if no leader is known (options: %j)',
    async (what, options, environmentOf) => {
      const hit = new Set<string | undefined>();
      for (let seed = 1; seed <= 12; seed++) {
        const { faults } = await planOf(options, environmentOf(), 10, seed, options.faults ? {} : OPEN);
        const { action } = faults.find(({ goal }) => goal?.startsWith(what)) ?? {};
        hit.add((action as { target?: Target }).target?.node);
      }
      expect(hit).toEqual(new Set(['n1', 'n2', 'n3']));
    },
  );

  it.each([45, 60, 120])(
    'isolates a guessed primary before another fault can depose it: %i s',
    async (seconds) => {
      for (const seed of seedsUpTo(20)) {
        const { faults } = await planOf({}, threeNodes('none'), seconds, seed);
        const goals = faults.map(({ goal }) => goal);
        expect(goals.find((goal) => goal?.endsWith(': n1'))).toBe('long isolation: n1');
        expect(goals.indexOf('long isolation: n1')).toBeLessThan(2);
      }
    },
  );

  it('isolates a guessed primary with the second fault of a short plan', async () => {
    for (const seed of seedsUpTo(20)) {
      const { faults } = await planOf({}, threeNodes('none'), 27, seed);
      expect(faults[1]?.goal).toBe('long isolation: n1');
    }
  });

  it('plans the default faults from mild to harsh, and then repeats the most effective ones', async () => {
    const { faults, timeLimitSeconds } = await planOf({}, threeNodes('elected'), 30, 1, OPEN);
    expect(faults.map(({ action }) => action.kind).join(' ')).toMatch(
      /^((?!sequence|kill-)\S+ )+(sequence-\w+ ){6}kill-all partition-one (sequence-\w+ ){3}.* kill-majority( sequence-\S+)*$/,
    );
    expect(faults.find(({ action }) => action.kind === 'kill-all')?.stopMs).toBeLessThan(40_000);
    expect(timeLimitSeconds).toBeLessThan(135);
  });

  it.each<[string, NemesisOptions, Partial<RunParameters>]>([
    ['that sets an interval', { intervalMs: 3000 }, {}],
    ['whose system needs a running majority', {}, { keepsMajority: 'the test waives durability' }],
  ])('leaves a second between the faults of a test %s', async (_, options, run) => {
    const { faults } = await planOf(options, threeNodes('elected'), 30, 1, { ...OPEN, ...run });
    const gaps = faults.slice(1).map(({ startMs }, at) => startMs - (faults[at]?.stopMs ?? 0));
    expect(Math.min(...gaps)).toBeGreaterThanOrEqual(1000);
  });

  it('leaves out a sequence that a self-test switches off', async () => {
    vi.stubEnv(WITHOUT, 'sequence-clock');
    onTestFinished(() => void vi.unstubAllEnvs());
    const kinds = kindsOf(await planOf({}, threeNodes('elected'), 30, 1, OPEN));
    expect([kinds.has('sequence-clock'), kinds.has('sequence-leaders')]).toEqual([false, true]);
  });

  it('plans a fault by its effects, whatever its name', async () => {
    const planNamed = async (name: string): Promise<string> => {
      const own = {
        name,
        effects: ['stops'],
        start: () => null,
        evidence: () => 'seen',
        stop: () => null,
      } as const;
      return JSON.stringify((await planOf({ faults: [own] })).faults).replaceAll(`"${name}"`, '');
    };
    expect(await planNamed('crash')).toBe(await planNamed('kill'));
    expect(await planNamed('crash')).toContain('kill: the leader');
  });

  it('reduces a group of faults to the kinds that fit the system', async () => {
    const { required } = await planOf({ faults: ['partition'] }, threeNodes('none'));
    expect(required).toContain('partition-one');
    expect(required).not.toContain('partition-leader');
  });

  it.each([1, 2, 3])('aims each named kind of fault at every node in turn: seed %i', async (seed) => {
    const plan = await planOf({ faults: ['partition-one', 'kill'] }, new ScriptedEnvironment(), 90, seed);
    for (const kind of ['partition-one', 'kill'])
      expect(victims(plan, kind).slice(0, 5).sort()).toEqual(plan.nodes);
  });

  it.each([1, 2, 3])('kills and isolates every node by default: seed %i', async (seed) => {
    const plan = await planOf({}, threeNodes('elected'), 90, seed, OPEN);
    for (const kind of ['partition-one', 'kill'])
      expect(victims(plan, kind).slice(0, 3).sort()).toEqual(plan.nodes);
  });

  it.each([1, 2, 3])('gives every node a long isolation if the leader is unknown: seed %i', async (seed) => {
    const plan = await planOf({}, threeNodes('none'), 90, seed, OPEN);
    expect(victims(plan, 'partition-one', 12_000).sort()).toEqual(plan.nodes);
    expect(victims(plan, 'kill').slice(0, 3).sort()).toEqual(plan.nodes);
    expect(Math.max(...plan.faults.map(({ stopMs }) => stopMs))).toBeLessThanOrEqual(
      1000 * plan.timeLimitSeconds,
    );
  });

  it.each([1, 2, 3])('plans all of FAULT_KINDS, latency and overlapping faults: seed %i', async (seed) => {
    const plan = await planOf({ faults: ['single'], overlap: 2 }, shaping(), 90, seed, OPEN);
    expect([...kindsOf(plan)]).toEqual(expect.arrayContaining([...FAULT_KINDS, 'latency']));
    expect(together(plan).filter((kinds) => kinds.length === 2).length).toBeGreaterThanOrEqual(4);
    for (const { startMs, stopMs } of plan.faults) expect(stopMs - startMs).toBeGreaterThan(2300);
    expect(Math.max(...plan.faults.map(({ stopMs }) => stopMs))).toBeLessThan(
      1000 * plan.timeLimitSeconds - 2000,
    );
  });

  it('plans every fault of the group `single` if the run has no time limit', async () => {
    for (const seed of seedsUpTo(30))
      expect((await planOf({ faults: ['single'], overlap: 2 }, shaping(), 30, seed, OPEN)).leftOut).toEqual(
        [],
      );
  });

  it('moves monotonic clocks only for a system that asks for it', async () => {
    const environment = new ScriptedEnvironment();
    expect(JSON.stringify(await planOf({ faults: ['clock'] }, environment))).not.toContain('monotonic');
    environment.system = { ...environment.system, clocks: 'wall-and-monotonic' };
    expect(JSON.stringify(await planOf({ faults: ['clock'] }, environment))).toContain('monotonic');
  });

  it('leaves out the default faults that the system does not support, and says why', async () => {
    const environment = new ScriptedEnvironment();
    environment.nodes = ['n1', 'n2'].map(addressOf);
    environment.system = { ...environment.system, leadership: 'none' };
    const plan = await planOf({ faults: ['single'] }, environment, 20);
    expect(Object.fromEntries(plan.leftOut.map(({ kind, reason }) => [kind, reason]))).toMatchObject({
      'partition-leader':
        "scripted has no leader that the runner knows of; the system's `status` can name one",
      'partition-bridge': 'it needs at least 3 nodes',
      'member-add': 'the environment local cannot add or remove nodes',
      latency: expect.stringContaining('cannot be delayed') as string,
      'clock-drift': expect.stringContaining('the time limit is too short') as string,
    });
    expect(new Set(plan.required)).toEqual(kindsOf(plan));
  });

  it('overlaps named faults if there is no time to run them one after another', async () => {
    const faults = ['partition-one', 'kill', 'pause'];
    for (let seed = 1; seed <= 20; seed++) {
      const plan = await planOf({ faults, overlap: 2 }, undefined, 15, seed);
      expect(kindsOf(plan)).toEqual(new Set(faults));
      expect(Math.max(...plan.faults.map(({ stopMs }) => stopMs))).toBeLessThan(15_000);
      expect(together(plan).filter((kinds) => kinds.includes('kill') && kinds.includes('pause'))).toEqual([]);
    }
  });

  it('prolongs a run without a time limit just enough to fit each named kind of fault', async () => {
    const lengthOf = async (seconds: number): Promise<number> =>
      (await planOf({ faults: ['partition-one', 'kill', 'pause'] }, undefined, seconds, 1, OPEN))
        .timeLimitSeconds;
    expect([await lengthOf(30), await lengthOf(10)]).toEqual([30, 16]);
  });

  it.each(['latency', 'network'])('refuses %s if the environment does not support it', async (name) => {
    await expect(planOf({ faults: ['kill', name] })).rejects.toThrow(
      /^nemesis: cannot inject latency.*'kill'/s,
    );
  });

  it('sets up disks and clocks by default, but not for the group `single`', () => {
    expect(nemesis().facilities?.toSorted()).toEqual(['clock', 'disk']);
    expect(nemesis({ except: ['kill'] }).names.join()).not.toMatch(/kill|power|lagging|restarts/);
    expect(nemesis({ faults: ['single'] }).facilities).toEqual([]);
    expect(
      nemesis({ faults: ['single'] }).names.filter((name) => /all|disk|power|cpu|flip|truncate/.test(name)),
    ).toEqual([]);
    expect(nemesis({ faults: ['disk', 'clock'] }).facilities?.toSorted()).toEqual(['clock', 'disk']);
    expect(nemesis({ faults: ['clock'], except: ['clock-drift'] }).names).not.toContain('clock-drift');
  });

  it.each([
    ['power-loss', undefined, 'power-loss-all power-loss-majority sequence-power-losses'],
    ['power-loss', ['disk'], 'power-loss power-loss-all'],
    ['power-loss', ['power-loss-all'], ''],
    ['kill-all', undefined, 'kill-all power-loss-all'],
    ['pause', undefined, 'pause sequence-pauses sequence-slow-elections sequence-stale-leader'],
    ['partition-one', undefined, 'partition-one'],
  ])(
    'also excludes the faults that contain an excluded fault (except: %s, faults: %j)',
    (name, faults, excluded) => {
      const left = nemesis({ faults, except: [name] }).names;
      expect(
        nemesis({ faults })
          .names.filter((one) => !left.includes(one))
          .join(' '),
      ).toBe(excluded);
    },
  );

  it('overlaps only faults that use different resources', async () => {
    const faults = [
      'partition-one',
      'partition-halves',
      'latency',
      'kill',
      'pause',
      'kill-all',
      'member-add',
    ];
    const seen = together(await planOf({ faults, overlap: 4 }, shaping(), 300)).map((kinds) =>
      kinds.join(' '),
    );
    expect(seen).toContainEqual(expect.stringMatching(/^latency partition-\w+ kill$/));
    for (const kinds of seen) expect(kinds).toMatch(/^(\S+|latency partition-\w+( kill| pause)?)$/);
  });

  it('makes faults longer on request, and for a system that is slow to elect', async () => {
    const environment = new ScriptedEnvironment();
    const shortest = ({ faults }: FaultPlan): number =>
      Math.min(...faults.map(({ startMs, stopMs }) => stopMs - startMs));
    expect(
      shortest(await planOf({ faults: ['kill'], intervalMs: 12_000 }, environment, 600)),
    ).toBeGreaterThan(9000);
    environment.system = { ...environment.system, electionTimeoutMs: 4000 };
    expect(shortest(await planOf({ faults: ['kill'] }, environment, 600))).toBeGreaterThan(9000);
  });

  it('can plan a run of six hours, and can reuse the stored plan', async () => {
    const { required, ...plan } = await planOf({ overlap: 2 }, shaping(), 6 * 3600);
    expect(plan.leftOut.filter(({ lacksTime }) => lacksTime)).toEqual([]);
    expect(plan.faults.at(-1)?.stopMs).toBeGreaterThan(6 * 3600_000 - 20_000);
    const again = await planOf({ plan: JSON.parse(JSON.stringify(plan)) as FaultPlan }, shaping(), 1, 99);
    // A stored plan is played in full, so none of its faults is marked as a filler.
    const whole = plan.faults.map(({ isFiller: _, ...fault }) => fault);
    expect([JSON.stringify(again.faults), again.required]).toEqual([JSON.stringify(whole), required]);
  });

  it.each([
    [{ faults: ['kil'] }, 'the nearest known one is "kill"'],
    [{ faults: 'kill' }, 'nemesis.faults: expected a list'],
    [{ faults: [{ name: 'mine' }] }, 'fault.start: expected a function'],
    [{ overlap: 0 }, 'nemesis.overlap'],
    [{ fault: [] }, 'unknown field "fault"'],
    [{ plan: { faults: [] } }, 'nemesis.plan.seed'],
  ])('refuses %j', (options, text) => {
    expect(() => nemesis(options as NemesisOptions)).toThrow(text);
  });
});

it.each(['disk', 'clock'])(
  'nemesis() does not set up the %s facility if the faults of that group are excluded',
  (group) => {
    const without = nemesis({ except: [group] });
    expect([...(without.facilities ?? []), ...(without.thorough?.().facilities ?? [])]).not.toContain(group);
  },
);
