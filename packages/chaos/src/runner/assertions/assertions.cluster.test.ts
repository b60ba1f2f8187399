import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { describe, expect, it, onTestFinished } from 'vitest';

import type { SystemDefinition } from '../environment/define-system.ts';
import { toFailure } from '../run/shrink/failure.ts';
import { checkFolder } from '../run/storing/analyze.ts';
import { startSystem } from '../scripted/start-system.ts';
import { defineTest } from '../test-file/define-test.ts';

const NODE = join(import.meta.dirname, 'asserting-node.test.support.cjs');

const system: SystemDefinition<'http'> = {
  name: 'asserting',
  ports: { http: 8080 },
  electionTimeoutMs: 100,
  command: ({ host, ports }) => [process.execPath, NODE, host, ports.http],
  logs: { never: [/^panic:/], sometimes: ['start 1', 'installed a snapshot'] },
};

describe('assertions from inside a system', () => {
  it('make a run invalid, are listed as untested, and are found again in the stored run', async () => {
    const store = mkdtempSync(join(tmpdir(), 'seaworthy-asserting-'));
    onTestFinished(() => rmSync(store, { recursive: true }));
    const workload = {
      name: 'pings',
      generator: { f: 'ping' },
      done: 'acknowledged',
      checker: () => [],
    } as const;
    const { results, folder } = await defineTest({
      system,
      env: 'proxies',
      nodes: 1,
      client: ({ url }) => ({ invoke: (_, signal) => fetch(url, { signal }).then(() => ({ type: 'ok' })) }),
      workload,
      nemesis: ['kill'],
      interval: 2,
      timeLimit: 6,
    }).run({ store, stopAtFirstViolation: true });
    const reasons = results.reasons.filter((reason) => reason.startsWith('assertions:')).sort();
    expect(results.verdict).toBe('invalid');
    expect(reasons).toEqual([
      expect.stringMatching(/n1 failed the assertion `recovers`, .* into the run.* n1 /),
      expect.stringMatching(/n1 logged `panic: <b>lost<\/b> state`, which matches .* into the run.* n1 /),
    ]);
    expect(results.exposure?.notExercised.filter((one) => /logged|assertion/.test(one))).toEqual([
      'no node logged `installed a snapshot`',
      'the assertion `compacts` never held',
    ]);
    expect(readFileSync(folder.file('report'), 'utf8')).not.toContain('<b>lost');
    expect(toFailure(results, []).kinds).toContain('the assertion /^panic:/');

    const analyze = async (logs?: SystemDefinition['logs']): Promise<readonly string[]> =>
      (await checkFolder(folder, { workload, logs }, {})).results.reasons;
    const other = (await analyze({ never: ['start 2'] })).join('\n');
    expect(other).toMatch(/n1 logged `start 2`/);
    expect(other).toMatch(/`recovers`/);
    expect(other).not.toMatch(/panic/);
    // The history has all that the verdict needs.
    rmSync(folder.file('logs'), { recursive: true });
    expect(await analyze()).toEqual(results.reasons);
    expect(await analyze(system.logs)).toEqual(results.reasons);
  });

  it('make the stop of a scripted system fail, even after a further restart', async () => {
    const running = await startSystem({ system, env: 'proxies', nodes: 1 });
    for (let restarts = 0; restarts < 2; restarts++) await (await running.inject('kill', 'n1')).heal();
    await expect(running.stop()).rejects.toMatchObject({
      code: 'assertion_failed',
      message: expect.stringMatching(/`recovers`\nn1 logged `panic:/) as string,
    });
  });
});
