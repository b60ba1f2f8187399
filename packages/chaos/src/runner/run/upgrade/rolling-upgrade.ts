// Takes a system that names two versions from the first to the second, one node at a time and under load, and back
// again if the test asks for a rollback.
//
// The steps are not part of the plan of faults. A plan may be empty, cut short, shrunk or the user's own, and the
// upgrade must be complete in each case. So the run takes the first step before the nemesis begins, further steps
// between two faults, and the remaining steps after the last fault. Each step is itself a fault, which the usual player
// injects, and after which it waits for the system to recover.
//
// Two invariants hold. No step is taken while another fault is in force, so a node that does not come up has no excuse.
// With several nodes, the last step comes after the last fault, so that the faults meet both versions.
//
// `stages.ts` says which faults belong between which steps. `../../view/versions.ts` reads the notes that this file
// writes, and `../../verdict/rules/upgrade.ts` judges them.
import { SeededRandom } from '@seaworthy/core/internal';

import { pauseFor } from '../../../util/pause-for.ts';
import { formatDuration } from '../../../util/temporal.ts';
import type { Environment } from '../../environment/environment.ts';
import type { VersionIndex } from '../../environment/system.ts';
import { versionedNodes, versionsOf } from '../../environment/versions.ts';
import type { NodeVersion } from '../../history/event.ts';
import type { Recorder } from '../../history/recorder.ts';
import { versionChange } from '../../nemesis/faults/process/version-change.ts';
import { awaitWrite } from '../../nemesis/interface/await-write.ts';
import type { FaultPlan } from '../../nemesis/interface/fault-plan.ts';
import type { LiveRun, NemesisContext } from '../../nemesis/interface/nemesis.ts';
import { awaitHealth } from '../../nemesis/interface/nodes.ts';
import { shuffle } from '../../nemesis/interface/shuffle.ts';
import { playPlan } from '../../nemesis/playing/play-plan.ts';
import type { MissingDataHold } from '../load/missing-data-hold.ts';
import { awaitNodes } from '../monitoring/await-nodes.ts';
import type { Experiment } from '../setup/experiment.ts';
import { listFaultStages, withStages } from './stages.ts';

/** The clients work for this long before the first step, so that the first version has stored something. */
const LEAD_MS = 2000;
/** The clients work for this long after each step. */
const SETTLE_MS = 1000;
/** A system that keeps its data only in memory must copy it to the restarted node, which the runner cannot see. */
const COPY_MS = 3000;

interface UpgradeParts {
  readonly environment: Environment;
  readonly recorder: Recorder;
  readonly callTimeoutMs: number;
  readonly nowMs: () => number;
  readonly missingData: MissingDataHold | undefined;
}

/** The main phase of the run. `signal` is aborted only when the run is stopped, and not at its time limit. */
export interface UpgradeContext extends Pick<NemesisContext, 'leader' | 'beforeFault' | 'signal'> {
  readonly run: LiveRun;
}

export class RollingUpgrade {
  readonly #parts: UpgradeParts;
  readonly #random: SeededRandom;
  readonly #rollsBack: boolean;
  /** The nodes on the second version, in the order of their upgrades. */
  readonly #upgraded = new Set<string>();
  #stageOfFault = new Map<string, number | undefined>();
  #stage = 0;
  #target: VersionIndex = 1;
  #isHalted = false;
  #noted = '';

  constructor({ seed, rollback = false }: Experiment, parts: UpgradeParts) {
    this.#parts = parts;
    this.#random = new SeededRandom(seed);
    this.#rollsBack = rollback;
  }

  /** Whether a step has failed, after which the run takes no further one. */
  get isHalted(): boolean {
    return this.#isHalted;
  }

  /** Returns the plan with the stage of each fault. */
  schedule(plan: FaultPlan, timeLimitMs: number): FaultPlan {
    const stages = listFaultStages(versionedNodes(this.#parts.environment).length, this.#rollsBack);
    const staged = withStages(plan, stages, timeLimitMs);
    this.#stageOfFault = new Map(staged.faults.map(({ id, stage }) => [id, stage]));
    return staged;
  }

  /** Takes the first step. Like the other methods, it resolves with false if the run must inject no more faults. */
  async begin(context: UpgradeContext): Promise<boolean> {
    const { run, signal } = context;
    await pauseFor(LEAD_MS, signal);
    if (run.view.service.hasWrites) await awaitWrite(run, run.recoveryMs);
    return await this.#step(context);
  }

  /** Takes the steps that are due before a fault. A fault that is tried again has no stage of its own. */
  async advanceTo(fault: string, context: UpgradeContext): Promise<boolean> {
    this.noteVersions();
    const stage = this.#stageOfFault.get(fault) ?? 0;
    // A change of members may have left fewer nodes than the plan knew. The last node then waits for `finish`.
    const isLast = (): boolean => this.#pending().length <= 1 && (!this.#rollsBack || this.#target === 0);
    // It may also have replaced the only node of one version.
    const isUniform = (): boolean => {
      const nodes = versionedNodes(this.#parts.environment);
      return nodes.length > 1 && [0, nodes.length].includes(this.#pending().length);
    };
    while (!isLast() && (this.#stage < stage || isUniform())) if (!(await this.#step(context))) return false;
    return !this.#isHalted;
  }

  /** Takes all remaining steps. */
  async finish(context: UpgradeContext): Promise<boolean> {
    this.noteVersions();
    while (this.#pending().length > 0 || (this.#rollsBack && this.#target === 1))
      if (!(await this.#step(context))) return false;
    return true;
  }

  /** Records the version of every node, unless the history already says the same. A node that joins has the first. */
  noteVersions(): void {
    const { environment, recorder } = this.#parts;
    const versions = versionedNodes(environment).map((node): NodeVersion => {
      const index = this.#upgraded.has(node) ? 1 : 0;
      return { node, index, name: this.#nameOf(node, index) };
    });
    const description = versions.map(({ node, name }) => `${node} runs ${name}`).join(', ');
    if (description !== this.#noted) recorder.note({ kind: 'versions', description, versions });
    this.#noted = description;
  }

  /** The nodes that do not have the version towards which the run is moving. */
  #pending(): string[] {
    const nodes = versionedNodes(this.#parts.environment);
    return nodes.filter((node) => this.#upgraded.has(node) === (this.#target === 0));
  }

  /**
   * Roles are upgraded in the order of the test. A fixed primary is the last of its role, because a replica often cannot
   * follow a newer primary. A rollback reverses the order.
   */
  #next({ leader }: UpgradeContext): string | undefined {
    const { nodes, system } = this.#parts.environment;
    const pending = this.#pending();
    if (this.#target === 0) return [...this.#upgraded].findLast((node) => pending.includes(node));
    const roleOf = (node: string | undefined): string | undefined =>
      nodes.find(({ id }) => id === node)?.role;
    const peers = shuffle(
      pending.filter((node) => roleOf(node) === roleOf(pending[0])),
      this.#random,
    );
    return peers.find((node) => system.leadership !== 'fixed' || node !== leader()) ?? peers[0];
  }

  async #step(context: UpgradeContext): Promise<boolean> {
    const { run, signal } = context;
    if (this.#rollsBack && this.#target === 1 && this.#pending().length === 0) await this.#turnBack(run);
    const node = this.#isHalted || signal.aborted ? undefined : this.#next(context);
    if (node === undefined) return false;
    // As a careful operator would, the run stops no node while another is down. That also keeps a node which an earlier
    // fault has broken from being blamed on its new version.
    const absence = await this.#awaitUp(undefined, run, signal);
    if (absence !== undefined)
      run.report('not_recovered', `the changes of version were halted, because ${absence}`);
    this.#isHalted = absence !== undefined || !(await this.#play(node, context));
    if (this.#isHalted) return false;
    await pauseFor(run.policy.keepsMajority === undefined ? SETTLE_MS : COPY_MS, signal);
    return !signal.aborted;
  }

  /**
   * A rollback would bring back the data that the second version cannot read. So if data is missing, the run stays on
   * that version, where the final reads can prove the loss.
   */
  async #turnBack(run: LiveRun): Promise<void> {
    const { missingData } = this.#parts;
    if (missingData !== undefined && !this.#isHalted)
      await run.during('the second version to return the data', Infinity, missingData.sweep(run));
    if (missingData?.endsFaults === true) this.#isHalted = true;
    else this.#target = 0;
  }

  /** Resolves with whether the node came up, and the system recovered. */
  async #play(node: string, { run, signal, beforeFault }: UpgradeContext): Promise<boolean> {
    const { environment, recorder, callTimeoutMs } = this.#parts;
    const [index, at] = [this.#target, recorder.now()];
    const name = this.#nameOf(node, index);
    const outcome = { hasRecovered: true };
    const fault = versionChange({
      node,
      index,
      name,
      onSet: () => {
        if (index === 1) this.#upgraded.add(node);
        else this.#upgraded.delete(node);
        this.noteVersions();
      },
      awaitNode: async () => {
        const absence = await this.#awaitUp(node, run, signal);
        // A node may exit at its next start because a fault has damaged its files.
        const isExcused = run.view.notes.some(
          (one) => one.kind === 'exit' && one.node === node && one.time > at,
        );
        if (absence !== undefined && !isExcused) {
          const hasWaited = (recorder.now() - at) / 1e6 >= run.recoveryMs;
          const advice = `; if it needs longer than ${formatDuration(run.recoveryMs)}, raise \`startTimeoutMs\``;
          const description = `${node} did not come up on version ${name}: ${absence}${hasWaited ? advice : ''}`;
          recorder.note({ kind: 'failed-version', node, description, at });
        }
        return absence;
      },
    });
    const id = `${fault.name}-${++this.#stage}`;
    await playPlan({
      environment,
      signal,
      beforeFault,
      callTimeoutMs,
      sink: recorder,
      faults: [fault],
      plan: {
        faults: [{ id, startMs: 0, stopMs: 1, action: { kind: fault.name }, need: 'required' }],
        named: [],
      },
      elapsedMs: () => (recorder.now() - at) / 1e6,
      run: {
        ...run,
        // Even a run with a time limit waits, since the next step could take the majority away.
        policy: { ...run.policy, awaitsRecovery: true },
        report: (code, message) => {
          outcome.hasRecovered = false;
          run.report(code, message);
        },
      },
    });
    return outcome.hasRecovered && run.view.faults.get(id)?.status === 'installed';
  }

  /** Waits for one node, or for all. Resolves with the reason if one is not up in time. */
  async #awaitUp(only: string | undefined, run: LiveRun, signal: AbortSignal): Promise<string | undefined> {
    const { environment, nowMs } = this.#parts;
    const nodes = environment.nodes.filter(({ id }) => only === undefined || id === only);
    const waiting = awaitNodes(environment, run.recoveryMs, signal, nodes, nowMs);
    const [absent] = await run.during(`${only ?? 'the nodes'} to answer`, run.recoveryMs, waiting);
    if (absent !== undefined)
      return only === undefined ? `${absent.node} is down: ${absent.why}` : absent.why;
    if (only === undefined || (await awaitHealth(environment, only, signal, run.recoveryMs)))
      return undefined;
    return signal.aborted ? undefined : 'its health check does not pass';
  }

  #nameOf(node: string, index: VersionIndex): string {
    const { system, nodes } = this.#parts.environment;
    const version = versionsOf(system, nodes.find(({ id }) => id === node)?.service ?? node)?.[index];
    if (version === undefined) throw new RangeError(`expected a node that has versions, found ${node}`);
    return version.name;
  }
}
