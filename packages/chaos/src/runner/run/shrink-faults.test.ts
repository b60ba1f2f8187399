import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { describe, expect, it, onTestFinished } from 'vitest';

import type { FaultPlan } from '../nemesis/fault-plan.ts';
import { keepFaults } from '../nemesis/keep-faults.ts';
import { readFaultPlan } from './read-fault-plan.ts';
import { RunFolder } from './run-folder.ts';
import { shrinkFaults, type RunAgain } from './shrink-faults.ts';

/** Twelve faults of 3 s, 2 s apart. */
const PLAN: FaultPlan = {
  seed: 7,
  nodes: ['n1'],
  timeLimitSeconds: 65,
  leftOut: [],
  faults: Array.from({ length: 12 }, (_, at) => ({
    id: `f${at + 1}`,
    startMs: 2000 + 5000 * at,
    stopMs: 5000 + 5000 * at,
    action: { kind: 'kill' },
  })),
};

const idsOf = ({ faults }: FaultPlan): string[] => faults.map(({ id }) => id);

async function storedRun(verdict = 'invalid', injected = idsOf(PLAN)): Promise<RunFolder> {
  const folder = new RunFolder(await mkdtemp(join(tmpdir(), 'seaworthy-shrink-')));
  onTestFinished(() => rm(folder.path, { recursive: true }));
  await folder.writeJson('plan', PLAN);
  const windows = injected.map((id) => ({ id, status: 'installed' }));
  await folder.writeJson('results', { verdict, faults: { windows } });
  return folder;
}

/** A system whose bug needs all of these faults, and shows in every `period`-th run that has them. */
function needing(ids: readonly string[], period = 1): RunAgain {
  let chances = 0;
  return async (plan) => {
    const shows = ids.every((id) => idsOf(plan).includes(id)) && ++chances % period === 0;
    return {
      folder: new RunFolder(idsOf(plan).join('+')),
      results: { verdict: shows ? 'invalid' : 'unknown' },
    };
  };
}

describe('shrinking a failed run', () => {
  it('finds the faults that a bug needs, though it shows only at times, and stores their plan', async () => {
    const shrunk = await shrinkFaults(await storedRun(), needing(['f3', 'f10'], 2));
    expect(shrunk).toMatchObject({ complete: true, folder: { path: 'f3+f10' } });
    expect(await readFaultPlan(shrunk.file)).toMatchObject({
      seed: 7,
      timeLimitSeconds: 13,
      faults: [
        { id: 'f3', startMs: 2000, stopMs: 5000 },
        { id: 'f10', startMs: 7000, stopMs: 10_000 },
      ],
    });
  });

  it('finds that a bug needs no fault', async () => {
    expect(await shrinkFaults(await storedRun(), needing([]))).toMatchObject({
      runs: 1,
      plan: { faults: [] },
    });
  });

  it('drops the faults that the run never reached', async () => {
    const { plan } = await shrinkFaults(await storedRun('invalid', ['f1', 'f2.2']), needing(['f1', 'f2']));
    expect(idsOf(plan)).toEqual(['f1', 'f2']);
  });

  it('keeps the plan if no other fails, and ends when its runs are used up or it is aborted', async () => {
    const folder = await storedRun();
    const never = needing(['f13']);
    expect(await shrinkFaults(folder, never, { maxRuns: 5 })).toMatchObject({
      plan: PLAN,
      runs: 5,
      complete: false,
    });
    expect(await shrinkFaults(folder, never, { signal: AbortSignal.abort() })).toMatchObject({
      runs: 0,
      complete: false,
    });
  });

  it('refuses a run that is not invalid, and a plan that is damaged', async () => {
    const folder = await storedRun('unknown');
    await expect(shrinkFaults(folder, needing([]))).rejects.toThrow('only an invalid run');
    await writeFile(folder.file('plan'), JSON.stringify({ ...PLAN, faults: [{ id: 'f1' }] }));
    await expect(readFaultPlan(folder.path)).rejects.toMatchObject({ code: 'bad_arguments' });
    await expect(readFaultPlan(join(folder.path, 'none'))).rejects.toMatchObject({ code: 'unreadable_file' });
  });

  it('keeps faults together that overlapped', () => {
    const inner = { id: 'inner', startMs: 13_000, stopMs: 14_000, action: { kind: 'pause' } };
    const plan = { ...PLAN, faults: [...PLAN.faults, inner] };
    const kept = plan.faults.filter(({ id }) => ['f3', 'inner'].includes(id));
    expect(keepFaults(plan, kept).faults).toMatchObject([{ startMs: 2000 }, { startMs: 3000, stopMs: 4000 }]);
  });
});
