import { readFileSync } from 'node:fs';

import { expect, it } from 'vitest';

import { pauseFor } from '../../../util/pause-for.ts';
import { useVirtualTime } from '../../../util/virtual-time/use-virtual-time.test.support.ts';
import type { FaultPlan } from '../../nemesis/interface/fault-plan.ts';
import { nemesis, thoroughNemesis } from '../../nemesis/make-nemesis.ts';
import type { Experiment } from '../setup/experiment.ts';
import { Cluster, run } from '../testing/scripted-cluster.test.support.ts';

useVirtualTime();

const thorough = (faults?: string[]): Partial<Experiment> => ({
  nemesis: thoroughNemesis(nemesis({ faults })),
});
const limited = (timeLimitSeconds: number): Partial<Experiment> => ({ timeLimitSeconds, isOpenEnded: false });

async function planOf(timeLimitSeconds: number, faults?: string[]): Promise<FaultPlan> {
  const parameters = { seed: 1, timeLimitSeconds };
  return (await thorough(faults).nemesis?.planIn?.(new Cluster(), parameters)) as FaultPlan;
}

it('a thorough run passes a correct cluster and lists what it could not exercise', async () => {
  const { results } = await run({}, { ...thorough(), ratePerSecond: 2 });
  expect(results).toMatchObject({ verdict: 'valid', faults: { skipped: 0 } });
  expect(results.exposure?.notExercised).toEqual([
    'the run did not achieve a crash after a long lag',
    'not tried: power loss, slow or lossy link, disk fault',
  ]);
});

it('after its pass, a thorough run plays random rounds and the faults that rounds cannot replace', async () => {
  const { faults } = await planOf(900);
  const kindsOf = (areFillers: boolean): string[] =>
    faults.filter(({ isFiller = false }) => isFiller === areFillers).map(({ action }) => action.kind);
  const sequences = kindsOf(false).filter((kind) => kind.startsWith('sequence-'));
  expect(sequences).toContain('sequence-slow-elections');
  expect(new Set(kindsOf(true))).toEqual(
    new Set(['random-round', ...sequences, 'kill-all', 'graceful-stop', 'rolling-restart']),
  );
});

it('a thorough run raises the write rate until a node lags far behind', async () => {
  const { results } = await run({}, { ...thorough(['sequence-catch-up']), ...limited(5) });
  expect(results.verdict).toBe('valid');
  expect(results.exposure?.notExercised.join()).not.toContain('long lag');
});

it('a thorough run finds a cluster that elects no second leader while a node is down', async () => {
  let isStuck = false;
  const refuses = ({ down, links }: Cluster): boolean =>
    (isStuck = down.size > 0 && (isStuck || links.length > 0));
  const { results } = await run(
    { refuses },
    { ...thorough(['sequence-bare-majority']), ...limited(5), tolerates: 1 },
  );
  expect(results.verdict).toBe('invalid');
  expect(results.reasons.join()).toContain('tolerates: 1');
});

it("sequence-clock-restarts leaves the run inconclusive if a restart corrects the node's clock", async () => {
  const fields = { ...thorough(['sequence-clock-restarts']), ...limited(5) };
  const setUp = (cluster: Cluster): void => {
    const restart = cluster.restart.bind(cluster);
    cluster.restart = (node) => cluster.resetClock(node).then(() => restart(node));
  };
  expect((await run({}, fields)).results.verdict).toBe('valid');
  expect((await run({ setUp }, fields)).results.verdict).toBe('unknown');
});

it('a run plays all repetitions of a stored plan, even on a slow machine', async () => {
  const drawn = await planOf(60, ['sequence-restarts']);
  const counted = drawn.faults
    .slice(0, 3)
    .map((fault) => ({ ...fault, action: { ...fault.action, isRepeat: true, repetitions: 6 } }));
  let restarts = 0;
  const setUp = (cluster: Cluster): void => {
    const restart = cluster.restart.bind(cluster);
    cluster.restart = async (node) => {
      if (cluster.down.has(node)) restarts++;
      await pauseFor(10_000, new AbortController().signal);
      await restart(node);
    };
  };
  await run(
    { setUp },
    { nemesis: nemesis({ plan: { ...drawn, faults: counted } }), ...limited(30), ratePerSecond: 2 },
  );
  expect(restarts).toBe(3 * 6 * 2);
});

it('a thorough run keeps a fault on a minority of nodes active until the system serves again', async () => {
  let [since, hasRecovered] = [0, false];
  const refuses = ({ down }: Cluster): boolean => {
    if (down.size === 0) since = performance.now();
    hasRecovered ||= performance.now() - since > 20_000;
    return down.size > 0 && !hasRecovered;
  };
  await run({ refuses }, { ...thorough(['kill']), ...limited(5) });
  expect(hasRecovered).toBe(true);
});

it('a thorough run ends at its time limit even if some goals are unmet', async () => {
  const begin = performance.now();
  const { results, folder } = await run({}, { ...thorough(), ...limited(15) });
  const stored = JSON.parse(readFileSync(folder.file('plan'), 'utf8')) as FaultPlan;
  expect(stored.faults.map(({ id }) => id)).toEqual(results.faults.windows.map(({ id }) => id));
  expect(performance.now() - begin).toBeLessThan(45_000);
  expect(results.verdict).toBe('valid');
  expect(results.exposure?.notExercised.join()).toContain('election by a bare majority');
});

it('thoroughNemesis refuses a nemesis that draws no plan', async () => {
  const own = { names: ['own'], run: () => Promise.resolve() };
  for (const given of [
    own,
    { ...nemesis(), run: own.run },
    nemesis({ faults: [] }),
    nemesis({ plan: await planOf(30) }),
  ])
    expect(() => thoroughNemesis(given)).toThrow('thorough: requires the default faults or a list of faults');
});
