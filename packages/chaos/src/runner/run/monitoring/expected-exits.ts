import type { DamagedFile } from '../../environment/controls/disk/disks.ts';
import type { Interceptors } from '../../environment/environment-wrapper.ts';
import type { NodeExit } from '../../environment/environment.ts';
import { isRestarted } from '../../environment/process/exits/exit-reporter.ts';
import type { ClusterMember, NodeActions } from '../../environment/system.ts';
import type { FaultRecord } from '../../history/event.ts';
import { REJECTION_CODES } from '../../nemesis/faults/members/member-admin.ts';

/** A node takes a moment to exit, and a poll may notice it a second later. */
const GRACE_NS = 2e9;
/**
 * The exit codes and signals that result from `kill` or from a request to shut down. Containers report a signal as 128
 * plus its number.
 */
const ENDS_ON_REQUEST: readonly unknown[] = [undefined, 0, 'SIGKILL', 'SIGTERM', 'SIGINT', 137, 143, 130];

/** A period in which exits of a node are expected. Times are nanoseconds on the recorder's clock. */
interface Period {
  readonly node: string;
  readonly cause: 'disk' | 'damage' | 'removal' | 'action';
  readonly from: number;
  to: number;
  /** Set once the cause has been undone. The period then ends when the fault that is active on the node ends. */
  endsWithFault?: boolean;
}

/**
 * Tracks the periods in which a node may exit because of what the runner did to it. An exit is expected while the
 * node's disk is full, stalled or damaged, after the node's removal from the cluster, and during a custom fault that
 * has run a program on the node. An exit is also expected if the node's restart policy keeps retrying a start that
 * fails because the runner took down another node.
 */
export class ExpectedExits {
  readonly #now: () => number;
  readonly #periods: Period[] = [];
  /** The node of each member id; undefined once that node has lost the member's data. */
  readonly #members = new Map<string, string | undefined>();
  readonly #faults = new Map<string, readonly string[]>();

  constructor(now: () => number) {
    this.#now = now;
  }

  /** Undefined if the exit was not to be expected. */
  causeOf(exit: NodeExit, at: number): Period['cause'] | 'peer' | undefined {
    const { node, exitCode, signal } = exit;
    const isOnRequest = ENDS_ON_REQUEST.includes(signal ?? exitCode);
    const during = this.#periods.find(
      (period) =>
        period.node === node &&
        period.from <= at &&
        at <= period.to &&
        (period.cause !== 'action' || isOnRequest),
    );
    return during?.cause ?? (isRestarted(exit) && exit.lackedPeer === true ? 'peer' : undefined);
  }

  faultStarted({ id, nodes }: FaultRecord): void {
    this.#faults.set(id, nodes);
    // A fault is recorded only after its `start` has run its programs.
    for (const period of this.#periods)
      if (period.cause === 'action' && period.to >= this.#now() && nodes.includes(period.node))
        period.to = Infinity;
  }

  faultStopped({ id }: FaultRecord): void {
    this.#faults.delete(id);
    this.#closeUndone();
  }

  /** These interceptors record what the calls to the environment do to a node. */
  readonly interceptors: Interceptors = {
    'environment.disks.fill': (call, node) => this.#impairDisk(node, call),
    'environment.disks.freeze': (call, node) => this.#impairDisk(node, call),
    'environment.disks.free': (call, node) => this.#repairDisk(node, call),
    'environment.disks.thaw': (call, node) => this.#repairDisk(node, call),
    'environment.setDisk': (call, node, fault) =>
      fault === null ? this.#repairDisk(node, call) : this.#impairDisk(node, call),
    'environment.disks.damage': (call, node) => this.#damage(node, call),
    'environment.pool.release': (call, node) => {
      this.#open(node, 'removal');
      call();
    },
    'environment.pool.add': (call, node) => this.#wipe(node, call),
    'environment.pool.empty': (call, node) => this.#wipe(node, call),
    'environment.actions': (call, node) => this.#observeActions(node, call()),
    'system.members.list': (call) => this.#list(call),
    'system.members.remove': (call, _urls, member) => this.#remove(this.#members.get(member), call),
    'system.members.replace': (call, _urls, member) => this.#remove(this.#members.get(member), call),
  };

  #observeActions(node: string, actions: NodeActions): NodeActions {
    const run: NodeActions['run'] = async (...args) => {
      const period = this.#open(node, 'action');
      try {
        return await actions.run(...args);
      } finally {
        period.endsWithFault = true;
        this.#closeUndone();
      }
    };
    return { ...actions, run };
  }

  async #impairDisk(node: string, call: () => Promise<void>): Promise<void> {
    this.#open(node, 'disk');
    await call();
  }

  #open(node: string, cause: Period['cause']): Period {
    const period = { node, cause, from: this.#now(), to: Infinity };
    this.#periods.push(period);
    return period;
  }

  #ongoing(node: string, ...causes: readonly Period['cause'][]): Period[] {
    return this.#periods.filter(
      (period) => period.node === node && period.to === Infinity && causes.includes(period.cause),
    );
  }

  /**
   * Exits stay expected until the fault ends. A node may still be shutting down when its disk works again, and the
   * fault waits for that shutdown.
   */
  async #repairDisk(node: string, call: () => Promise<void>): Promise<void> {
    try {
      await call();
    } finally {
      for (const period of this.#ongoing(node, 'disk')) period.endsWithFault = true;
      this.#closeUndone();
    }
  }

  #closeUndone(): void {
    const hit = [...this.#faults.values()].flat();
    for (const period of this.#periods)
      if (period.endsWithFault === true && period.to === Infinity && !hit.includes(period.node))
        period.to = this.#now() + GRACE_NS;
  }

  /** A node may read the damaged data at any later time, unless the damage is undone. */
  async #damage(node: string, call: () => Promise<DamagedFile>): Promise<DamagedFile> {
    const damaged = await call();
    const period = this.#open(node, 'damage');
    const repair = async (): Promise<boolean> => {
      const isRepaired = await damaged.repair();
      if (isRepaired) period.to = Math.min(period.to, this.#now());
      return isRepaired;
    };
    return { ...damaged, repair };
  }

  /**
   * Wiping a node ends its periods of damage and removal. A node without data is no longer damaged, and is no longer
   * the same member.
   */
  #wipe<Result>(node: string, call: () => Result): Result {
    for (const period of this.#ongoing(node, 'damage', 'removal')) period.to = this.#now();
    for (const [id, name] of this.#members) if (name === node) this.#members.set(id, undefined);
    return call();
  }

  async #list(call: () => Promise<readonly ClusterMember[]>): Promise<readonly ClusterMember[]> {
    const members = await call();
    for (const { id, name } of members) if (!this.#members.has(id)) this.#members.set(id, name);
    return members;
  }

  /**
   * Exits stay expected unless the cluster explicitly rejects the removal, because a request that fails in another way
   * may still have removed the member.
   */
  async #remove(node: string | undefined, call: () => Promise<void>): Promise<void> {
    const period = node === undefined ? undefined : this.#open(node, 'removal');
    try {
      return await call();
    } catch (error) {
      const code = error instanceof Error && 'code' in error ? error.code : undefined;
      if (period !== undefined && REJECTION_CODES.includes(code)) period.to = period.from;
      throw error;
    }
  }
}
