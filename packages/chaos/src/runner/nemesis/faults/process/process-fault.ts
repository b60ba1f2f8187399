import { ChaosError } from '../../../../errors.ts';
import { withDeadline } from '../../../../util/deadline.ts';
import { hasStatus } from '../../../environment/ask-status.ts';
import type { Environment, ProcessCount } from '../../../environment/environment.ts';
import type { FaultState } from '../../interface/fault.ts';
import { indeterminate, type Evidence, type Measured } from '../../interface/injection.ts';

/** A healthy node on a busy computer answers within this time. */
const RESPONSE_TIMEOUT_MS = 2000;

interface Victim {
  readonly environment: Environment;
  readonly node: string;
}

/**
 * What was seen of a node before a fault. Normally this is its processes. If the environment cannot list processes, it
 * is whether the node answered `status`. If there is no `status` either, it is whether the node's port was open.
 */
type Before = ProcessCount | { readonly answered: boolean } | { readonly listened: boolean };

/**
 * The result of inspecting a node's processes: why the fault does not count, or the evidence that it does.
 */
type Finding = { readonly measured: Measured } & ({ readonly reason: string } | { readonly seen: string });

type Phase = 'start' | 'end';

/**
 * Watches a node during a kill or a pause. The fault is installed if the node's processes show it, and a `status`
 * request that stays open for the whole fault gets no answer. Any answer, however late, comes from a process that the
 * fault did not reach.
 */
export class ProcessWatch {
  readonly #victim: Victim;
  readonly #fault: 'kill' | 'pause';
  readonly #end = new AbortController();
  #before: Before = { answered: false };
  #afterKill: ProcessCount | undefined;
  #responds = false;
  #atStart: Evidence = indeterminate('no effect was observed');

  constructor(environment: Environment, node: string, fault: 'kill' | 'pause') {
    this.#victim = { environment, node };
    this.#fault = fault;
  }

  async lookBefore(): Promise<void> {
    const { environment, node } = this.#victim;
    this.#before = (await environment.processes?.(node)) ?? (await this.#lookFromOutside());
  }

  async #lookFromOutside(): Promise<Before> {
    const { environment, node } = this.#victim;
    if (this.#fault === 'kill' && !isAsked(this.#victim) && environment.listens !== undefined)
      return { listened: await environment.listens(node) };
    return {
      answered: await withDeadline(RESPONSE_TIMEOUT_MS, this.#end.signal, (signal) =>
        answers(this.#victim, signal),
      ).catch(() => false),
    };
  }

  async lookAtStart(): Promise<void> {
    void answers(this.#victim, this.#end.signal).then((answered) => (this.#responds = answered));
    this.#atStart = await this.#judge('start');
  }

  /** If there was no evidence at the start of the fault, evidence at its end does not count. */
  async evidence(): Promise<Evidence> {
    return this.#atStart.status === 'installed' ? await this.#judge('end') : this.#atStart;
  }

  close(): void {
    this.#end.abort();
  }

  async #judge(moment: Phase): Promise<Evidence> {
    const { node } = this.#victim;
    const finding = await this.#examine(moment);
    const { measured } = finding;
    if ('reason' in finding) return indeterminate(finding.reason, measured);
    if (this.#responds) return indeterminate(`${node} still responds`, measured);
    const silence = isAsked(this.#victim) ? ', and it did not answer during the fault' : '';
    return { status: 'installed', evidence: `${finding.seen}${silence}`, measured };
  }

  async #examine(moment: Phase): Promise<Finding> {
    const { node } = this.#victim;
    const before = this.#before;
    if ('answered' in before) return examineStatus(node, before.answered);
    if ('listened' in before) return await examinePort(this.#victim, before.listened);
    if (this.#fault === 'pause')
      return examinePause(node, before, await countProcesses(this.#victim), moment);
    // Killed processes stay dead, so one count is enough.
    return examineKill(node, before, (this.#afterKill ??= await countProcesses(this.#victim)));
  }
}

export interface ProcessState extends FaultState {
  readonly node: string;
  readonly watch: ProcessWatch;
}

function examineKill(node: string, before: ProcessCount, after: ProcessCount): Finding {
  const [processes, survivors] = [total(before), total(after)];
  const measured = { processes, survivors };
  if (processes === 0) return { reason: `${node} had no process to kill`, measured };
  if (survivors > 0) return { reason: `${node} still has ${plural(survivors)} after the kill`, measured };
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
  return {
    seen: `the processes of ${node} cannot be listed here; it answered before the fault`,
    measured: {},
  };
}

async function examinePort({ environment, node }: Victim, listenedBefore: boolean): Promise<Finding> {
  if (!listenedBefore) return { reason: `${node} did not listen before the kill either`, measured: {} };
  if (await environment.listens?.(node))
    return { reason: `${node} still listens after the kill`, measured: {} };
  return {
    seen: `the port of ${node} accepted connections before the kill, and refused them after it`,
    measured: {},
  };
}

async function countProcesses({ environment, node }: Victim): Promise<ProcessCount> {
  const count = await environment.processes?.(node);
  if (count === undefined)
    throw new ChaosError('environment_failed', `the processes of ${node} can no longer be listed`);
  return count;
}

function isAsked({ environment: { system, nodes }, node }: Victim): boolean {
  return hasStatus(
    system,
    nodes.find(({ id }) => id === node),
  );
}

/** Whether the node answers `status`. If `status` never settles, this function never settles either. */
async function answers({ environment, node }: Victim, signal: AbortSignal): Promise<boolean> {
  const address = environment.nodes.find(({ id }) => id === node);
  // Without `status`, an open port does not count as an answer, since the kernel keeps it open for a paused process.
  if (address === undefined || !hasStatus(environment.system, address)) return false;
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
