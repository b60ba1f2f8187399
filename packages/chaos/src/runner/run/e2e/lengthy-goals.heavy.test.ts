import { describe, expect, it } from 'vitest';

import { pauseFor } from '../../../util/pause-for.ts';
import { useVirtualTime } from '../../../util/virtual-time/use-virtual-time.test.support.ts';
import type { Client } from '../../clients/connection.ts';
import type { NodeExit } from '../../environment/environment.ts';
import { makeNemesis, nemesis } from '../../nemesis/make-nemesis.ts';
import { MemoryStore } from '../testing/memory-store.test.support.ts';
import { Cluster, run } from '../testing/scripted-cluster.test.support.ts';

useVirtualTime();

const LONGER = ['bare-majority', 'clock-restarts', 'slow-elections', 'stale-leader'].map(
  (name) => `sequence-${name}`,
);

it.each([1, 2, 3])(
  'a default run plays the longer sequences after its first pass (seed %i)',
  async (seed) => {
    const plan = await nemesis().planIn?.(new Cluster(), { seed, timeLimitSeconds: 30, isOpenEnded: true });
    const kinds = plan?.faults.map(({ action }) => action.kind) ?? [];
    expect(LONGER.filter((kind) => kinds.indexOf(kind) > kinds.indexOf('kill-all'))).toEqual(LONGER);
    expect(plan?.faults[kinds.indexOf('kill-all')]?.startMs).toBeLessThan(60_000);
    expect(kinds).not.toContain('sequence-catch-up');
  },
);

it('a test that excludes the group `sequence` gets none of the longer sequences', () => {
  expect(nemesis({ except: ['sequence'] }).names.join()).not.toContain('sequence');
});

it('a brief run leaves the longer sequences to a thorough run, and says so', async () => {
  const brief = makeNemesis({ except: ['membership'] }, { mustRecover: true });
  const { results } = await run({}, { nemesis: brief });
  expect(results.faults.windows.filter(({ kind }) => LONGER.includes(kind))).toEqual([]);
  expect(results.exposure?.notExercised.at(-1)).toMatch(/^only with --thorough: .*bare majority/);
});

describe.each(['register', 'counter', 'list-append'] as const)(
  'a default run of the workload %s',
  (workload) => {
    /** A node that resumes while it is cut off answers the waiting reads from the data that it had at its pause. */
    async function verdictOf(trustsLease: boolean): Promise<string> {
      const [store, frozen] = [new MemoryStore(workload), new Map<string, MemoryStore>()];
      let cluster: Cluster;
      const isCutOff = (node: string): boolean =>
        cluster.links.filter(({ from }) => from === node).length === 2;
      const setUp = (made: Cluster): void => {
        const pause = (cluster = made).pause.bind(made);
        made.pause = (node) => {
          const { lists, cells } = store;
          frozen.set(node, Object.assign(new MemoryStore(workload), structuredClone({ lists, cells })));
          return pause(node);
        };
      };
      const client: Client = ({ id }) => ({
        async invoke(operation, signal) {
          const hasWaited = cluster.paused.has(id);
          while (cluster.paused.has(id) && !signal.aborted) await pauseFor(20, signal);
          signal.throwIfAborted();
          const { f, value } = operation;
          const isRead =
            f === 'read' || (f === 'txn' && (value as string[][]).every(([step]) => step === 'r'));
          if (trustsLease && hasWaited && isRead && isCutOff(id))
            return (frozen.get(id) as MemoryStore).apply(operation);
          return cluster.down.has(id) || isCutOff(id) ? { type: 'fail' } : store.apply(operation);
        },
      });
      const { results } = await run({ setUp }, { workload, client, concurrency: 3 });
      expect(results.faults.windows.find(({ kind }) => kind === 'sequence-stale-leader')?.evidence).toMatch(
        /n1 paused; at \S+ m?s a read sent to n1; at \S+ m?s n1 resumed/,
      );
      return results.verdict;
    }

    it('passes a leader that confirms its role before a read', async () => {
      expect(await verdictOf(false)).toBe('valid');
    });

    // The other workloads allow stale reads by default.
    if (workload === 'register')
      it('finds a leader that answers a read as it resumes', async () => {
        expect(await verdictOf(true)).toBe('invalid');
      });
  },
);

it('a default run finds a node that discards its data when it starts with a wrong clock', async () => {
  const setUp = (cluster: Cluster): void => {
    const restart = cluster.restart.bind(cluster);
    cluster.restart = (node) => {
      if (cluster.down.has(node) && cluster.skewed.has(node)) cluster.store.forget();
      return restart(node);
    };
  };
  expect((await run({ setUp })).results.verdict).toBe('invalid');
});

describe('a node that exits by design when it starts with a wrong clock', () => {
  const setUp = (cluster: Cluster): void => {
    const restart = cluster.restart.bind(cluster);
    let onExit: (exit: NodeExit) => void;
    Object.assign(cluster, { watchExits: (listener: typeof onExit) => (onExit = listener) });
    cluster.restart = async (node) => {
      const refuses = cluster.down.has(node) && cluster.skewed.has(node);
      await restart(node);
      if (refuses) onExit({ node, description: `${node} exited with code 1`, exitCode: 1 });
    };
  };

  it('makes a default run invalid, and the summary has the line to add', async () => {
    const { results } = await run({ setUp });
    expect(results.verdict).toBe('invalid');
    expect(results.remarks?.join()).toContain("nemesis({ except: ['sequence-clock-restarts'] })");
  });

  it('passes with that line', async () => {
    const { results } = await run({ setUp }, { nemesis: nemesis({ except: ['sequence-clock-restarts'] }) });
    expect(results.verdict).toBe('valid');
  });
});
