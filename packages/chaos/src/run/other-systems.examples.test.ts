import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { TestProcess } from '@seaworthy/test-support';
import { it } from 'vitest';

import type { FaultKind, Results, Verdict } from '../index.ts';

interface Example {
  readonly name: string;
  readonly verdicts: readonly Verdict[];
  readonly kinds: readonly FaultKind[];
}

/** A run takes about a minute, and may pass its limit by three on a busy machine. */
const RUN_MS = 300_000;

const COMMON: readonly FaultKind[] = [
  'partition-leader',
  'partition-halves',
  'partition-one-way',
  'kill',
  'pause',
];

const EXAMPLES: readonly Example[] = [
  {
    name: 'etcd',
    verdicts: ['valid'],
    kinds: [...COMMON, 'partition-one', 'partition-majorities-ring'],
  },
  // Finding a bug of JetStream 2.9 is no failure of the runner.
  { name: 'nats', verdicts: ['valid', 'invalid'], kinds: COMMON },
  { name: 'postgresql', verdicts: ['valid'], kinds: [...COMMON, 'partition-one'] },
];

function evidenceOf(kind: FaultKind): RegExp {
  if (kind === 'kill') return /of n\d (was|were) gone after the kill/;
  if (kind === 'pause') return /of n\d (was|were) stopped at the start and at the end/;
  return /n\d→n\d.* carried [1-9].* before and lost [1-9].* during the fault/;
}

for (const { name, verdicts, kinds } of EXAMPLES) {
  it.concurrent(
    `${name} starts under the runner and feels each fault`,
    async ({ expect, skip, onTestFinished }) => {
      const cwd = await mkdtemp(join(tmpdir(), 'seaworthy-example-'));
      onTestFinished(() => rm(cwd, { recursive: true }));
      const example = fileURLToPath(new URL(`../../examples/${name}.mjs`, import.meta.url));
      const run = new TestProcess(process.execPath, [example], { cwd });
      await run.exited({ timeoutMs: RUN_MS });
      const { stdout: summary, stderr: errors } = run;
      skip(errors.includes('is missing. On Debian: apt-get install'), errors);
      expect(summary, errors).toContain('Report:');

      const file = join(cwd, 'store', name, 'latest', 'results.json');
      const { verdict, faults } = JSON.parse(await readFile(file, 'utf8')) as Results;
      expect(verdicts, summary).toContain(verdict);
      for (const kind of kinds) {
        const fault = faults.windows.find((each) => each.kind === kind && each.status === 'installed');
        expect(fault?.evidence ?? 'none', `${kind}${summary}`).toMatch(evidenceOf(kind));
      }
    },
    RUN_MS + 60_000,
  );
}
