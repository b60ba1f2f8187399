import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { afterEach, beforeEach, describe, expect, it } from 'vitest';

import type { MakeClient } from '../../src/runner/clients/client.ts';
import { createLocalEnvironment } from '../../src/runner/environment/local/local-environment.ts';
import type { SystemUnderTest } from '../../src/runner/environment/system.ts';
import type { Nemesis } from '../../src/runner/nemesis/nemesis.ts';
import { exitCodeOf } from '../../src/runner/run/exit-codes.ts';
import type { RunOutcome } from '../../src/runner/run/run-experiment.ts';
import { naiveSystem } from '../../src/seaworthy/naive/naive-system.ts';
import { HttpClient } from '../../src/seaworthy/system/http-client.ts';
import { runExperiment } from '../../src/seaworthy/system/run-experiment.ts';
import { SeaworthyClient } from '../../src/seaworthy/system/seaworthy-client.ts';
import { seaworthyServer } from '../../src/seaworthy/system/server.ts';
import type { Bug } from '../planting/bug.ts';
import { bundleServer } from './bundle-server.ts';
import { MUTANTS } from './mutants.ts';
import { restartVoters, isolateLeader, isolateLeaderWithSlowClock, script, split } from './script.ts';

let folder: string;

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'seaworthy-teeth-'));
});

afterEach(async () => {
  await rm(folder, { recursive: true, force: true });
});

interface Play {
  readonly nemesis: Nemesis;
  readonly seconds: number;
}

const PLAYS = {
  oblivion: { nemesis: script(['partition-leader'], isolateLeaderWithSlowClock), seconds: 8 },
  // A client of the isolated leader stalls at its first read, and a later put may hide the few writes before it.
  exile: {
    nemesis: script(['partition-leader'], ...Array.from({ length: 4 }, () => isolateLeader)),
    seconds: 18,
  },
  amnesia: { nemesis: script(['kill'], restartVoters), seconds: 7 },
  split: { nemesis: script(['partition-halves'], split), seconds: 6 },
  all: {
    nemesis: script(['partition-leader', 'kill'], restartVoters, isolateLeader, isolateLeaderWithSlowClock),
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
      name: 'teeth',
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
      ...(process.env['TEETH_VERBOSE'] === undefined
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

/** The operations that the explanations name. A single one need not name a write: two reads may contradict each other. */
function named({
  results,
  history,
}: {
  results: RunOutcome['results'];
  history: RunOutcome['history'];
}): string[] {
  const indices = new Set(results.linearizability.anomalies.flatMap(({ operations }) => operations));
  return history.flatMap((event) =>
    event.process !== 'nemesis' && indices.has(event.index) ? [event.f] : [],
  );
}

describe('a run catches', () => {
  it('a leader that answers reads without confirming that it leads', async () => {
    const outcome = await runMutant(MUTANTS.unconfirmedReads, PLAYS.oblivion);
    expect(outcome.results.verdict).toBe('invalid');
    expect(exitCodeOf(outcome.results.verdict)).toBe(1);
    const functions = named(outcome);
    expect(functions.some((f) => f === 'get' || f === 'cas')).toBe(true);
    expect(functions.length).toBeGreaterThan(1);
    // Where the stale answer is that of a cas, the checker may list the operations instead of blaming one.
    expect(outcome.results.reasons[0]).toMatch(
      /not linearizable: (?:no order of these operations [^:]+: )?process \d+/,
    );
  });

  it('answers that are sent before commit', async () => {
    const outcome = await runMutant(MUTANTS.earlyAnswers, PLAYS.exile);
    expect(outcome.results.verdict).toBe('invalid');
    expect(named(outcome).some((f) => f === 'put' || f === 'append')).toBe(true);
    expect(outcome.results.invariants.verdict).toBe('valid');
  });

  it('a vote that is not persisted', async () => {
    const { results } = await runMutant(MUTANTS.forgottenVote, PLAYS.amnesia);
    expect(results.verdict).toBe('invalid');
    expect(results.invariants.violations[0]).toMatchObject({ invariant: 'votes are remembered' });
    expect(results.invariants.violations[0]?.sentence).toMatch(
      /n\d voted for n\d in term \d+, but after its restart had no vote/,
    );
  });

  it('naive replication', async () => {
    const outcome = await run(naiveSystem(), makeHttpClient, PLAYS.split);
    expect(outcome.results.verdict).toBe('invalid');
    expect(named(outcome).length).toBeGreaterThan(0);
  });
});

describe('a run finds nothing', () => {
  it('wrong with the server as it is, under the same schedules', async () => {
    const { results } = await runMutant(null, PLAYS.all);
    expect(results.reasons).toEqual([]);
    expect(results.verdict).toBe('valid');
    expect(results.faults.installed).toBe(5);
    expect(results.elections).toBeGreaterThanOrEqual(3);
  });
});
