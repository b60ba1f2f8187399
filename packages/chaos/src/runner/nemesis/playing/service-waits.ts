// The player's waits for an application, and for any system whose workload declares `done`. Such a system may keep
// serving its clients although a worker has stopped permanently, and the next restart of that worker would hide the
// bug.
import { formatDuration } from '../../../util/temporal.ts';
import { pollRoles } from '../../environment/role-poller.ts';
import { dependentsOf, serviceOf, type Application } from '../../history/application.ts';
import type { FaultToPlay } from '../interface/fault-plan.ts';
import type { LiveRun } from '../interface/nemesis.ts';
import { idsOf } from '../interface/nodes.ts';
import type { ServiceRecovery } from './await-recovery.ts';
import { describeStall, slowRecoveryHint, type Stall } from './describe-stall.ts';
import type { Injector, InjectorOptions } from './injector.ts';
import { mayRestartWorker } from './worker-restarts.ts';

/**
 * The longest pause between two TCP retransmissions. This time also covers the usual heartbeat intervals, and a
 * back-off that has been doubling for a minute.
 */
const SLOW_RECOVERY_MS = 120_000;

/** If a method returns false, no further faults are injected. */
export class ServiceWaits {
  readonly #options: InjectorOptions;
  readonly #injector: Injector;
  readonly #run: LiveRun;
  readonly #application: Application;
  /**
   * Whether a service has survived a fault since the runner last saw all work done. Such a service may hold a job that
   * is stuck.
   */
  #mayHoldWork = false;

  private constructor(options: InjectorOptions, injector: Injector, run: LiveRun, application: Application) {
    this.#options = options;
    this.#injector = injector;
    this.#run = run;
    this.#application = application;
  }

  /** Returns undefined for a cluster without jobs, or if the test waives liveness. */
  static of(options: InjectorOptions, injector: Injector): ServiceWaits | undefined {
    const { run } = options;
    const application = run?.view.application ?? (run?.work && asApplication(options));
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
        `the faults ended early, because ${undone}; the next restart could have hidden this problem`,
      );
    return undone === undefined;
  }

  recoveryFrom(fault: Stall['fault']): ServiceRecovery {
    return {
      extraMs: slowRecoveryHint(fault) === undefined ? 0 : SLOW_RECOVERY_MS,
      awaitWork: (timeoutMs) => this.#awaitWork(fault, timeoutMs),
      ...(this.#run.view.application && {
        reportFailures: (failing: string, timeoutMs: number) =>
          this.#reportFailures(fault, failing, timeoutMs),
      }),
    };
  }

  async #awaitWork(fault: Stall['fault'], timeoutMs: number): Promise<boolean> {
    const awaitNew = async (): Promise<string | undefined> => await this.#run.work?.awaitNew(timeoutMs);
    const isNeeded = fault.nodes.some((node) => {
      const service = serviceOf(this.#application, node);
      return service !== undefined && dependentsOf(this.#application, service).length > 0;
    });
    // Wait twice, because a worker that has lost its queue may process the backlog, and then never poll again once the
    // queue has been empty.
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
    const hint = slowRecoveryHint(stall.fault);
    const advice =
      hint === undefined ? '' : `; ${hint}; if your system just needs more time, raise startTimeoutMs`;
    sink.note({
      kind: 'stall',
      nodes,
      at: this.#run.view.faults.healedAt,
      description: `${cause}: ${evidence}${advice}`,
    });
  }

  #restartsWorker(planned: FaultToPlay): boolean {
    return mayRestartWorker(this.#application, planned.action, this.#injector.faultOf(planned));
  }
}

/** Represents a single service or a cluster as an application with one service, which does its own jobs. */
function asApplication({ environment }: InjectorOptions): Application {
  return { services: [{ name: 'the work', nodes: idsOf(environment), hasClients: true }], dependencies: [] };
}
