import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { TestProcess } from '@seaworthy/test-support';
import { it } from 'vitest';

import { exitCodeOf, type Results, type Verdict } from '../index.ts';

const CLI = fileURLToPath(new URL('../../bin/seaworthy-chaos.js', import.meta.url));
/** A run takes under a minute, and several times as long on a busy machine. */
const RUN_MS = 400_000;

const PARTITIONS = ['leader', 'one', 'halves', 'one-way'].map((how) => `partition-${how}`);

interface Example {
  readonly args: string;
  readonly verdict: Verdict;
  /** The kinds of fault that must have a visible effect on the system. */
  readonly kinds: readonly string[];
  readonly reason?: RegExp;
}

const EXAMPLES: readonly Example[] = [
  {
    args: 'etcd --time-limit 40',
    verdict: 'valid',
    kinds: [...PARTITIONS, 'partition-majorities-ring', 'kill', 'pause'],
  },
  { args: 'postgres --time-limit 35', verdict: 'valid', kinds: [...PARTITIONS, 'kill', 'pause'] },
  { args: 'redis', verdict: 'invalid', kinds: ['partition-leader'], reason: /was acknowledged, but/ },
  { args: 'nats', verdict: 'invalid', kinds: ['power-loss-all'], reason: /was acknowledged, but/ },
  { args: 'etcd --variant serializable', verdict: 'invalid', kinds: [], reason: /^not linearizable/ },
  { args: 'postgres --variant replica-reads', verdict: 'invalid', kinds: [], reason: /^not linearizable/ },
  { args: 'redis --variant no-failover', verdict: 'valid', kinds: ['partition-leader', 'kill'] },
  { args: 'nats --variant crash', verdict: 'valid', kinds: ['kill-all'] },
];

function evidenceOf(kind: string): RegExp {
  if (kind === 'kill') return /of n\d (was|were) gone after the kill/;
  if (kind === 'pause') return /of n\d (was|were) stopped at the start and at the end/;
  if (kind.startsWith('partition'))
    return /n\d→n\d.* carried [1-9].* before the fault and dropped [1-9].* during it/;
  return /n1/;
}

for (const { args, verdict, kinds, reason } of EXAMPLES) {
  it.concurrent(
    `--system ${args} gets the verdict ${verdict}`,
    async ({ expect, skip, onTestFinished }) => {
      const store = await mkdtemp(join(tmpdir(), 'seaworthy-example-'));
      onTestFinished(() => rm(store, { recursive: true }));
      const faults = kinds.length > 0 ? ['--nemesis', kinds.join()] : ['--stop-at-first-violation'];
      // Whether a run hits a bug depends on timing, so a search for one gets several runs.
      const count = verdict === 'invalid' ? '4' : '1';
      const run = new TestProcess(process.execPath, [
        ...[CLI, 'run', '--system', ...args.split(' '), ...faults, '--env', 'namespaces', '--store', store],
        ...['--seed', '1', '--rate', '40', '--min-operations', '20', '--test-count', count],
      ]);
      const code = await run.exited({ timeoutMs: RUN_MS });
      const { stdout: summary, stderr: errors } = run;
      skip(/apt-get install|namespaces|needs root/.test(errors), errors);
      skip(/skipped power-loss-all: .*loop/.test(summary), summary);
      expect(summary, errors).toContain('Report:');

      const results = JSON.parse(await readFile(join(store, 'latest', 'results.json'), 'utf8')) as Results;
      expect(results.verdict, summary).toBe(verdict);
      expect(code).toBe(exitCodeOf(verdict));
      if (reason !== undefined) expect(results.reasons.join('\n')).toMatch(reason);
      for (const kind of kinds) {
        const fault = results.faults.windows.find(
          (each) => each.kind === kind && each.status === 'installed',
        );
        expect(fault?.evidence ?? 'none', `${kind}${summary}`).toMatch(evidenceOf(kind));
      }
    },
    RUN_MS + 60_000,
  );
}
