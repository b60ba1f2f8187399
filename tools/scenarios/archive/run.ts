// The chaos run during which the archive is written.
import { readFileSync } from 'node:fs';

import type { ObjectStore } from '@seaworthy/test-support/servers';

import { chooseEnvironment } from '../../../packages/chaos/src/runner/environment/choose-environment.ts';
import type {
  Nemesis,
  NemesisContext,
} from '../../../packages/chaos/src/runner/nemesis/interface/nemesis.ts';
import { plannedNemesis } from '../../../packages/chaos/src/runner/nemesis/planned-faults.ts';
import type { RunObserver } from '../../../packages/chaos/src/runner/run/run-dependencies.ts';
import { executeExperiment, type RunOutcome } from '../../../packages/chaos/src/runner/run/run-experiment.ts';
import type { Experiment } from '../../../packages/chaos/src/runner/run/setup/experiment.ts';
import { defaultStore } from '../../../packages/chaos/src/runner/run/storing/run-folder.ts';
import { orderedKeysWorkload } from '../../../packages/chaos/src/seaworthy/ordered-keys/ordered-keys-workload.ts';
import { SEAWORTHY_CHECKS } from '../../../packages/chaos/src/seaworthy/system/seaworthy-checks.ts';
import { seaworthyServer } from '../../../packages/chaos/src/seaworthy/system/server.ts';
import { ARCHIVE_FAULTS, injectArchiveFaults } from './archive-faults.ts';
import type { Gap } from './archiver-process.ts';
import { openArchivers, stopArchivers, type Archivers } from './archivers.ts';
import type { ArchiveCommands } from './commands.ts';
import { findSparedLeader, planNodeFaults } from './node-faults.ts';
import { SharedClient } from './shared-client.ts';
import type { Size } from './sizes.ts';

const NODES = ['n1', 'n2', 'n3'];
/** The first process watches all keys. Its events show what became of the operations without an answer. */
const ROLES = ['watch', ...Array<'txn'>(12).fill('txn'), ...Array<'lease'>(4).fill('lease')] as const;
const RATE = 170;
/** A snapshot every few seconds. */
const SNAPSHOTS = ['--snapshot-every-entries', '60', '--keep-entries', '60'];

export interface ArchivedRun {
  readonly outcome: RunOutcome;
  /** The wall clock's time, in milliseconds, at which the history's time is 0. */
  readonly startMs: number;
  /** The gaps that the archivers have reported. */
  readonly gaps: readonly Gap[];
  /** What the archivers have done wrong while they ran. */
  readonly violations: readonly string[];
  /** What the run should have exposed the archive to, and has not. */
  readonly doubts: readonly string[];
}

export async function runChaos(
  { timeLimitSeconds, intervalMs }: Size,
  seed: number,
  store: ObjectStore,
  commands: ArchiveCommands,
): Promise<ArchivedRun> {
  const opened = Promise.withResolvers<Archivers>();
  let [startMs, violations] = [0, [] as readonly string[]];
  // The runner calls this once the nodes run, and calls the result before it stops them.
  const observer: RunObserver = ({ nodes }, recorder, folder) => {
    startMs = Date.now() - recorder.now() / 1e6;
    const urls = nodes.map(({ clientUrl }) => clientUrl);
    opened.resolve(openArchivers(commands, store, urls, folder.path));
    return async () => void (violations = await stopArchivers(await opened.promise));
  };
  // The archive has a base before the first write, so only a gap can excuse a revision.
  await using client = new SharedClient(async () => {
    const { first } = await opened.promise;
    await first.start();
    await first.untilCurrent();
  });
  const system = seaworthyServer({ flags: SNAPSHOTS, usesCompileCache: true });
  const experiment: Experiment = {
    name: 'seaworthy-archive',
    nodes: NODES,
    makeEnvironment: (options) => chooseEnvironment('proxies', { ...options, system }),
    makeClient: client.makeClient,
    workload: 'txn',
    nemesis: withArchiveFaults(
      plannedNemesis(planNodeFaults(seed, 1_000 * timeLimitSeconds)),
      async (context) =>
        injectArchiveFaults(context, { archivers: await opened.promise, store, seed, intervalMs }),
    ),
    seed,
    timeLimitSeconds,
    // On a busy machine, the run continues until enough operations have succeeded.
    isOpenEnded: true,
    quietMs: 1_000,
    concurrency: ROLES.length,
    ratePerSecond: RATE,
  };
  const group = {
    workload: orderedKeysWorkload(ROLES),
    keys: 20,
    processes: ROLES.length,
    ratePerSecond: RATE,
  };
  const outcome = await executeExperiment(
    experiment,
    { store: defaultStore(import.meta.dirname) },
    { ...SEAWORTHY_CHECKS, observer, planGroup: () => group },
  );
  const { first, second } = await opened.promise;
  const doubts = [...findSparedLeader(outcome.history), ...findUncompacted(outcome)];
  return { outcome, startMs, gaps: [...first.gaps, ...second.gaps], violations, doubts };
}

function withArchiveFaults(ofNodes: Nemesis, inject: (context: NemesisContext) => Promise<void>): Nemesis {
  return {
    ...ofNodes,
    names: [...ofNodes.names, ...ARCHIVE_FAULTS],
    namesIn: () => Promise.resolve([...ofNodes.names, ...ARCHIVE_FAULTS]),
    run: async (context) => {
      // If one kind of faults fails, the other must still be undone before the run goes on.
      const both = [ofNodes.run(context), inject(context)];
      await Promise.allSettled(both);
      await Promise.all(both);
    },
  };
}

function findUncompacted({ folder }: RunOutcome): string[] {
  return NODES.filter(
    (node) => !/"snapshot-(?:taken|installed)"/.test(readFileSync(folder.logFile(node), 'utf8')),
  ).map((node) => `${node} has never had a snapshot`);
}
