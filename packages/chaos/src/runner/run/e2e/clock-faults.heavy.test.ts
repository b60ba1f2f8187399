import { describe, expect, it } from 'vitest';

import { useVirtualTime } from '../../../util/virtual-time/use-virtual-time.test.support.ts';
import type { Capability, FaultClass, NodeAddress } from '../../environment/environment.ts';
import { hasEffect } from '../../history/fault-record.ts';
import { nemesis } from '../../nemesis/make-nemesis.ts';
import { addressOf } from '../../nemesis/testing/scripted-environment.test.support.ts';
import type { RunOutcome } from '../run-experiment.ts';
import type { Experiment } from '../setup/experiment.ts';
import { judgeHistory } from '../storing/judge-history.ts';
import { clientOf, runInMemory } from '../testing/memory-store.test.support.ts';
import { Cluster } from '../testing/scripted-cluster.test.support.ts';

useVirtualTime();

const ONE_NODE = [addressOf('n1')];
const APPLICATION = [
  { ...addressOf('db'), role: 'db', hasClients: false },
  { ...addressOf('api'), role: 'api' },
];
const PARTIAL = 'Declare the runtime.';
const NAMED = { nemesis: nemesis({ faults: ['clock-jump'] }), timeLimitSeconds: 20, isOpenEnded: false };

interface Traits {
  readonly nodes?: readonly NodeAddress[];
  /** Set if the server counts from 0 whenever the second changes, even to an earlier one. */
  readonly trustsClock?: boolean;
  readonly partialClocks?: string;
  /** A node whose clock cannot be set. */
  readonly fixed?: string;
}

/** The last node makes ids from the current second and a counter. */
function run(
  { nodes = ONE_NODE, trustsClock = false, partialClocks, fixed }: Traits,
  fields: Partial<Experiment> = {},
): Promise<RunOutcome> {
  const server = nodes.at(-1)?.id ?? '';
  const capability = (_: FaultClass, node?: string): Capability =>
    node !== undefined && node === fixed
      ? { available: false, reason: `the clock of ${node} cannot be set` }
      : { available: true };
  const cluster = Object.assign(new Cluster(), { nodes, partialClocks, capability });
  Object.assign(cluster, { system: { ...cluster.system, leadership: 'none' } });
  let [second, count] = [0, 0];
  return runInMemory({
    workload: 'unique-ids',
    nodes: nodes.map(({ id }) => id),
    makeEnvironment: async () => cluster,
    client: clientOf(() => {
      if (cluster.down.has(server) || cluster.paused.has(server)) return { type: 'fail' };
      const now = Math.floor((performance.now() + (cluster.skewed.get(server)?.offsetMs ?? 0)) / 1000);
      if (trustsClock ? now !== second : now > second) [second, count] = [now, 0];
      return { type: 'ok', value: `${second}-${count++}` };
    }),
    nemesis: nemesis(),
    timeLimitSeconds: 30,
    isOpenEnded: true,
    ratePerSecond: 10,
    minOperations: 10,
    ...fields,
  });
}

describe.each([
  ['a single node', ONE_NODE],
  ['a service of an application', APPLICATION],
])('the default faults, on %s that makes ids from its clock', (_, nodes) => {
  it.each([1, 2])('find the ids that repeat after a short step back (seed %i)', async (seed) => {
    expect((await run({ nodes, trustsClock: true }, { seed })).results.verdict).toBe('invalid');
  });

  it('find nothing if its time never goes back', async () => {
    const { results } = await run({ nodes });
    expect(results.verdict).toBe('valid');
    expect(results.survival).toContainEqual(expect.objectContaining({ name: 'clock faults', data: 'safe' }));
  });
});

it.each([1, 2, 3])('the short step back lands on times that the node has used (seed %i)', async (seed) => {
  const { windows } = (await run({}, { seed })).results.faults;
  const at = windows.findIndex(({ description }) => description.includes('set 2.0 s back'));
  expect((windows[at]?.from ?? 0) - (windows[at - 1]?.to ?? -Infinity)).toBeGreaterThan(1.99e9);
});

describe("a clock fault that may have missed the program's clock", () => {
  it('is listed as untested, and not as survived', async () => {
    const { results, history } = await run({ partialClocks: PARTIAL });
    expect(results.verdict).toBe('valid');
    expect(results.exposure?.notExercised).toContain(PARTIAL);
    expect(results.survival?.map(({ name }) => name)).not.toContain('clock faults');
    expect((await judgeHistory(history)).exposure).toEqual(results.exposure);
  });

  it('makes the run unknown if the test names it', async () => {
    const { results } = await run({ partialClocks: PARTIAL }, { ...NAMED, strict: true });
    expect(results.verdict).toBe('unknown');
    expect(results.assumptions).toMatchObject([{ code: 'partial_clocks', remedy: PARTIAL }]);
  });

  it('still counts if it finds a violation', async () => {
    const { results } = await run({ partialClocks: PARTIAL, trustsClock: true }, NAMED);
    expect(results.verdict).toBe('invalid');
  });
});

describe('a service whose clock cannot be set', () => {
  it('leaves the clock faults to the other services', async () => {
    const { results } = await run({ nodes: APPLICATION, fixed: 'db', trustsClock: true });
    expect(results.verdict).toBe('invalid');
  });

  it('is spared by clock faults and by the clock jumps of random rounds, and the summary says so', async () => {
    const long = { timeLimitSeconds: 300, isOpenEnded: false, ratePerSecond: 5 };
    const { results } = await run({ nodes: APPLICATION, fixed: 'db' }, long);
    const ofClocks = results.faults.windows.filter((fault) => hasEffect(fault, 'moves-clocks'));
    expect(new Set(ofClocks.flatMap(({ nodes }) => nodes))).toEqual(new Set(['api']));
    expect(results.exposure?.notExercised).toContain('the clock of db cannot be set');
  });
});
