import type { CheckerResult } from '../../checkers/checker.ts';
import { checkersOf } from '../../checkers/checkers-of.ts';
import type { Client } from '../../clients/connection.ts';
import { clientConnector } from '../../clients/connector.ts';
import { gen } from '../../generators/gen.ts';
import type { HistoryEvent, OperationEvent } from '../../history/event.ts';
import { Recorder } from '../../history/recorder.ts';
import { GuardedCheck } from '../../verdict/guarded-check.ts';
import type { Workload } from '../../workloads/workload.ts';
import { WorkloadRunner } from './workload-runner.ts';

const NODES = ['n1', 'n2', 'n3'].map((id, at) => ({ id, clientUrl: `http://127.0.0.1:${at + 1}` }));

export interface WorkloadRun {
  readonly events: readonly OperationEvent[];
  readonly unread: number;
  readonly runner: WorkloadRunner;
}

/** Runs a workload without an environment, until its generator ends or has given `count` operations. */
export async function runWorkload(
  workload: Workload,
  client: Client,
  count: number,
  { concurrency = 5, operationTimeoutMs = 60_000, readyTimeoutMs = 30_000 } = {},
): Promise<WorkloadRun> {
  const recorder = new Recorder(null);
  const limited = { ...workload, generator: gen.limit(count, workload.generator) };
  const runner = new WorkloadRunner({
    groups: [{ workload: limited, processes: concurrency, ratePerSecond: 1e6 }],
    connector: clientConnector(client, operationTimeoutMs),
    recorder,
    readyTimeoutMs,
    seed: 3,
  });
  const { misuse } = runner;
  try {
    await runner.open(NODES, misuse);
    await runner.mainPhase({ stopGenerating: misuse, abortPending: misuse });
    const unread = await runner.finalReads(misuse);
    misuse.throwIfAborted();
    return { events: recorder.events as readonly OperationEvent[], unread, runner };
  } finally {
    await runner.close();
  }
}

/** The results of all checkers of a workload, and whether each knew of a violation before it was asked to finish. */
export function judge(
  workload: Workload,
  events: readonly HistoryEvent[],
): Promise<(CheckerResult & { readonly isEarly: boolean })[]> {
  return Promise.all(
    checkersOf(workload).map(async (checker) => {
      const check = new GuardedCheck(checker, {});
      check.observe(events);
      const isEarly = check.isViolated();
      return { ...(await check.finish()), isEarly };
    }),
  );
}
