import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { describe, expect, it, onTestFinished, vi } from 'vitest';

import { SeededRandom } from '@seaworthy/core/internal';

import type { FaultPlan } from '../../nemesis/interface/fault-plan.ts';
import { keepFaults } from '../../nemesis/planning/keep-faults.ts';
import { readFaultPlan } from '../storing/read-fault-plan.ts';
import { RunFolder } from '../storing/run-folder.ts';
import { describePlan } from './candidates.ts';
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
const kindsOfIds = (plan: FaultPlan): string[] => [
  ...new Set(idsOf(plan).map((id) => id.replace(/#.*/, ''))),
];
const invalid = (name: string) => ({ verdict: 'invalid' as const, checks: [{ name, verdict: 'invalid' }] });

/** The check `set` has failed during the tenth fault. */
async function storedRun(changes: object = {}, plan = PLAN, injected = idsOf(plan)): Promise<RunFolder> {
  const folder = new RunFolder(await mkdtemp(join(tmpdir(), 'seaworthy-shrink-')));
  onTestFinished(() => rm(folder.path, { recursive: true }));
  await folder.writeJson('plan', plan);
  const windows = injected.map((id, at) => {
    const from = (2 + 5 * at) * 1e9;
    return { id, status: 'installed', nodes: ['n1'], from, to: from + 3e9 };
  });
  await folder.writeJson('results', {
    ...invalid('set'),
    firstViolationSeconds: 48,
    faults: { windows },
    ...changes,
  });
  return folder;
}

/** A system whose runs take virtual time, and whose bug shows if `shows` says so. */
function system(shows: (plan: FaultPlan) => boolean | string): RunAgain & { plans: FaultPlan[] } {
  let nowMs = 0;
  const clock = vi.spyOn(performance, 'now').mockImplementation(() => nowMs);
  onTestFinished(() => clock.mockRestore());
  const plans: FaultPlan[] = [];
  const run: RunAgain = async (plan) => {
    plans.push(plan);
    nowMs += 1000 * plan.timeLimitSeconds;
    const found = shows(plan);
    const results = found === false ? { verdict: 'valid' as const } : invalid(found === true ? 'set' : found);
    return { folder: new RunFolder(idsOf(plan).join('+')), results };
  };
  return Object.assign(run, { plans });
}

const needing =
  (...ids: string[]) =>
  (plan: FaultPlan): boolean =>
    ids.every((id) => idsOf(plan).includes(id));

describe('shrinking a failed run', () => {
  it('first tries the fault at which the violation occurred', async () => {
    const again = system(needing('f10'));
    let text = '';
    const output = { write: (line: string) => void (text += line) };
    const shrunk = await shrinkFaults(await storedRun(), again, { output });
    expect(kindsOfIds(again.plans[0] as FaultPlan)).toEqual(['f10']);
    expect(shrunk).toMatchObject({ complete: true, measured: { runs: 10, failures: 10 } });
    expect(await readFaultPlan(shrunk.file)).toMatchObject({
      seed: 7,
      faults: [{ id: 'f10' }, { id: 'f10#2' }],
    });
    expect(text).toContain('to: kill, twice.\nHit rate:   fails in 10 of 10 runs of about 12 s each');
  });

  it('starts from the faults that the verdict names, even if they came long after the lost write', async () => {
    const again = system(needing('f7'));
    await shrinkFaults(
      await storedRun({ firstViolationSeconds: 1, faultsBeforeViolation: ['f6', 'f7'] }),
      again,
    );
    expect(kindsOfIds(again.plans[0] as FaultPlan)).toEqual(['f7']);
  });

  it('finds two faults that are far apart', async () => {
    const shrunk = await shrinkFaults(await storedRun(), system(needing('f3', 'f10')), { maxRuns: 100 });
    expect(shrunk).toMatchObject({ complete: true, folder: { path: 'f3+f10' } });
    expect(shrunk.plan).toMatchObject({
      timeLimitSeconds: 13,
      faults: [
        { id: 'f3', startMs: 2000, stopMs: 5000 },
        { id: 'f10', startMs: 7000, stopMs: 10_000 },
      ],
    });
  });

  it('does not discard a shorter plan just because it passed twice', async () => {
    let passes = 0;
    const again = system((plan) => needing('f9')(plan) && (kindsOfIds(plan).length > 1 || ++passes > 2));
    expect(kindsOfIds((await shrinkFaults(await storedRun(), again, { maxRuns: 60 })).plan)).toEqual(['f9']);
  });

  it('repeats a fault that seldom triggers the bug until the plan fails in at least half of its runs', async () => {
    const chancesOf = (plan: FaultPlan): string[] => idsOf(plan).filter((id) => id.startsWith('f10'));
    let successes = 0;
    for (let seed = 1; seed <= 20; seed++) {
      const random = new SeededRandom(seed);
      const again = system((plan) => chancesOf(plan).some(() => random.fraction() < 0.15));
      const { plan, measured = { runs: 1, failures: 0 } } = await shrinkFaults(await storedRun(), again, {
        maxRuns: 100,
      });
      if (kindsOfIds(plan).join() === 'f10' && 2 * measured.failures >= measured.runs) successes++;
    }
    expect(successes).toBeGreaterThanOrEqual(16);
  });

  it('goes back to a plan that fails often if a simpler one has failed by chance', async () => {
    let runs = 0;
    const again = system((plan) => ++runs === 2 || needing('f10')(plan));
    const shrunk = await shrinkFaults(await storedRun(), again);
    expect(kindsOfIds(shrunk.plan)).toEqual(['f10']);
    expect(again.plans.filter(({ faults }) => faults.length === 0)).toHaveLength(4);
  });

  it('does not mistake another kind of violation for the original one', async () => {
    const again = system((plan) => needing('f9')(plan) || 'crashes');
    expect(kindsOfIds((await shrinkFaults(await storedRun(), again)).plan)).toEqual(['f9']);
  });

  it('does not mistake a crash with a different error for the original crash', async () => {
    const crash = (error: string, line: number) => ({
      ...invalid('crashes'),
      crashes: [{ isAtStart: false, log: [`Error: ${error}`, `    at apply (/app/node.js:${line}:9)`] }],
    });
    const again: RunAgain = async (plan) => ({
      folder: new RunFolder('again'),
      results: needing('f9')(plan)
        ? crash(`corrupt record ${plan.timeLimitSeconds}`, 6)
        : crash('buffer full', 7),
    });
    const { plan } = await shrinkFaults(await storedRun(crash('corrupt record 812', 6)), again);
    expect(kindsOfIds(plan)).toEqual(['f9']);
  });

  it('keeps the result of an earlier search until it has a new one', async () => {
    const folder = await storedRun();
    const { plan, file } = await shrinkFaults(folder, system(needing('f10')));
    await expect(shrinkFaults(folder, () => Promise.reject(new Error('no program')))).rejects.toThrow(
      'no program',
    );
    const interrupted = await shrinkFaults(folder, system(needing()), { signal: AbortSignal.abort() });
    expect(await readFaultPlan(file)).toEqual(plan);
    expect(await readFaultPlan(interrupted.file)).toEqual(interrupted.plan);
  });

  it('leaves out unnecessary steps of a sequence', async () => {
    const faults = [{ id: 'f1', startMs: 1500, stopMs: 4500, action: { kind: 'sequence-power-losses' } }];
    const again = system(
      ({ faults: [one] }) => one !== undefined && !JSON.stringify(one).includes('"power-losses"'),
    );
    const { plan } = await shrinkFaults(await storedRun({}, { ...PLAN, faults }), again);
    expect(plan.faults).toMatchObject([{ action: { without: ['cuts', 'crash-points'] } }]);
  });

  it('extends a sequence beyond its original duration to reproduce the bug', async () => {
    const faults = [{ id: 'f1', startMs: 1500, stopMs: 1600, action: { kind: 'sequence-pauses' } }];
    const again = system(({ faults: [one] }) => one !== undefined && one.stopMs - one.startMs > 3000);
    const { measured } = await shrinkFaults(await storedRun({}, { ...PLAN, faults }), again);
    expect(measured).toMatchObject({ runs: 10, failures: 10 });
  });

  it('aims a fault at the leader if it happened to hit the leader', async () => {
    const action = { kind: 'kill', target: { prefer: 'anybody', draw: 0 } };
    const plan = { ...PLAN, faults: PLAN.faults.map((fault) => ({ ...fault, action })) };
    const folder = await storedRun({ reigns: [{ node: 'n1', from: 0 }] }, plan);
    const shrunk = await shrinkFaults(folder, system(needing('f10')));
    expect(shrunk.plan.faults[0]).toMatchObject({ action: { target: { prefer: 'leader' } } });
  });

  it('finds that a bug needs no fault', async () => {
    expect(await shrinkFaults(await storedRun(), system(needing()))).toMatchObject({ plan: { faults: [] } });
  });

  it('drops the faults that the run never reached', async () => {
    const again = system(needing('f1', 'f2'));
    await shrinkFaults(await storedRun({}, PLAN, ['f1', 'f2.2']), again);
    expect(new Set(again.plans.flatMap(kindsOfIds))).toEqual(new Set(['f1', 'f2']));
  });

  it('accepts any violation if the repeated runs report only their verdict', async () => {
    const again: RunAgain = async (plan) => ({
      folder: new RunFolder('again'),
      results: { verdict: needing('f9')(plan) ? 'invalid' : 'valid' },
    });
    expect(kindsOfIds((await shrinkFaults(await storedRun(), again, { attempts: 1 })).plan)).toEqual(['f9']);
  });

  it('keeps the original plan if no other plan fails', async () => {
    const folder = await storedRun();
    const never = system(needing('f13'));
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
    const folder = await storedRun({ verdict: 'unknown' });
    await expect(shrinkFaults(folder, system(needing()))).rejects.toThrow('only an invalid run');
    await writeFile(folder.file('plan'), JSON.stringify({ ...PLAN, faults: [{ id: 'f1' }] }));
    await expect(readFaultPlan(folder.path)).rejects.toMatchObject({ code: 'bad_arguments' });
    await expect(readFaultPlan(join(folder.path, 'none'))).rejects.toMatchObject({ code: 'unreadable_file' });
  });

  it('keeps overlapping faults together', () => {
    const inner = { id: 'inner', startMs: 13_000, stopMs: 14_000, action: { kind: 'pause' } };
    const plan = { ...PLAN, faults: [...PLAN.faults, inner] };
    const kept = plan.faults.filter(({ id }) => ['f3', 'inner'].includes(id));
    expect(keepFaults(plan, kept).faults).toMatchObject([{ startMs: 2000 }, { startMs: 3000, stopMs: 4000 }]);
  });
});

it('describePlan names a fault even if only its repetition is left', () => {
  const faults = [{ id: 'f1#2', startMs: 0, stopMs: 1, action: { kind: 'kill' } }];
  expect(describePlan({ ...PLAN, faults })).toBe('kill');
});
