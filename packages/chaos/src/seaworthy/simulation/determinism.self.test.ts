import { createHash } from 'node:crypto';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { programArgs, TestProcess } from '@seaworthy/test-support';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';

import { choosePlan } from './choose-plan.ts';
import { WorkerPool } from './pool/worker-pool.ts';
import type { SeedsResults } from './run-seeds.ts';
import { simulate } from './simulate.ts';

const PACKAGE = fileURLToPath(new URL('../../..', import.meta.url));
const CLI = programArgs(new URL('../../cli.ts', import.meta.url));
const SEEDS = [3, 4, 5, 6];
const DURATION_MS = 8_000;

let store: string;

beforeAll(async () => {
  store = await mkdtemp(join(tmpdir(), 'seaworthy-simulation-'));
});

afterAll(async () => {
  await rm(store, { recursive: true });
});

/** Runs the command in a separate process. */
async function seaworthyChaos(...args: string[]): Promise<{ code: number | null; out: string; err: string }> {
  const all = [...CLI, 'run', '--env', 'sim', '--store', store, '--duration', `${DURATION_MS}ms`, ...args];
  const command = new TestProcess(process.execPath, all, { cwd: PACKAGE });
  // The command is CPU-bound, so a busy machine can slow it down by any factor.
  return { code: await command.exited({ timeoutMs: 540_000 }), out: command.stdout, err: command.stderr };
}

describe('a simulation', () => {
  it('is byte-for-byte identical in two processes that use different numbers of workers', async () => {
    const range = `${SEEDS[0]}..${SEEDS.at(-1)}`;
    const [one, two] = await Promise.all([
      seaworthyChaos('--seeds', range, '--json', '--workers', '1'),
      seaworthyChaos('--seeds', range, '--json', '--workers', '2'),
    ]);
    const first = JSON.parse(one.out) as SeedsResults;
    const second = JSON.parse(two.out) as SeedsResults;
    expect(first.done).toBe(SEEDS.length);
    expect(second.digest).toBe(first.digest);
    expect(second.steps).toBe(first.steps);
    expect(second.exercised).toEqual(first.exercised);
  });

  it('gives the same result in a worker, in this process, and when it is repeated', async () => {
    const pool = new WorkerPool({ size: 2 });
    for (const seed of SEEDS) {
      const plan = choosePlan(seed, { durationMs: DURATION_MS });
      const [there, again] = await Promise.all([pool.run(plan), pool.run(plan)]);
      const here = await simulate(plan);
      expect(there).toEqual({ type: 'result', result: here });
      expect(again).toEqual(there);
    }
    pool.close();
  });

  it('differs from seed to seed', async () => {
    const hashes = new Set<string>();
    for (const seed of SEEDS) hashes.add((await simulate(choosePlan(seed, { durationMs: 3_000 }))).traceHash);
    expect(hashes.size).toBe(SEEDS.length);
  });

  it('writes its trace to a file or to standard output, and the trace matches the reported hash', async () => {
    const { traceHash } = await simulate(choosePlan(6, { durationMs: DURATION_MS }));
    const path = join(store, 'trace.txt');
    const toFile = await seaworthyChaos('--seeds', '6', '--trace', path);
    expect(toFile.out).toContain(`Trace: ${path}`);
    const text = await readFile(path);
    expect(createHash('sha256').update(text).digest('hex')).toBe(traceHash);
    const toOutput = await seaworthyChaos('--seed', '6', '--trace', '-');
    expect(createHash('sha256').update(toOutput.out).digest('hex')).toBe(traceHash);
    expect(toOutput.err).toContain('VALID: 1 valid');
  });
});
