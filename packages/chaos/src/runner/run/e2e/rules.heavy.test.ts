import { readFile } from 'node:fs/promises';

import { describe, expect, it } from 'vitest';

import { pauseFor } from '../../../util/pause-for.ts';
import { useVirtualTime } from '../../../util/virtual-time/use-virtual-time.test.support.ts';
import type { Client } from '../../clients/connection.ts';
import { gen } from '../../generators/gen.ts';
import type { Json, Operation, Outcome } from '../../history/operation.ts';
import type { Nemesis } from '../../nemesis/interface/nemesis.ts';
import { renderJunit } from '../../report/junit.ts';
import { renderMarkdown } from '../../report/markdown.ts';
import type { WorkloadDefinition } from '../../workloads/workload.ts';
import { workloads } from '../../workloads/workloads.ts';
import { summarize } from '../output/summary.ts';
import { clientOf, faultAfter, MemoryStore, runInMemory } from '../testing/memory-store.test.support.ts';

useVirtualTime();

const NODES = ['n1', 'n2', 'n3'];
const READ_ONLY: Outcome = { type: 'fail', error: 'read-only' };
const set = (convergenceMs = 0): WorkloadDefinition => workloads.set({ keys: 2, convergenceMs });

/** A set whose reads at one node are changed by `change`. */
function setWith(node: string, change: (elements: Json[], store: MemoryStore) => Outcome) {
  const store = new MemoryStore('set');
  return clientOf((id, operation) => {
    const outcome = store.apply(operation);
    return id === node && operation.f === 'read' ? change(outcome.value as Json[], store) : outcome;
  });
}

describe('the rule convergence', () => {
  const lacksFirst = (elements: Json[]): Outcome => ({
    type: 'ok',
    value: elements.filter((one) => one !== 1),
  });

  it.each(NODES)('finds the element that %s permanently lacks', async (node) => {
    const { results } = await runInMemory({ workload: set(), client: setWith(node, lacksFirst) });
    expect(results.verdict).toBe('invalid');
    expect(results.reasons.join()).toMatch(
      new RegExp(`convergence: the nodes never agreed on set.*${node} lacks 1,`),
    );
  });

  it('waits for a lagging replica, and lets nodes return a set in any order', async () => {
    const seen = new Set<string>();
    const client = setWith('n2', (elements) => {
      const isFirst = seen.size < seen.add(JSON.stringify(elements)).size;
      return { type: 'ok', value: isFirst ? elements.slice(1) : elements.toReversed() };
    });
    const { results } = await runInMemory({ workload: set(60_000), client });
    expect(results.verdict).toBe('valid');
    expect(results.exposure?.exercised).toContain('final reads on 3 nodes');
  });

  it('leaves out a standby that never served reads, and says so', async () => {
    const { results } = await runInMemory({ workload: set(), client: setWith('n3', () => READ_ONLY) });
    expect(results.verdict).toBe('valid');
    expect(results.exposure?.notExercised).toContain('no final read succeeded on n3');
  });

  it.each([
    [[], 'invalid', 'liveness: n3, which served reads before the faults, served no read'],
    [['liveness'], 'unknown', 'n3 served reads before'],
    [['convergence'], 'valid', ''],
  ] as const)(
    'judges a node that no longer serves reads (waived rules: %j, verdict: %s)',
    async (waive, verdict, reason) => {
      let isBroken = false;
      const client = setWith('n3', (value) => (isBroken ? READ_ONLY : { type: 'ok', value }));
      const { results } = await runInMemory({
        workload: set(),
        client,
        waive,
        startTimeoutMs: 2000,
        nemesis: faultAfter(400, () => (isBroken = true)),
      });
      expect(results.verdict).toBe(verdict);
      expect(results.reasons.join()).toContain(reason);
    },
  );

  const own = (checker: WorkloadDefinition['checker']): WorkloadDefinition => ({
    name: 'own',
    done: 'acknowledged',
    generator: ({ unique }) => ({ f: 'add', value: unique() }),
    final: { f: 'read' },
    convergenceMs: 0,
    checker,
  });

  it('applies to a custom workload too, whose checker still gets only one final read', async () => {
    const reads: number[] = [];
    const workload = own((operations) => (reads.push(operations.filter(({ f }) => f === 'read').length), []));
    const { results } = await runInMemory({ workload, client: setWith('n3', lacksFirst) });
    expect(results.verdict).toBe('invalid');
    expect(reads).toEqual([1]);
  });

  it('is inconclusive if the answers may differ only in node-specific details', async () => {
    const fields = { workload: own(() => []), client: clientOf((node) => ({ type: 'ok', value: { node } })) };
    expect((await runInMemory(fields)).results.reasons).toEqual([
      expect.stringContaining('or waive convergence'),
    ]);
    const { experiment, results } = await runInMemory({ ...fields, waive: ['convergence'] });
    expect(summarize(experiment, results, '')).toContain(
      'VALID: no violation found in a store in memory; the test waives convergence.',
    );
  });
});

describe('the rule liveness', () => {
  /** A set that refuses the writes for which `refuses` is true once the fault has ended. */
  function run(
    refuses: (node: string, sinceFault: number) => boolean,
    fields = {},
    before: (node: string) => boolean = () => false,
  ) {
    const store = new MemoryStore('set');
    let sinceFault: number | undefined;
    const client = clientOf((node, operation) =>
      operation.f === 'add' && (sinceFault === undefined ? before(node) : refuses(node, sinceFault++))
        ? READ_ONLY
        : store.apply(operation),
    );
    const nemesis = faultAfter(400, () => (sinceFault = 0));
    return runInMemory({ workload: set(), client, nemesis, startTimeoutMs: 1500, ...fields });
  }

  it('finds a system that serves reads but never accepts a write again', async () => {
    const { results } = await run(() => true);
    expect(results.reasons).toEqual([
      expect.stringMatching(/^liveness: the system took no write .*"read-only"/),
    ]);
    expect(results).toMatchObject({ verdict: 'invalid', recoveries: [{ milliseconds: null }] });
  });

  it('finds a node that stays read-only although all nodes accepted writes before', async () => {
    const { results } = await run((node) => node === 'n2');
    expect(results).toMatchObject({
      verdict: 'invalid',
      reasons: [expect.stringMatching(/^liveness: n2, which/)],
    });
  });

  it('waits for a recovery that takes longer than the quiet phase', async () => {
    const { results } = await run((_, sinceFault) => sinceFault < 600, { startTimeoutMs: 60_000 });
    expect(results.verdict).toBe('valid');
  });

  it('waits for a node whose only writes since the fault are still under way', async () => {
    const store = new MemoryStore('set');
    let hangsUntil = 0;
    const client: Client = ({ id }) => ({
      invoke: async (operation) => {
        if (id !== 'n2' || operation.f !== 'add' || performance.now() >= hangsUntil)
          return store.apply(operation);
        await pauseFor(hangsUntil - performance.now(), new AbortController().signal);
        return { type: 'info' };
      },
    });
    const nemesis = faultAfter(400, () => (hangsUntil = performance.now() + 1000));
    expect((await runInMemory({ workload: set(), client, nemesis })).results.reasons).toEqual([]);
  });

  it('allows a failover to change which node accepts writes', async () => {
    const { results } = await run(
      (node) => node !== 'n2',
      {},
      (node) => node !== 'n1',
    );
    expect(results.verdict).toBe('valid');
  });

  it('can be waived', async () => {
    const { results } = await run(() => true, { waive: ['liveness'] });
    expect(results).toMatchObject({ verdict: 'valid', waived: ['liveness'] });
  });

  it('is inconclusive if the workload stops writing before the last fault ends', async () => {
    const adds = gen.limit(50, ({ unique }) => ({ f: 'add', key: 'k', value: unique() }));
    const { results } = await run(() => false, {
      workload: { ...set(), generator: gen.phases(adds, { f: 'read', key: 'k' }) },
    });
    expect(results).toMatchObject({
      verdict: 'unknown',
      reasons: [expect.stringContaining('too few writes were tried')],
    });
  });

  describe.each([
    ['before the quiet phase', 0],
    ['in the quiet phase', 400],
  ])('after a recovery, if the generator ends %s', (_, waitMs) => {
    async function verdictOf(lastOutcome: Outcome): Promise<string> {
      const adds = gen.limit(450, ({ unique }) => ({ f: 'add', value: unique() }));
      const last = gen.limit(5, { f: 'cas', value: [1, 2] });
      const { results } = await runInMemory({
        workload: {
          name: 'own',
          done: 'acknowledged',
          generator: gen.phases(adds, gen.sleep(waitMs), last),
          checker: () => [],
        },
        client: clientOf((_node, { f }) => (f === 'cas' ? lastOutcome : { type: 'ok' })),
        timeLimitSeconds: 0.4,
        quietMs: 1000,
      });
      return results.verdict;
    }

    it('holds although the last compare-and-sets did not match', async () => {
      expect(await verdictOf({ type: 'ok', value: false })).toBe('valid');
    });

    it('is inconclusive if the last writes failed', async () => {
      expect(await verdictOf(READ_ONLY)).toBe('unknown');
    });
  });
});

describe('the rule crashes', () => {
  const crashing: Nemesis = {
    names: [],
    run: async ({ recorder }) =>
      recorder.note({
        kind: 'crash',
        node: 'n2',
        description: 'n2 exited with code 134',
        log: ['panic: <b>'],
      }),
  };
  const fields = () => ({
    workload: set(),
    client: setWith('', () => READ_ONLY),
    nemesis: crashing,
    timeLimitSeconds: 0.3,
  });

  it.each([
    [[], 'invalid'],
    [['crashes'], 'valid'],
  ] as const)(
    "shows a crash with the end of the node's log (waived rules: %j, verdict: %s)",
    async (waive, verdict) => {
      const { experiment, results, folder } = await runInMemory({ ...fields(), waive });
      expect(results.verdict).toBe(verdict);
      expect(summarize(experiment, results, '')).toMatch(
        /Crashes: +n2 exited with code 134.*\n +\| panic: <b>/,
      );
      expect(await readFile(folder.file('report'), 'utf8')).toContain('n2 exited with code 134');
    },
  );

  it('quotes the error in JUnit and in Markdown', async () => {
    const run = await runInMemory(fields());
    expect(renderJunit([run])).toMatch(/<failure [^>]*>n2 exited[^<]*panic: &#60;b&#62;<\/failure>/);
    expect(renderMarkdown([run])).toMatch(/- Crash: .*\n {2}- `panic: <b>`/);
  });
});

describe('the rule durability', () => {
  const onlyWrites = ({ value }: Operation): boolean => (value as string[][]).every(([f]) => f !== 'r');

  it('finds lost commits even if the isolation level allows such losses', async () => {
    const store = new MemoryStore('list-append');
    const client = clientOf((_, operation) =>
      onlyWrites(operation) ? { type: 'ok', value: operation.value } : store.apply(operation),
    );
    const { results, history } = await runInMemory({
      // Use few keys. A check keeps only the first ten losses that it finds, and with more keys, the final read that
      // ends first might reveal only late losses.
      workload: workloads['list-append']({
        isolation: 'read-committed',
        convergenceMs: 0,
        keys: 2,
        writesPerKey: 1000,
      }),
      client,
    });
    expect(results).toMatchObject({ verdict: 'invalid', checks: [{ verdict: 'valid' }] });
    expect(results.reasons[0]).toMatch(/^durability: append of \d+ to key \d+ was committed and is lost/);
    const faultAt = history.find(({ f }) => f === 'start')?.time ?? 0;
    expect(results.firstViolationSeconds).toBeLessThan(faultAt / 1e9);
  });

  it('counts the lost elements of a set without failing the run if the rule is waived', async () => {
    const store = new MemoryStore('set');
    const nemesis = faultAfter(200, () => store.forget());
    const client = clientOf((_, operation) => store.apply(operation));
    const { results } = await runInMemory({ workload: set(), client, nemesis, waive: ['durability'] });
    expect(results.verdict).toBe('valid');
    expect(results.checks[0]?.counts?.['lost']).toBeGreaterThan(50);
  });
});

describe('the rule exposure', () => {
  const locks = () => {
    const store = new MemoryStore('lock');
    return {
      store,
      fields: { workload: workloads.lock(), client: clientOf((_, operation) => store.apply(operation)) },
    };
  };

  it('holds locks through a fault, and so finds a server that forgets them', async () => {
    const { store, fields } = locks();
    // Forget only the locks that are held for a long time. Locks that are released at once would reveal the loss only
    // by luck.
    const forget = (): void => {
      for (const key of store.cells.keys()) if ((key as string).startsWith('held')) store.cells.delete(key);
    };
    const { results } = await runInMemory({ ...fields, nemesis: faultAfter(400, forget) });
    expect(results.reasons).toContainEqual(
      expect.stringMatching(/acquired held_\d+ while process \d held it/),
    );
  });

  it('is inconclusive if no lock was held through a fault', async () => {
    const { results } = await runInMemory({ ...locks().fields, concurrency: 1, nemesis: faultAfter(40) });
    expect(results).toMatchObject({
      verdict: 'unknown',
      reasons: [expect.stringContaining('no lock was held through a fault')],
    });
  });

  it('lists the nodes that had no fault, and the nodes that no client could reach', async () => {
    const store = new MemoryStore('set');
    const client = clientOf((node, operation) => (node === 'n3' ? READ_ONLY : store.apply(operation)));
    const { experiment, results } = await runInMemory({ workload: set(), client });
    expect(summarize(experiment, results, '')).toContain(
      [
        'Exercised:  faults on 1 node; final reads on 2 nodes\nUntested:   no failover was seen',
        'no fault was injected on n2, n3',
        'the run did not test a kill on all nodes at once, n2, n3 or a majority',
        'not tried: isolation, power loss, pause, rolling restart, clock fault, quick sequence, graceful stop, slow or lossy link, disk fault, pause of an isolated node, election by a bare majority, slow election, restart with a wrong clock',
        'no client got through to n3',
        'no final read succeeded on n3',
      ].join('\n            '),
    );
  });
});
