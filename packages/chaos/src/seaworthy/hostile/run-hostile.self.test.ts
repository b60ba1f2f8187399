import { mkdtemp, readdir, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { afterEach, beforeEach, describe, expect, it } from 'vitest';

import type { HostilePlan } from './plan.ts';
import { runHostile, type HostileOptions } from './run-hostile.ts';

const PLAN: HostilePlan = { aloneMs: 300, stepsEndMs: 0, steps: [['long-keys', 'garbage-frames']] };

describe('a run', () => {
  let directory: string;
  let end: AbortController;
  let options: HostileOptions;

  beforeEach(async () => {
    directory = await mkdtemp(join(tmpdir(), 'seaworthy-hostile-'));
    end = new AbortController();
    const ignore = (): void => undefined;
    options = { plan: PLAN, seed: 1, directory, signal: end.signal, onBaseline: ignore, onStep: ignore };
  });
  afterEach(async () => {
    await rm(directory, { recursive: true });
  });

  it('measures the baseline client both alone and alongside misbehaving clients, and loses no key', async () => {
    const results = await runHostile(options);
    expect(results.alone.waits.requests).toBeGreaterThan(0);
    expect(results.steps.map(({ kinds }) => kinds.map(({ name }) => name))).toEqual(PLAN.steps);
    expect(results.steps[0]?.kinds[0]?.answer).toMatchObject({
      heard: { key_too_long: { count: expect.any(Number) as number } },
    });
    expect(results).toMatchObject({ lost: [], equal: true, interrupted: false });
    expect(results.written).toBeGreaterThan(0);
    expect(results.servers.map(({ id, ended, ready }) => [id, ended, ready])).toEqual(
      ['n1', 'n2', 'n3'].map((id) => [id, null, true]),
    );
    expect(await readdir(directory)).toEqual(['n1.log', 'n2.log', 'n3.log']);
  });

  it('ends when it is aborted', async () => {
    const plan: HostilePlan = { aloneMs: 0, stepsEndMs: 3_600_000, steps: [['sessions']] };
    const running = runHostile({ ...options, plan, onBaseline: () => end.abort() });
    expect(await running).toMatchObject({ interrupted: true });
  });
});
