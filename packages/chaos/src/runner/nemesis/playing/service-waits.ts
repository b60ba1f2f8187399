// What the player waits for in an application. Its clients may be served while a worker has stopped for good, and the next restart
// of that worker would hide it.
import { formatDuration } from '../../../util/temporal.ts';
import { pollRoles } from '../../environment/role-poller.ts';
import { dependentsOf, isBackend, serviceOf, type Application } from '../../history/application.ts';
import type { Effect } from '../../history/effects.ts';
import type { FaultToPlay } from '../interface/fault-plan.ts';
import type { Target } from '../interface/fault.ts';
import type { LiveRun } from '../interface/nemesis.ts';
import { idsOf } from '../interface/nodes.ts';
import type { ServiceRecovery } from './await-recovery.ts';
import { describeStall, slowRecoveryHint, type Stall } from './describe-stall.ts';
import type { Injector, InjectorOptions } from './injector.ts';

const RESTARTING: readonly Effect[] = ['stops', 'shuts-down', 'restarts', 'restarts-in-turn'];

/** The longest pause between two retransmissions of TCP. It also covers the usual heartbeats, and a back-off that has doubled for a minute. */
const SLOW_RECOVERY_MS = 120_000;

/** A method that returns false ends the faults. */
export class ServiceWaits {
  readonly #options: InjectorOptions;
  readonly #injector: Injector;
  readonly #run: LiveRun;
  readonly #application: Application;
  /** Whether a service has lived through a fault since all work was last seen done, and so may hold a job that is stuck. */
  #mayHoldWork = false;

  private constructor(options: InjectorOptions, injector: Injector, run: LiveRun, application: Application) {
    this.#options = options;
    this.#injector = injector;
    this.#run = run;
    this.#application = application;
  }

  /** Undefined for a cluster, and if the test waives liveness. */
  static of(options: InjectorOptions, injector: Injector): ServiceWaits | undefined {
    const { run } = options;
    const application = run?.view.application;
    if (run === undefined || application === undefined) return undefined;
    const isWaived = run.view.run?.waived.includes('liveness') === true;
    return isWaived ? undefined : new ServiceWaits(options, injector, run, application);
  }

  /** Called before faults that overlap each other. */
  async awaitTurn(together: readonly FaultToPlay[]): Promise<boolean> {
    const restarts = together.some((fault) => this.#restartsWorker(fault));
    const isDue = restarts && this.#mayHoldWork;
    this.#mayHoldWork = !restarts;
    if (!isDue) return true;
    const undone = await this.#run.work?.awaitAll();
    if (undone !== undefined)
      this.#run.report(
        'not_recovered',
        `the faults ended early, because ${undone}; a restart would hide that`,
      );
    return undone === undefined;
  }

  recoveryFrom(fault: Stall['fault']): ServiceRecovery {
    return {
      extraMs: slowRecoveryHint(fault) === undefined ? 0 : SLOW_RECOVERY_MS,
      awaitWork: (timeoutMs) => this.#awaitWork(fault, timeoutMs),
      reportFailures: (failing, timeoutMs) => this.#reportFailures(fault, failing, timeoutMs),
    };
  }

  async #awaitWork(fault: Stall['fault'], timeoutMs: number): Promise<boolean> {
    const awaitNew = async (): Promise<string | undefined> => await this.#run.work?.awaitNew(timeoutMs);
    const isNeeded = fault.nodes.some((node) => {
      const service = serviceOf(this.#application, node);
      return service !== undefined && dependentsOf(this.#application, service).length > 0;
    });
    // A worker that has lost its queue may work off what it finds there, and never ask again once the queue was empty.
    const undone = (await awaitNew()) ?? (isNeeded ? await awaitNew() : undefined);
    if (undone !== undefined) await this.#stall({ fault, of: 'work' }, undone);
    return undone === undefined;
  }

  async #reportFailures(fault: Stall['fault'], failing: string, timeoutMs: number): Promise<void> {
    const { error } = this.#run.view.service.writes;
    const last = error === undefined ? '' : `; the last write failed with "${error}"`;
    await this.#stall({ fault, of: 'operations' }, `${failing} in ${formatDuration(timeoutMs)}${last}`);
  }

  async #stall(stall: Omit<Stall, 'silent'>, evidence: string): Promise<void> {
    const { environment, sink } = this.#options;
    const { answering } = await pollRoles(environment);
    const silent = idsOf(environment).filter((node) => !answering.includes(node));
    const { nodes, cause } = describeStall(this.#application, { ...stall, silent });
    const isGuess = stall.of === 'work' && this.#run.work?.isInferred === true;
    if (isGuess)
      this.#run.report(
        'not_recovered',
        'the faults ended early, because the checker kept objecting to new jobs, which the runner takes for a stall',
      );
    const hint = slowRecoveryHint(stall.fault);
    const advice = hint === undefined ? '' : `; ${hint}; if it only takes longer, raise startTimeoutMs`;
    sink.note({
      kind: 'stall',
      nodes,
      ...(isGuess && { isGuess }),
      at: this.#run.view.faults.healedAt,
      description: `${cause}: ${evidence}${advice}`,
    });
  }

  /** A fault that does not name its node may hit any. */
  #restartsWorker(planned: FaultToPlay): boolean {
    const { effects = [] } = this.#injector.faultOf(planned) ?? {};
    const { target } = planned.action as { readonly target?: Target };
    const service = serviceOf(this.#application, target?.node ?? '');
    const hitsBackend = service !== undefined && isBackend(this.#application, service);
    return !hitsBackend && effects.some((effect) => RESTARTING.includes(effect));
  }
}
