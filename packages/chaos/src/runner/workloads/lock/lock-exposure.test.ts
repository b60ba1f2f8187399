import { expect, it } from 'vitest';

import { pauseFor } from '../../../util/pause-for.ts';
import { useVirtualTime } from '../../../util/virtual-time/use-virtual-time.test.support.ts';
import { nemesis } from '../../nemesis/make-nemesis.ts';
import { addressOf, ScriptedEnvironment } from '../../nemesis/testing/scripted-environment.test.support.ts';
import { clientOf, MemoryStore, runInMemory } from '../../run/testing/memory-store.test.support.ts';
import { workloads } from '../workloads.ts';

useVirtualTime();

class OneNode extends ScriptedEnvironment {
  override nodes = [addressOf('n1')];
  override leader = 'n1';

  override async restart(node: string): Promise<void> {
    await pauseFor(200, new AbortController().signal);
    await super.restart(node);
  }
}

it.each([
  [['kill'], 'unknown'],
  [['kill', 'sequence-restarts'], 'valid'],
])(
  'the rule exposure judges a run whose lease expires while the only node is down (faults: %j, verdict: %s)',
  async (faults, verdict) => {
    const [cluster, store] = [new OneNode(), new MemoryStore('lock')];
    const { results } = await runInMemory({
      nodes: ['n1'],
      workload: workloads.lock({ leaseMs: 1500 }),
      makeEnvironment: () => Promise.resolve(cluster),
      client: clientOf((node, operation) =>
        cluster.down.has(node) ? { type: 'fail' } : store.apply(operation),
      ),
      nemesis: nemesis({ faults }),
      timeLimitSeconds: 30,
      concurrency: 3,
      ratePerSecond: 100,
    });
    expect(results.rules).toContainEqual(expect.objectContaining({ name: 'exposure', verdict }));
  },
);
