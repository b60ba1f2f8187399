// These waits let the system's speed set the pace of the player. Once a wait has timed out, it is skipped for the rest
// of the run.
import { reachesMajority } from '../../history/effects.ts';
import type { RunView } from '../../view/run-view.ts';
import { awaitService, awaitWrite } from '../interface/await-write.ts';
import type { FaultToPlay } from '../interface/fault-plan.ts';
import type { Measured } from '../interface/injection.ts';
import { awaitAnswers } from '../interface/nodes.ts';
import type { Policy } from '../interface/policy.ts';
import { awaitRecovery } from './await-recovery.ts';
import type { FailoverWatch, Hold } from './failover.ts';
import type { ActiveFault, FaultHead, Injector, InjectorOptions } from './injector.ts';
import { ServiceWaits } from './service-waits.ts';

export interface WaitOptions {
  /** Holds faults until a failover was seen. Default: each lasts as planned. */
  readonly failover?: FailoverWatch | undefined;
  /** Whether the fault after a kill waits until the nodes answer again. Default false. */
  readonly awaitsRestart?: boolean;
  /** The policy with which the plan was made. */
  readonly policy?: Policy;
  /** Called just before a fault is injected. */
  readonly beforeFault?: (() => void) | undefined;
}

/** If a method returns false, no further faults are injected. */
export class SystemWaits {
  readonly #options: WaitOptions & InjectorOptions;
  readonly #injector: Injector;
  readonly #holds = new Map<string, Hold | undefined>();
  /** The waits that have not timed out yet. */
  readonly #awaits: Record<'load' | 'service' | 'restart', boolean>;
  /** Whether a node was restarted, perhaps during another fault, and has not been waited for. */
  #hasRestarted = false;
  readonly #services: ServiceWaits | undefined;
  /** Among overlapping faults, the one that ended first, which is the harshest. */
  #healed: ActiveFault | undefined;

  constructor(options: WaitOptions & InjectorOptions, injector: Injector) {
    this.#options = options;
    this.#injector = injector;
    this.#services = ServiceWaits.of(options, injector);
    this.#awaits = { load: true, service: true, restart: options.awaitsRestart ?? false };
  }

  /** Called when the nodes of a fault are chosen. */
  readonly expect = (head: FaultHead): void => {
    this.#holds.set(head.id, this.#options.failover?.expect(head));
    this.#options.beforeFault?.();
  };

  /** Called before each fault. `together` holds the fault and the faults that overlap it. */
  async awaitTurn(together: readonly FaultToPlay[]): Promise<boolean> {
    if (this.#injector.active.length > 0) return true;
    if ((await this.#options.run?.awaitMissingData?.()) === false) return false;
    if ((await this.#options.run?.changeVersions?.(together[0]?.id ?? '')) === false) return false;
    return (await this.#services?.awaitTurn(together)) ?? true;
  }

  /**
   * Waits for a write before a fault on a majority, so that the fault hits a system under load. If none succeeds, the
   * system must recover first, because the fault could repair it and so hide that it was stuck.
   */
  async awaitLoad(fault: FaultToPlay): Promise<boolean> {
    await this.#awaitWriteAround(fault);
    const last = this.#options.run?.view.faults.all.findLast(({ status }) => status !== 'skipped');
    if (this.#awaits.load || last === undefined || this.#injector.active.length > 0) return true;
    return await awaitRecovery(this.#options, last.description, undefined, true);
  }

  async #awaitWriteAround(fault: FaultToPlay): Promise<void> {
    const { run } = this.#options;
    if (run !== undefined && this.#awaits.load && reachesMajority(this.#injector.faultOf(fault) ?? {}))
      this.#awaits.load = (await awaitWrite(run, run.recoveryMs)) !== 'failed';
  }

  /**
   * Holds a fault until its steps are over and any expected failover has happened. If the system should tolerate the
   * fault, it also waits for a write to succeed.
   */
  async awaitReaction(active: ActiveFault): Promise<Measured> {
    const { run } = this.#options;
    const { head, context, effects, planned } = active;
    await this.#injector.finishSteps(active);
    if (active.failure !== undefined) return {};
    // Another fault in force may have left the other nodes without a majority, so that no failover can come.
    const held =
      this.#injector.active.length > 1
        ? {}
        : await this.#holds.get(head.id)?.(context, effects, planned.stopMs - planned.startMs);
    const isTolerated =
      run !== undefined && (run.view.outages.failedNodes ?? Infinity) <= mayTolerate(run.view);
    if (isTolerated && this.#awaits.service)
      this.#awaits.service = (await awaitWrite(run, run.recoveryMs)) !== 'failed';
    return held ?? {};
  }

  /**
   * Waits for restarted nodes. A server may take longer to start than the gap between two faults. Without this wait,
   * the next faults would hit a cluster that is not running yet and has no new data to lose.
   */
  async awaitRestart({ planned, effects, context }: ActiveFault): Promise<void> {
    this.#hasRestarted ||= effects.includes('stops') || effects.includes('shuts-down');
    if (this.#awaits.restart && this.#hasRestarted && this.#injector.active.length === 0) {
      this.#hasRestarted = false;
      this.#awaits.restart = (await awaitAnswers(context)) === undefined;
    }
    await this.#awaitWriteAround(planned);
  }

  /** Whether the system serves again within `timeoutMs`, with no fault in force. */
  async awaitService(timeoutMs: number): Promise<boolean> {
    return this.#injector.active.length === 0 && (await awaitService(this.#options, timeoutMs));
  }

  async awaitRecovery(active: ActiveFault): Promise<boolean> {
    const { head, effects, planned } = (this.#healed ??= active);
    if (this.#injector.active.length > 0) return true;
    this.#healed = undefined;
    const fault = { ...head, effects, plannedMs: planned.stopMs - planned.startMs };
    const services = this.#services?.recoveryFrom(fault);
    return await awaitRecovery(this.#options, head.description, services, !this.#awaits.load);
  }
}

/**
 * How many nodes the system should be able to lose. A thorough run waits for a cluster to survive the loss of a
 * minority even if the test does not promise that.
 */
function mayTolerate({ run, application }: RunView): number {
  const isPatient = run?.depth === 'thorough' && application === undefined;
  const promised = run?.tolerates ?? 0;
  return promised === 0 && isPatient ? Math.floor((run.nodes.length - 1) / 2) : promised;
}
