import type { Environment, ProcessCount } from '../environment/environment.ts';
import { ChaosError } from '../errors.ts';
import { withDeadline } from '../util/deadline.ts';
import type { Evidence, Injection, Measured } from './injection.ts';
import type { Cuts } from './partition.ts';

/** A healthy node on a busy computer answers within this time. */
const RESPONSE_TIMEOUT_MS = 2000;

export interface ProcessFaultOptions {
  readonly environment: Environment;
  readonly node: string;
  readonly note: string;
}

/** What was seen of a node before a fault: its processes or, where the environment cannot list them, whether it answered. */
type Before = ProcessCount | { readonly answered: boolean };

/**
 * The result of inspecting a node's processes: why the fault does not count, or the evidence that it does.
 */
type Finding = { readonly measured: Measured } & ({ readonly reason: string } | { readonly seen: string });

type Phase = 'start' | 'end';

/** SIGKILL for every process of the node, and a start on the old data at the end. */
export function kill(options: ProcessFaultOptions, cuts: Cuts): Injection {
  const { environment, node, note } = options;
  let finding: Finding | undefined;
  return processFault(options, {
    needs: ['kill'],
    description: `${node} killed${note}`,
    inject: () => environment.kill(node),
    // Killed processes stay dead, so one count is enough.
    examine: async (before) => (finding ??= examineKill(node, before, await countProcesses(options))),
    undo: async () => {
      await environment.restart(node);
      if (cuts.any) await cuts.apply();
    },
  });
}

/** SIGSTOP for every process of the node, and SIGCONT at the end: the node neither runs nor notices that it did not. */
export function pause(options: ProcessFaultOptions): Injection {
  const { environment, node, note } = options;
  return processFault(options, {
    needs: ['pause'],
    description: `${node} paused${note}`,
    inject: () => environment.pause(node),
    examine: async (before, moment) => examinePause(node, before, await countProcesses(options), moment),
    undo: () => environment.resume(node),
  });
}

interface ProcessFault extends Pick<Injection, 'needs' | 'description' | 'undo'> {
  inject(): Promise<void>;
  examine(before: ProcessCount, moment: Phase): Promise<Finding>;
}

/**
 * Installed if the processes show the fault, and a `status` request that stays open for the whole fault gets no answer. An answer
 * comes from a process that the fault did not reach, however slow that process is.
 */
function processFault(options: ProcessFaultOptions, fault: ProcessFault): Injection {
  const { environment, node } = options;
  const end = new AbortController();
  let before: Before = { answered: false };
  let responds = false;
  let atStart: Evidence | undefined;
  const judge = async (moment: Phase): Promise<Evidence> => {
    const finding =
      'answered' in before ? examineStatus(node, before.answered) : await fault.examine(before, moment);
    const { measured } = finding;
    if ('reason' in finding) return { status: 'indeterminate', reason: finding.reason, measured };
    if (responds) return { status: 'indeterminate', reason: `${node} still responds`, measured };
    return {
      status: 'installed',
      evidence:
        environment.system.hasStatus === false
          ? finding.seen
          : `${finding.seen}, and it did not answer during the fault`,
      measured,
    };
  };
  return {
    needs: fault.needs,
    nodes: [node],
    description: fault.description,
    inject: async () => {
      before = (await environment.processes?.(node)) ?? {
        answered: await withDeadline(RESPONSE_TIMEOUT_MS, end.signal, (signal) =>
          answers(options, signal),
        ).catch(() => false),
      };
      await fault.inject();
    },
    verify: async () => {
      void answers(options, end.signal).then((answered) => (responds = answered));
      return (atStart = await judge('start'));
    },
    // The end cannot make up for a start without evidence.
    verifyLate: async () => (atStart?.status === 'installed' ? await judge('end') : undefined),
    undo: async () => {
      end.abort();
      await fault.undo();
    },
  };
}

function examineKill(node: string, before: ProcessCount, after: ProcessCount): Finding {
  const [processes, survivors] = [total(before), total(after)];
  const measured = { processes, survivors };
  if (processes === 0) return { reason: `${node} had no process to kill`, measured };
  if (survivors > 0) return { reason: `${node} has ${plural(survivors)} after the kill`, measured };
  return { seen: `${all(processes, node)} gone after the kill`, measured };
}

function examinePause(node: string, before: ProcessCount, now: ProcessCount, moment: Phase): Finding {
  const measured = { processes: total(now), stopped: now.stopped };
  const when = `at the ${moment} of the pause`;
  if (before.running === 0) return { reason: `${node} had no running process to pause`, measured };
  if (total(now) === 0) return { reason: `${node} had no process ${when}`, measured };
  if (now.running > 0) return { reason: `${plural(now.running)} of ${node} ran ${when}`, measured };
  return {
    seen: `${all(now.stopped, node)} stopped ${moment === 'end' ? 'at the start and ' : ''}${when}`,
    measured,
  };
}

function examineStatus(node: string, answeredBefore: boolean): Finding {
  if (!answeredBefore) return { reason: `${node} did not answer before the fault either`, measured: {} };
  return { seen: `the processes of ${node} cannot be listed here; it answered before`, measured: {} };
}

async function countProcesses({ environment, node }: ProcessFaultOptions): Promise<ProcessCount> {
  const count = await environment.processes?.(node);
  if (count === undefined)
    throw new ChaosError('environment_failed', `the processes of ${node} can no longer be listed`);
  return count;
}

/** Never settles if `status` does not. */
async function answers({ environment, node }: ProcessFaultOptions, signal: AbortSignal): Promise<boolean> {
  const address = environment.nodes.find(({ id }) => id === node);
  // Without `status`, an open port is no answer: the kernel keeps it open for a paused process.
  if (address === undefined || environment.system.hasStatus === false) return false;
  try {
    await environment.system.status(address.clientUrl, signal, address);
    return true;
  } catch {
    return false;
  }
}

function total({ running, stopped }: ProcessCount): number {
  return running + stopped;
}

function plural(processes: number): string {
  return processes === 1 ? '1 process' : `${processes} processes`;
}

function all(processes: number, node: string): string {
  return processes === 1 ? `the only process of ${node} was` : `all ${processes} processes of ${node} were`;
}
