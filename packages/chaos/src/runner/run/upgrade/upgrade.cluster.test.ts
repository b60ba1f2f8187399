import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { afterAll, describe, expect, it } from 'vitest';

import { defineTest } from '../../test-file/define-test.ts';
import type { TestDefinition } from '../../test-file/test-definition.ts';
import { workloads } from '../../workloads/workloads.ts';
import { summarize } from '../output/summary.ts';
import type { RunOutcome } from '../run-experiment.ts';
import { analyzeFolder } from '../storing/analyze.ts';
import { readFaultPlan } from '../storing/read-fault-plan.ts';
import { release, releasesIn, upgradeTo } from './set-test.test.support.ts';

const store = await mkdtemp(join(tmpdir(), 'seaworthy-upgrade-'));
afterAll(() => rm(store, { recursive: true, force: true }));

const SHORT = { env: 'proxies', nodes: 1, nemesis: [], timeLimit: 1, rate: 20, minOperations: 1 } as const;

function run(name: string, next: string, changes: Partial<TestDefinition> = {}): Promise<RunOutcome> {
  return defineTest({ ...upgradeTo(next), ...SHORT, name, ...changes }).run({ store });
}

// The runs take turns. On a busy machine, several runners in one process would stall each other until all calls time out.
describe('a system with two versions', () => {
  it('is upgraded and rolled back node by node, with a fault while the versions are mixed', async () => {
    const outcome = await run('both-ways', 'new', {
      nodes: 2,
      rollback: true,
      nemesis: ['kill-all'],
      timeLimit: 8,
    });
    const { experiment, results, folder } = outcome;
    expect(results.reasons).toEqual([]);
    expect(results.exposure?.notExercised.join()).not.toContain('keeps all data');
    const kinds = results.faults.windows.map(({ kind, nodes }) => `${kind} ${nodes.join()}`);
    expect(kinds.slice(0, 2)).toEqual(['upgrade n2', 'kill-all n1,n2']);
    expect(kinds.filter((kind) => !kind.startsWith('kill'))).toEqual([
      'upgrade n2',
      'upgrade n1',
      'rollback n1',
      'rollback n2',
    ]);
    // The kill restarts each node on the version that it had.
    expect(releasesIn(outcome, 'n1').slice(0, 3)).toEqual(['old', 'old', 'new']);
    expect(releasesIn(outcome, 'n2').slice(0, 3)).toEqual(['old', 'new', 'new']);
    expect(['n1', 'n2'].map((node) => releasesIn(outcome, node).at(-1))).toEqual(['old', 'old']);
    expect(summarize(experiment, results, '')).toContain('Versions:   n1, n2: old, then new, then old');
    expect((await readFaultPlan(folder.path)).faults[0]?.stage).toBe(1);
    const { results: again } = await analyzeFolder(folder, {}, {});
    expect([again.verdict, again.versions]).toEqual(['valid', results.versions]);
  });

  it('is invalid if the second version misreads the data of the first', async () => {
    const { results } = await run('misreading', 'misreading', {
      workload: workloads.set({ convergenceMs: 500 }),
    });
    expect(results.verdict, results.reasons.join()).toBe('invalid');
    expect(results.reasons.join()).toContain('after: n1 upgraded to misreading');
  });

  it('is not rolled back if the second version lacks data, which the first would return again', async () => {
    const outcome = await run('forgetful', 'forgetful', {
      workload: workloads.set({ convergenceMs: 500 }),
      rollback: true,
    });
    expect(outcome.results.verdict).toBe('invalid');
    expect(releasesIn(outcome, 'n1')).toEqual(['old', 'forgetful']);
  });

  it('is invalid if a node does not come up, even if the test waives crashes', async () => {
    const { results } = await run('refusing', 'refusing', { waive: ['crashes', 'liveness'] });
    expect(results.verdict).toBe('invalid');
    expect(results.reasons[0]).toMatch(/^upgrade: n1 did not come up on version refusing: .*exit code 1/);
  });

  it('is invalid if a node aborts instead of stopping', async () => {
    const { results } = await run('aborting', 'aborting', { rollback: true });
    expect(results.reasons[0]).toMatch(/^crashes: n1 was ended by SIGABRT while it shut down/);
  });

  it('says how to give a slow migration more time', async () => {
    const hanging = { name: 'slow', command: () => [process.execPath, '-e', 'setInterval(() => {}, 1000)'] };
    const system = { ...upgradeTo('new').system, versions: [release('old'), hanging] as const };
    const { results } = await run('slow', 'new', { system, startTimeoutMs: 8000 });
    expect(results.reasons[0]).toMatch(
      /did not come up on version slow.* longer than 8\.0 s, raise `startTimeoutMs`/,
    );
  });

  it('is inconclusive without a fault while the versions are mixed', async () => {
    const { results } = await run('no-faults', 'new', { nodes: 2 });
    expect(results.verdict).toBe('unknown');
    expect(results.reasons).toEqual([expect.stringContaining('no fault took effect while the versions')]);
  });
});

describe('a run is refused', () => {
  const { system } = upgradeTo('new');
  const old = release('old');

  it.each([
    [{ name: 'new', command: () => ['/nowhere/server'] }, /the program \/nowhere\/server of the version new/],
    [{ name: 'new', image: 'server:2' }, /the version new of set-server needs its own `command`/],
    [{ name: 'new' }, /has no command/],
    [{ ...old, name: 'new' }, /differ in their command or their image/],
    [{ ...release('old'), name: 'new' }, /both versions give n1 the same command/],
    [release('old'), /two different names/],
  ])('for the second version %o', async (second, message) => {
    const start = async () => await run('refused', 'new', { system: { ...system, versions: [old, second] } });
    await expect(start()).rejects.toThrow(message);
  });

  it('for a rollback without versions', async () => {
    const plain = { name: 'plain', ports: { http: 8080 }, command: () => ['true'] };
    await expect(run('refused', 'new', { system: plain, rollback: true })).rejects.toThrow(
      /^rollback: requires/,
    );
  });

  it('if no role has the versions', async () => {
    const roles = { db: { command: () => ['true'] } };
    const changes = { system: { ...system, roles }, nodes: { db: 1 } };
    await expect(run('refused', 'new', changes)).rejects.toThrow(/no node of the test runs the versions/);
  });
});
