import { withDeadline } from '../deadline.ts';
import type { Environment, ProcessCount } from '../environment/environment.ts';
import type { Evidence, Injection, Measured } from './injection.ts';
import type { Cuts } from './partition.ts';

/** A node that has not answered after so long counts as silent. */
const SILENCE_MS = 300;
/** A healthy node on a busy computer answers within this time. */
const ANSWER_MS = 2000;

export interface ProcessFaultOptions {
  readonly environment: Environment;
  readonly node: string;
  readonly note: string;
}

/** What was seen of a node before a fault: its processes or, where the environment cannot list them, whether it answered. */
type Before = ProcessCount | { readonly answered: boolean };

/** SIGKILL for every process of the node, and a start on the old data at the end. */
export function kill({ environment, node, note }: ProcessFaultOptions, cuts: Cuts): Injection {
  let before: Before = { answered: false };
  return {
    needs: ['kill'],
    nodes: [node],
    description: `${node} killed${note}`,
    inject: async () => {
      before = await observe(environment, node);
      await environment.kill(node);
    },
    verify: async () => {
      if ('answered' in before) return await judgeByStatus(environment, node, before.answered);
      const processes = total(before);
      const survivors = total(await countProcesses(environment, node));
      const measured = { processes, survivors };
      if (processes === 0) return indeterminate(`${node} had no process to kill`, measured);
      if (survivors > 0) return indeterminate(`${node} has ${plural(survivors)} after the kill`, measured);
      return await confirmSilence(environment, node, `${all(processes, node)} gone after the kill`, measured);
    },
    undo: async () => {
      await environment.restart(node);
      if (cuts.any) await cuts.apply();
    },
  };
}

/** SIGSTOP for every process of the node, and SIGCONT at the end: the node neither runs nor notices that it did not. */
export function pause({ environment, node, note }: ProcessFaultOptions): Injection {
  let before: Before = { answered: false };
  let atStart: Evidence | undefined;
  const judge = async (when: string, seenWhen: string): Promise<Evidence> => {
    if ('answered' in before) return await judgeByStatus(environment, node, before.answered);
    const { running, stopped } = await countProcesses(environment, node);
    const processes = running + stopped;
    const measured = { processes, stopped };
    if (before.running === 0) return indeterminate(`${node} had no running process to pause`, measured);
    if (processes === 0) return indeterminate(`${node} had no process ${when} of the pause`, measured);
    if (running > 0) return indeterminate(`${plural(running)} of ${node} ran ${when} of the pause`, measured);
    const seen = `${all(stopped, node)} stopped ${seenWhen} of the pause`;
    return await confirmSilence(environment, node, seen, measured);
  };
  return {
    needs: ['pause'],
    nodes: [node],
    description: `${node} paused${note}`,
    inject: async () => {
      before = await observe(environment, node);
      await environment.pause(node);
    },
    verify: async () => (atStart = await judge('at the start', 'at the start')),
    // The end cannot make up for a start without evidence.
    verifyLate: async () =>
      atStart?.status === 'installed' ? await judge('at the end', 'at the start and at the end') : undefined,
    undo: () => environment.resume(node),
  };
}

async function observe(environment: Environment, node: string): Promise<Before> {
  return (await environment.processes?.(node)) ?? { answered: await answers(environment, node, ANSWER_MS) };
}

async function countProcesses(environment: Environment, node: string): Promise<ProcessCount> {
  const count = await environment.processes?.(node);
  if (count === undefined) throw new Error(`the processes of ${node} could no longer be listed`);
  return count;
}

/** A node that answers although its known processes cannot has another one, which the fault did not reach. */
async function confirmSilence(
  environment: Environment,
  node: string,
  seen: string,
  measured: Measured,
): Promise<Evidence> {
  if (await answers(environment, node, SILENCE_MS))
    return indeterminate(`${node} still responds, from a process that its command did not start`, measured);
  return { status: 'installed', evidence: `${seen}, and the node did not answer`, measured };
}

async function judgeByStatus(environment: Environment, node: string, answered: boolean): Promise<Evidence> {
  if (!answered) return indeterminate(`${node} did not answer before the fault either`, {});
  if (await answers(environment, node, SILENCE_MS)) return indeterminate(`${node} still responds`, {});
  const evidence = `${node} answered before the fault and not during it; its processes cannot be listed here`;
  return { status: 'installed', evidence, measured: {} };
}

async function answers({ nodes, system }: Environment, node: string, timeoutMs: number): Promise<boolean> {
  const clientUrl = nodes.find(({ id }) => id === node)?.clientUrl ?? '';
  try {
    await withDeadline(timeoutMs, new AbortController().signal, (signal) => system.status(clientUrl, signal));
    return true;
  } catch {
    return false;
  }
}

function indeterminate(reason: string, measured: Measured): Evidence {
  return { status: 'indeterminate', reason, measured };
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
