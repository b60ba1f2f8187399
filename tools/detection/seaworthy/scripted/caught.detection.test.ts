import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { afterEach, beforeEach, describe, expect, it } from 'vitest';

import type { MakeClient } from '../../../../packages/chaos/src/runner/clients/client.ts';
import { createLocalEnvironment } from '../../../../packages/chaos/src/runner/environment/local/local-environment.ts';
import type { SystemUnderTest } from '../../../../packages/chaos/src/runner/environment/system.ts';
import type { Nemesis } from '../../../../packages/chaos/src/runner/nemesis/interface/nemesis.ts';
import { exitCodeOf } from '../../../../packages/chaos/src/runner/run/exit-codes.ts';
import type { RunOutcome } from '../../../../packages/chaos/src/runner/run/run-experiment.ts';
import { naiveSystem } from '../../../../packages/chaos/src/seaworthy/naive/naive-system.ts';
import { HttpClient } from '../../../../packages/chaos/src/seaworthy/system/http-client.ts';
import { runExperiment } from '../../../../packages/chaos/src/seaworthy/system/run-experiment.ts';
import { SeaworthyClient } from '../../../../packages/chaos/src/seaworthy/system/seaworthy-client.ts';
import { seaworthyServer } from '../../../../packages/chaos/src/seaworthy/system/server.ts';
import type { Bug } from '../planting/bug.ts';
import { bundleServer } from './bundle-server.ts';
import { MUTANTS } from './mutants.ts';
import { restartVoters, isolateLeader, KEYS, script, split } from './script.ts';

let folder: string;

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'seaworthy-detection-'));
});

afterEach(async () => {
  await rm(folder, { recursive: true, force: true });
});

interface Play {
  readonly nemesis: Nemesis;
  readonly seconds: number;
}

const PLAYS = {
  isolation: { nemesis: script(['partition-leader'], isolateLeader), seconds: 3 },
  restarts: { nemesis: script(['kill'], restartVoters), seconds: 3 },
  split: { nemesis: script(['partition-halves'], split), seconds: 3 },
  all: {
    nemesis: script(['partition-leader', 'kill'], restartVoters, isolateLeader, isolateLeader),
    seconds: 19,
  },
} as const satisfies Record<string, Play>;

async function run(
  system: SystemUnderTest,
  makeClient: MakeClient,
  { nemesis, seconds }: Play,
): Promise<RunOutcome> {
  return await runExperiment(
    {
      name: 'detection',
      nodes: ['n1', 'n2', 'n3', 'n4', 'n5'],
      makeEnvironment: (options) => createLocalEnvironment({ ...options, system }),
      makeClient,
      workload: 'kv',
      nemesis,
      seed: 11,
      timeLimitSeconds: seconds,
      concurrency: 12,
      ratePerSecond: 150,
      operationTimeoutMs: 700,
      keys: 3,
      minOperations: 200,
      quietMs: 1500,
      hasRaftLogs: makeClient !== makeHttpClient,
    },
    {
      store: join(folder, 'store'),
      ...((process.env['DETECTION_VERBOSE'] ?? process.env['TEETH_VERBOSE']) === undefined
        ? {}
        : {
            output: { isTerminal: false, columns: 80, write: (text: string) => process.stdout.write(text) },
          }),
    },
  );
}

const makeHttpClient: MakeClient = () => new HttpClient();
const makeSeaworthyClient: MakeClient = () => new SeaworthyClient();

async function runMutant(mutant: Bug | null, play: Play): Promise<RunOutcome> {
  const program = join(folder, 'server.mjs');
  await bundleServer(program, mutant);
  return await run(seaworthyServer({ program }), makeSeaworthyClient, play);
}

/** The `f` of each operation that explains the anomaly of `key`. */
function named({ results, history }: RunOutcome, key: string): string[] {
  const indices = new Set(results.checks[0]?.violations.find((anomaly) => anomaly.key === key)?.operations);
  return history.flatMap((event) =>
    event.process !== 'nemesis' && indices.has(event.index) ? [event.f] : [],
  );
}

describe('a run catches', () => {
  it('a leader that answers reads without confirming that it leads', async () => {
    const outcome = await runMutant(MUTANTS.unconfirmedReads, PLAYS.isolation);
    expect(outcome.results.verdict).toBe('invalid');
    expect(exitCodeOf(outcome.results.verdict)).toBe(1);
    expect(named(outcome, KEYS.majority), outcome.results.reasons.join('\n')).toEqual(['put', 'get']);
    expect(outcome.results.reasons).toContainEqual(expect.stringMatching(/not linearizable: process \d+/));
  });

  it('answers that are sent before commit', async () => {
    const outcome = await runMutant(MUTANTS.earlyAnswers, PLAYS.isolation);
    expect(outcome.results.verdict).toBe('invalid');
    expect(named(outcome, KEYS.minority)).toEqual(['put', 'get']);
    expect(outcome.results.checks).toContainEqual({ name: 'invariants', verdict: 'valid', violations: [] });
  });

  it('a vote that is not persisted', async () => {
    const { results } = await runMutant(MUTANTS.forgottenVote, PLAYS.restarts);
    expect(results.verdict).toBe('invalid');
    expect(results.checks.find(({ name }) => name === 'invariants')?.violations[0]?.sentence).toMatch(
      /\(votes are remembered\): n\d voted for n\d in term \d+, but after its restart remembered no vote/,
    );
  });

  it('naive replication', async () => {
    const outcome = await run(naiveSystem(), makeHttpClient, PLAYS.split);
    expect(outcome.results.verdict).toBe('invalid');
    expect(named(outcome, KEYS.minority)).toEqual(['put', 'get']);
  });
});

describe('a run against the unmodified server', () => {
  it('finds no violation under the same schedules', async () => {
    const { results } = await runMutant(null, PLAYS.all);
    expect(results.reasons).toEqual([]);
    expect(results.verdict).toBe('valid');
    expect(results.faults.installed).toBe(5);
    expect(results.elections).toBeGreaterThanOrEqual(3);
  });
});
