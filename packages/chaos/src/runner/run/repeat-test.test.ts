import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { until } from '@seaworthy/test-support';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';

import type { ExperimentRecord, Results, Verdict } from '../verdict/results.ts';
import type { FinishedRun } from '../report/finished-run.ts';
import { repeatTest } from './repeat-test.ts';

let files: { junit: string; markdown: string };
let directory: string;

beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'seaworthy-repeat-'));
  files = { junit: join(directory, 'new', 'junit.xml'), markdown: join(directory, 'summary.md') };
});

afterEach(() => rm(directory, { recursive: true }));

const TEXT = '<b>"a" & `b`\u0000\n# c';

function finished(seed: number, verdict: Verdict = 'valid'): Promise<FinishedRun> {
  const violations = verdict === 'invalid' ? [{ sentence: TEXT }] : [];
  const results = {
    verdict,
    reasons: verdict === 'valid' ? [] : [TEXT],
    checks: [{ name: 'a|b', verdict: verdict === 'invalid' ? verdict : 'valid', violations }],
    operations: { ok: 1, fail: 0, info: 0 },
    faults: { installed: 1 },
  } as unknown as Results;
  const experiment = { name: 'test', seed, hasRaftLogs: false } as ExperimentRecord;
  return Promise.resolve({ folder: { path: 'store/run' }, experiment, results });
}

describe('repeatTest', () => {
  it.each(['junit', 'markdown'] as const)('replaces only its own output with %s', async (kind) => {
    const options = { seed: 1, [kind]: files[kind] };
    for (let time = 0; time < 2; time++) await repeatTest(options, (seed) => finished(seed));
    await writeFile(files[kind], '# My notes');
    await expect(repeatTest(options, () => expect.unreachable())).rejects.toThrow(/exists and is not a/);
    expect(await readFile(files[kind], 'utf8')).toBe('# My notes');
  });

  it('refuses one file for both reports', async () => {
    const options = { seed: 1, junit: files.junit, markdown: files.junit };
    await expect(repeatTest(options, () => expect.unreachable())).rejects.toThrow(/choose two files/);
  });

  it.each([
    [['valid', 'valid', 'valid'], 'valid', [7, 8, 9]],
    [['valid', 'unknown', 'valid'], 'unknown', [7, 8, 9]],
    [['unknown', 'invalid', 'valid'], 'invalid', [7, 8]],
  ] as const)('combines the verdicts %j into %s', async (verdicts, verdict, seeds) => {
    const outcome = await repeatTest({ count: 3, seed: 7 }, (seed, n) => finished(seed, verdicts[n - 1]));
    expect(outcome.verdict).toBe(verdict);
    expect(outcome.runs.map(({ experiment }) => experiment.seed)).toEqual(seeds);
  });

  it('runs as many seeds in parallel as the option `jobs` allows', async () => {
    const running = new Map<number, (run: Promise<FinishedRun>) => void>();
    const outcome = repeatTest(
      { count: 9, jobs: 2, seed: 1 },
      (seed) => new Promise((end) => running.set(seed, end)),
    );
    await until('two runs', () => running.size === 2);
    running.get(2)?.(finished(2));
    await until('a third run', () => running.size === 3);
    running.get(3)?.(finished(3, 'invalid'));
    running.get(1)?.(finished(1));
    expect(await outcome).toMatchObject({ verdict: 'invalid', runs: { length: 3 } });
  });

  it('does not pass if it is interrupted between runs', async () => {
    const stop = new AbortController();
    const { verdict } = await repeatTest({ count: 3, seed: 1, signal: stop.signal, ...files }, (seed) => {
      stop.abort();
      return finished(seed);
    });
    expect(verdict).toBe('unknown');
    expect(await readFile(files.junit, 'utf8')).toContain('<error message="only 1 of 3 runs have finished">');
  });

  it('escapes the text of failed and inconclusive runs in its output files', async () => {
    await repeatTest({ count: 2, seed: 1, ...files }, (seed) =>
      finished(seed, seed === 1 ? 'unknown' : 'invalid'),
    );
    const xml = await readFile(files.junit, 'utf8');
    expect(xml).toContain('<testsuite name="test, seed 1" tests="2" failures="0" errors="1">');
    expect(xml).toContain('<testsuite name="test, seed 2" tests="2" failures="1" errors="0">');
    expect(xml).toContain('<failure message="&#60;b&#62;&#34;a&#34; &#38; `b`\\u0000&#10;# c">');
    const markdown = await readFile(files.markdown, 'utf8');
    expect(markdown).toContain('\n- `` <b>"a" & `b`  # c ``\n');
    expect(markdown).toContain('| `a\\|b` | invalid |');
  });

  it('writes the error of a run to its output files, and rejects with that error', async () => {
    const repeated = repeatTest({ seed: 1, ...files }, () => Promise.reject(new Error('no leader')));
    await expect(repeated).rejects.toThrow('no leader');
    expect(await readFile(files.junit, 'utf8')).toContain('<error message="no leader">');
    expect(await readFile(files.markdown, 'utf8')).toContain('**No verdict:** `no leader`');
  });

  it('refuses an invalid count or an unwritable output file before the first run', async () => {
    for (const wrong of [{ count: 0 }, { junit: directory }, { markdown: directory }]) {
      const repeated = repeatTest({ seed: 1, ...wrong }, () => expect.unreachable());
      await expect(repeated).rejects.toMatchObject({ code: 'bad_arguments' });
    }
  });
});
