import { readFileSync } from 'node:fs';

import { describe, expect, it } from 'vitest';

import { useVirtualTime } from '../../../util/virtual-time/use-virtual-time.test.support.ts';
import type { RoundPlan, Strike } from '../../nemesis/faults/random/draw-round.ts';
import type { FaultPlan } from '../../nemesis/interface/fault-plan.ts';
import type { RunParameters } from '../../nemesis/interface/nemesis.ts';
import { nemesis, thoroughNemesis, type NemesisOptions } from '../../nemesis/make-nemesis.ts';
import { addressOf } from '../../nemesis/testing/scripted-environment.test.support.ts';
import type { Experiment } from '../setup/experiment.ts';
import { candidateOf, simplerThan } from '../shrink/candidates.ts';
import { Cluster, run } from '../testing/scripted-cluster.test.support.ts';

useVirtualTime();

type Round = FaultPlan['faults'][number] & { readonly action: RoundPlan };

function clusterOf(size: number, cluster = new Cluster()): Cluster {
  cluster.nodes = Array.from({ length: size }, (_, at) => addressOf(`n${at + 1}`));
  cluster.leader = 'n1';
  return cluster;
}

async function planOf(options: NemesisOptions = {}, more: Partial<RunParameters> = {}, size = 3) {
  const made = options.faults === undefined ? nemesis(options) : thoroughNemesis(nemesis(options));
  const parameters = { seed: 1, timeLimitSeconds: 3600, ...more };
  const plan = (await made.planIn?.(clusterOf(size), parameters)) as FaultPlan;
  const rounds = plan.faults.filter(({ action }) => action.kind === 'random-round') as Round[];
  const kinds = new Set(rounds.flatMap(({ action }) => Object.keys(action.strikes)));
  const strikes = (kind: keyof RoundPlan['strikes']): Strike[] =>
    rounds.flatMap(({ action }) => action.strikes[kind] ?? []);
  return { plan, rounds, kinds: [...kinds].sort(), strikes };
}

/** The fields of a run that plays only these rounds. */
function playing(plan: FaultPlan, rounds: readonly Round[]): Partial<Experiment> {
  const faults = rounds.map((round, at) => ({
    ...round,
    startMs: 1000 + 11_000 * at,
    stopMs: 11_000 * (at + 1),
  }));
  return {
    nemesis: nemesis({ plan: { ...plan, faults } }),
    timeLimitSeconds: 10,
    ratePerSecond: 4,
    isOpenEnded: false,
  };
}

/** Calls `look` after each change of the cluster. */
function watch(cluster: Cluster, look: () => void): void {
  for (const method of ['kill', 'pause', 'cut', 'restart', 'resume'] as const) {
    const act = cluster[method].bind(cluster) as (argument: unknown) => Promise<void>;
    cluster[method] = (argument: unknown) => act(argument).then(look);
  }
}

describe('the plan of a run with a time limit', () => {
  it('gives about half of its remaining time to rounds that the seed determines', async () => {
    const { rounds } = await planOf();
    const roundsMs = rounds.reduce((sum, { startMs, stopMs }) => sum + stopMs - startMs, 0);
    expect(roundsMs / 3_600_000).toBeGreaterThan(0.3);
    expect(roundsMs / 3_600_000).toBeLessThan(0.6);
    expect((await planOf()).rounds).toEqual(rounds);
    expect((await planOf({}, { seed: 2 })).rounds).not.toEqual(rounds);
  });

  it('repeats the faults that a round cannot replace, and no others', async () => {
    const { plan } = await planOf();
    const countOf = (kind: string): number => plan.faults.filter(({ action }) => action.kind === kind).length;
    for (const kind of ['graceful-stop', 'rolling-restart', 'kill-all', 'sequence-lagging'])
      expect(countOf(kind), kind).toBeGreaterThan(10);
    for (const kind of ['pause', 'partition-halves']) expect(countOf(kind), kind).toBe(1);
  });

  it('varies the kinds, sizes and targets of the faults in its rounds', async () => {
    const { rounds, strikes } = await planOf();
    const shareOf = <Item>(items: readonly Item[], test: (item: Item) => boolean): number =>
      items.filter(test).length / items.length;
    expect(new Set(rounds.map(({ action }) => Object.keys(action.strikes).join())).size).toBe(14);
    // The geometric mean of 100 ms and a minute.
    expect(shareOf(strikes('clock'), ({ byMs = 0 }) => Math.abs(byMs) < 2450)).toBeCloseTo(0.5, 1);
    expect(shareOf(strikes('kill'), ({ target }) => target.prefer === 'leader')).toBeCloseTo(0.5, 1);
    expect(strikes('partition').some(({ afterMs }) => afterMs === 0)).toBe(true);
  });

  it.each<[NemesisOptions, string[]]>([
    [{ except: ['sequence-lagging'] }, []],
    [{ except: ['random-round'] }, []],
    [{ except: ['pause', 'clock-jump'] }, ['kill', 'partition']],
    [{ except: ['kill'] }, ['clock', 'partition', 'pause']],
    [{ faults: ['kill', 'pause-majority', 'pause'] }, ['pause']],
    [{ except: ['partition-leader'] }, ['clock', 'kill', 'pause']],
    [{ intervalMs: 5000 }, []],
    [{ faults: ['pause', 'partition'] }, ['partition', 'pause']],
    [{ faults: ['kill', 'kill-all'] }, ['kill']],
    [{ faults: ['kill'] }, []],
  ])('given the options %j, uses the kinds %j in its rounds', async (options, expected) => {
    const { kinds, plan } = await planOf(options);
    expect(kinds).toEqual(expected);
    expect(plan.faults.at(-1)?.stopMs).toBeGreaterThan(3_570_000);
  });

  it('kills no majority and cuts no link one way if the test excludes that', async () => {
    const { strikes } = await planOf({ except: ['kill-majority', 'partition-one-way'] });
    expect(strikes('kill').filter(({ share }) => share !== undefined)).toEqual([]);
    expect(new Set(strikes('partition').map(({ shape }) => shape))).toEqual(new Set(['both']));
  });

  it('never combines kills and partitions in one round for an application whose test lists its faults', async () => {
    const cluster = new Cluster();
    cluster.system = { ...cluster.system, leadership: 'none' };
    cluster.nodes = [
      { ...addressOf('api'), role: 'api' },
      { ...addressOf('db'), role: 'db', hasClients: false },
    ];
    const made = thoroughNemesis(nemesis({ faults: ['kill', 'kill-all', 'partition'] }));
    const { faults } = (await made.planIn?.(cluster, { seed: 1, timeLimitSeconds: 3600 })) as FaultPlan;
    const rounds = faults.filter(({ action }) => action.kind === 'random-round') as Round[];
    const kinds = new Set(rounds.map(({ action }) => Object.keys(action.strikes).join()));
    expect(kinds).toEqual(new Set(['kill', 'partition']));
  });

  it('has no rounds if the test demands a share of successful operations', async () => {
    expect((await planOf({}, { demandsAvailability: true })).rounds).toEqual([]);
  });

  it('repeats single kills between the rounds if a majority must keep running', async () => {
    const { plan, kinds } = await planOf({}, { keepsMajority: 'it has no disk' });
    expect(kinds).not.toContain('kill');
    expect(plan.faults.filter(({ action }) => action.kind === 'kill').length).toBeGreaterThan(30);
  });

  it('builds `random-round` from the other faults that the test lists, if there are any', async () => {
    expect((await planOf({ faults: ['random-round', 'pause'] })).kinds).toEqual(['pause']);
    expect((await planOf({ faults: ['random-round'] })).kinds).toEqual([
      'clock',
      'kill',
      'partition',
      'pause',
    ]);
  });
});

describe('a random round', () => {
  it.each([1, 2, 3, 5])('undoes all its faults in a cluster of %i nodes', async (size) => {
    const { plan, rounds } = await planOf({}, {}, size);
    let cluster!: Cluster;
    const setUp = (given: Cluster): unknown => (cluster = clusterOf(size, given));
    const { results } = await run({ setUp }, playing(plan, rounds.slice(0, 8)));
    expect(results.verdict).toBe('valid');
    expect(results.faults.windows.map(({ status }) => status)).toEqual(Array(8).fill('installed'));
    expect(cluster.isWhole).toBe(true);
  });

  it.each([3, 5])(
    'keeps a majority connected in a cluster of %i nodes if the test requires a majority',
    async (size) => {
      const { plan, rounds } = await planOf({}, { keepsMajority: 'it has no disk' }, size);
      const counts = new Set<number>();
      let isPausedAndCut = false;
      const setUp = (cluster: Cluster): void =>
        watch(clusterOf(size, cluster), () => {
          const isCut = (id: string, end: 'from' | 'to'): boolean =>
            cluster.links.filter((link) => link[end] === id).length === size - 1;
          const cut = cluster.nodes.map(({ id }) => id).filter((id) => isCut(id, 'from') || isCut(id, 'to'));
          counts.add(new Set([...cut, ...cluster.paused, ...cluster.down]).size);
          isPausedAndCut ||= cut.some((id) => cluster.paused.has(id));
        });
      await run({ setUp }, playing(plan, rounds.slice(0, 20)));
      expect(Math.max(...counts)).toBe((size - 1) / 2);
      expect(isPausedAndCut).toBe(true);
    },
  );

  it('passes replicas that keep their data only in memory if the test kills only single nodes', async () => {
    let copies = new Set<string>();
    const setUp = (cluster: Cluster): void => {
      copies = new Set(['n1', 'n2', 'n3']);
      const isUp = (id: string): boolean => !cluster.down.has(id) && !cluster.paused.has(id);
      const reaches = (a: string, b: string): boolean =>
        !cluster.links.some(({ from, to }) => [from, to].includes(a) && [from, to].includes(b));
      const copy = (): void => {
        for (const { id } of cluster.nodes)
          if (isUp(id) && [...copies].some((other) => isUp(other) && reaches(id, other))) copies.add(id);
      };
      let timer: NodeJS.Timeout | undefined;
      watch(cluster, () => {
        for (const id of cluster.down) copies.delete(id);
        clearTimeout(timer);
        timer = setTimeout(copy, 1000);
      });
    };
    const listed = thoroughNemesis(nemesis({ faults: ['kill', 'pause-majority', 'partition'] }));
    const { results } = await run(
      { setUp, refuses: () => copies.size === 0 },
      { nemesis: listed, timeLimitSeconds: 600, isOpenEnded: false, ratePerSecond: 2 },
    );
    expect(results.reasons).toEqual([]);
    expect(results.assumptions ?? []).toEqual([]);
  });

  it.each([0, 7000])(
    'soon lets a restarted node reach its peers for the %i ms that it needs',
    async (neededMs) => {
      const { plan, rounds } = await planOf({}, {}, 2);
      // A node of this cluster answers only once it has been in contact with its peer for long enough.
      const starts = new Map<string, { at: number; disturbedAt: number }>();
      let longestDisturbedMs = 0;
      const setUp = (cluster: Cluster): void => {
        const { system } = clusterOf(2, cluster);
        const restart = cluster.restart.bind(cluster);
        cluster.restart = (node) =>
          restart(node).then(
            () => void starts.set(node, { at: performance.now(), disturbedAt: performance.now() }),
          );
        const finishStarts = (): void => {
          const now = performance.now();
          for (const [node, start] of starts) {
            if (cluster.links.length > 0 || cluster.paused.size > 0) start.disturbedAt = now;
            else if (now - start.disturbedAt >= neededMs) starts.delete(node);
            if (cluster.down.has(node)) starts.delete(node);
            else longestDisturbedMs = Math.max(longestDisturbedMs, start.disturbedAt - start.at);
          }
        };
        const status: typeof system.status = async (url, ...rest) => {
          finishStarts();
          if (starts.has(url.slice('scripted:'.length))) throw new Error('still starting');
          return await system.status(url, ...rest);
        };
        cluster.system = { ...system, status };
        watch(cluster, finishStarts);
      };
      const overlapping = rounds.filter(
        ({ action: { strikes } }) => strikes.kill && (strikes.partition ?? strikes.pause),
      );
      await run({ setUp }, playing(plan, overlapping.slice(0, 30)));
      expect(longestDisturbedMs).toBeGreaterThan(1000);
      expect(longestDisturbedMs).toBeLessThan(2500);
    },
  );

  it('ends a time-limited run early if the system does not recover from the round', async () => {
    const { plan, rounds } = await planOf();
    let isStuck = false;
    const setUp = (cluster: Cluster): void =>
      watch(cluster, () => void (isStuck ||= cluster.paused.size > 0 && cluster.links.length > 0));
    const { results } = await run({ setUp, refuses: () => isStuck }, playing(plan, rounds.slice(0, 12)));
    expect(results.verdict).toBe('invalid');
    expect(results.faults.windows.length).toBeLessThan(12);
    expect(results.faults.windows.at(-1)?.description).toMatch(/^random .*pauses.*partitions/);
  });

  it('is shrunk by removing one kind of fault at a time', async () => {
    const { rounds } = await planOf();
    const round = rounds.find(({ action }) => Object.keys(action.strikes).join() === 'kill,pause') as Round;
    const simpler = simplerThan(candidateOf([{ ...round, lastedMs: 10_000 }]));
    expect(simpler.map(({ faults }) => (faults[0]?.action as RoundPlan | undefined)?.without)).toEqual([
      ['restarts'],
      ['pauses'],
      undefined,
    ]);
    expect(simplerThan(simpler[0] as (typeof simpler)[0])).toHaveLength(1);
  });
});

it('a thorough run ends after fifteen minutes even if restarts are slow', async () => {
  const setUp = (cluster: Cluster): void => {
    const restart = cluster.restart.bind(cluster);
    cluster.restart = (node) => new Promise((resolve) => setTimeout(() => resolve(restart(node)), 3000));
  };
  const begin = performance.now();
  const { results, folder } = await run({ setUp }, { nemesis: thoroughNemesis(nemesis()), ratePerSecond: 2 });
  const stored = JSON.parse(readFileSync(folder.file('plan'), 'utf8')) as FaultPlan;
  const played = results.faults.windows.map(({ id }) => id).filter((id) => !id.includes('.'));
  expect(results).toMatchObject({ verdict: 'valid', faults: { skipped: 0 } });
  // At this rate the long lag is never achieved, so the run ends with two more attempts of a minute each.
  expect(Math.abs((performance.now() - begin) / 60_000 - 15)).toBeLessThan(2.5);
  expect(stored.faults.map(({ id }) => id)).toEqual(played);
  expect(stored.faults.filter(({ action }) => action.kind === 'random-round').length).toBeGreaterThan(5);
});
