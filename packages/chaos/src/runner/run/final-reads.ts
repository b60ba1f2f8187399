import type { NodeAddress } from '../environment/environment.ts';
import type { Assumption } from '../history/assumption.ts';
import type { Reason, ReasonCode } from '../history/reason.ts';
import type { Recorder } from '../history/recorder.ts';
import type { HistoryCheck } from '../verdict/history-check.ts';
import type { Workload } from '../workloads/workload.ts';
import type { AcceptedWork } from './load/accepted-work.ts';
import { settleAndRead } from './load/settle.ts';
import type { WorkloadRunner } from './load/workload-runner.ts';
import type { Progress } from './output/progress.ts';
import type { Experiment } from './setup/experiment.ts';

interface FinalParts {
  readonly experiment: Experiment;
  readonly workload: Workload;
  readonly clients: WorkloadRunner;
  readonly check: HistoryCheck;
  readonly progress: Progress;
  readonly work: AcceptedWork | undefined;
  /** The nodes as the clients reach them. */
  readonly nodes: readonly NodeAddress[];
  readonly signal: AbortSignal;
}

/** The records of the run to which the final reads add their results. */
interface RunRecords {
  readonly recorder: Recorder;
  readonly runErrors: Reason[];
  readonly remarks: string[];
  readonly assumptions: Assumption[];
}

/** Performs the final operations of all workloads, and their drains. */
export async function performFinalReads(run: RunRecords, parts: FinalParts): Promise<void> {
  const { experiment, workload, clients, check, nodes, signal } = parts;
  const report = (code: ReasonCode, message: string): void => void run.runErrors.push({ code, message });
  const mustConverge = experiment.waive?.includes('convergence') !== true;
  const compares = nodes.length > 1 && mustConverge && !workload.readsEveryNode;
  await settleAndRead({
    ...parts,
    recorder: run.recorder,
    mustConverge,
    compared: compares ? { nodes, required: check.view.readers() } : undefined,
    remark: (sentence) => void run.remarks.push(sentence),
    ask: (question) => void run.assumptions.push(question),
    report,
  });
  if (!(await clients.drain(signal)))
    report(
      'not_recovered',
      'leases did not end, or a watch did not catch up, after all faults were repaired',
    );
}
