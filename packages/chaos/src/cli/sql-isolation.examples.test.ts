import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import type { IsolationLevel } from '@seaworthy/porcupine';
import { TestProcess } from '@seaworthy/test-support';
import { it } from 'vitest';

import type { Results, Verdict } from '../runner/verdict/results.ts';
import { exitCodeOf } from '../runner/run/exit-codes.ts';

const CLI = fileURLToPath(new URL('../../bin/seaworthy-chaos.js', import.meta.url));
const RUN_MS = 200_000;
/** Whether transactions overlap depends on timing, so a run that lacks its anomaly is followed by a longer one. */
const SECONDS = [1, 5, 20, 60];
/**
 * The extra time that a run with faults needs. On a slow machine, such a run may also need one of the longer durations.
 */
const FAULT_SECONDS = 11;

interface Example {
  readonly args: string;
  readonly verdict: Verdict;
  /** An anomaly that must be shown: as a violation, or as allowed. */
  readonly shows?: RegExp;
  /** A level at which `analyze` finds the same history invalid. */
  readonly violates?: IsolationLevel;
}

const EXAMPLES: readonly Example[] = [
  {
    args: 'postgres --workload list-append --isolation serializable --nemesis kill-all,partition-one --interval 2',
    verdict: 'valid',
  },
  {
    args: 'postgres --workload list-append --isolation read-committed',
    verdict: 'valid',
    shows: /lost update/,
    violates: 'snapshot-isolation',
  },
  {
    args: 'postgres --workload rw-register --isolation snapshot-isolation',
    verdict: 'valid',
    shows: /write skew \(G2-item\)/,
    violates: 'repeatable-read',
  },
  {
    args: 'postgres --workload bank --isolation read-committed',
    verdict: 'valid',
    shows: /found a total of/,
    violates: 'snapshot-isolation',
  },
  { args: 'mariadb --isolation serializable', verdict: 'valid' },
  { args: 'mariadb --isolation snapshot-isolation', verdict: 'invalid', shows: /lost update/ },
  {
    args: 'mariadb --isolation snapshot-isolation --variant snapshot',
    verdict: 'valid',
    shows: /write skew \(G2-item\)/,
  },
];

for (const { args, verdict, shows, violates } of EXAMPLES) {
  it.concurrent(
    `--system ${args} gets the verdict ${verdict}`,
    async ({ expect, skip, onTestFinished }) => {
      const store = await mkdtemp(join(tmpdir(), 'seaworthy-sql-'));
      onTestFinished(() => rm(store, { recursive: true }));
      const command = async (words: string): Promise<{ results: Results; summary: string }> => {
        const place = words.startsWith('run') ? ['--store', store] : [join(store, 'latest')];
        const run = new TestProcess(process.execPath, [CLI, ...words.split(' '), ...place]);
        const code = await run.exited({ timeoutMs: RUN_MS });
        skip(/apt-get install|namespaces/.test(run.stderr), run.stderr);
        expect(run.stdout, run.stderr).toContain('Report:');
        const results = JSON.parse(await readFile(join(store, 'latest', 'results.json'), 'utf8')) as Results;
        expect(code).toBe(exitCodeOf(results.verdict));
        return { results, summary: run.stdout };
      };

      let last;
      for (const seconds of SECONDS) {
        const length = args.includes('--nemesis')
          ? `--time-limit ${FAULT_SECONDS + seconds}`
          : `--nemesis none --nodes 1 --time-limit ${seconds}`;
        last = await command(
          `run --system ${args} ${length} --env namespaces --seed 1 --keys 4 --rate 400 --min-operations 20`,
        );
        const status = violates && last.results.checks[0]?.isolation?.levels[violates];
        const isShown = (shows?.test(last.summary) ?? true) && (status ?? 'violated') === 'violated';
        if (last.results.verdict !== 'unknown' && isShown) break;
        if (verdict === 'valid') expect(last.results.verdict, last.summary).not.toBe('invalid');
      }
      expect(last?.results.verdict, last?.summary).toBe(verdict);
      if (shows !== undefined) expect(last?.summary).toMatch(shows);
      if (violates === undefined) return;
      const { results, summary } = await command(`analyze --isolation ${violates}`);
      expect(results.verdict, summary).toBe('invalid');
      expect(results.reasons.join('\n')).toMatch(shows ?? '');
    },
    3 * RUN_MS,
  );
}
