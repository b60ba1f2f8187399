import { expect, it } from 'vitest';

import type { Nemesis } from '../../runner/nemesis/interface/nemesis.ts';
import { nemesis, thoroughNemesis } from '../../runner/nemesis/make-nemesis.ts';
import { Cluster, run } from '../../runner/run/testing/scripted-cluster.test.support.ts';
import { useVirtualTime } from '../../util/virtual-time/use-virtual-time.test.support.ts';
import { seaworthyNemesis } from './seaworthy-nemesis.ts';

useVirtualTime();

it("Seaworthy's nemesis has two default faults that the general nemesis lacks", () => {
  expect(seaworthyNemesis().names.filter((name) => !nemesis().names.includes(name))).toEqual([
    'disk-freeze',
    'sequence-slow-clock',
  ]);
});

it("Seaworthy's nemesis repeats kills and sequences only in a thorough run", async () => {
  const countsOf = async (given: Nemesis): Promise<number[]> => {
    const plan = await given.planIn?.(new Cluster(), { seed: 1, timeLimitSeconds: 120, isOpenEnded: true });
    return ['kill', 'sequence-lagging'].map(
      (kind) => plan?.faults.filter(({ action }) => action.kind === kind).length ?? 0,
    );
  };
  expect(await countsOf(seaworthyNemesis())).toEqual([1, 1]);
  expect(await countsOf(nemesis())).toEqual([4, 2]);
  const [kills, sequences] = await countsOf(thoroughNemesis(seaworthyNemesis()));
  expect(kills).toBe(4);
  expect(sequences).toBeGreaterThan(2);
});

it.each([
  [{}, true],
  [{ stopAtFirstViolation: false }, false],
])(
  "Seaworthy's default nemesis stops the run at a lost write unless told otherwise (options: %o, stops: %s)",
  async (options, stops) => {
    const setUp = ({ store }: Cluster): unknown => setTimeout(() => store.forget(), 20_000);
    const { experiment, results } = await run(
      { setUp, ...options },
      { nemesis: seaworthyNemesis({ except: ['membership'] }) },
    );
    expect(results.verdict).toBe('invalid');
    expect(experiment.stoppedAtSeconds !== undefined).toBe(stops);
  },
);

it("Seaworthy's nemesis lets clients reach a deposed leader whose monotonic clock is slow", async () => {
  const slow = new Set<string>();
  let isAsked = false;
  const setUp = (cluster: Cluster): void => {
    const [setClock, resetClock] = [cluster.setClock.bind(cluster), cluster.resetClock.bind(cluster)];
    cluster.setClock = (node, setting) => {
      if (node === cluster.leader && setting.rate <= 0.2 && setting.clocks !== 'wall') slow.add(node);
      return setClock(node, setting);
    };
    cluster.resetClock = (node) => resetClock(node).then(() => void slow.delete(node));
  };
  const refuses = ({ leader }: Cluster, node: string): boolean => {
    isAsked ||= slow.has(node) && leader !== node;
    return false;
  };
  const { results } = await run(
    { setUp, refuses },
    { nemesis: seaworthyNemesis({ except: ['membership'] }) },
  );
  expect({ verdict: results.verdict, isAsked, slow: [...slow] }).toEqual({
    verdict: 'valid',
    isAsked: true,
    slow: [],
  });
});
