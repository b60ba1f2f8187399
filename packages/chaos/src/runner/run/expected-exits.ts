import type { DamagedFile } from '../environment/controls/disk/disks.ts';
import type { NodeExit } from '../environment/environment.ts';
import type { ClusterMember } from '../environment/system.ts';
import type { FaultRecord } from '../history/event.ts';
import { REJECTION_CODES } from '../nemesis/member-admin.ts';

/** A node takes a moment to exit, and a poll may notice it a second later. */
const GRACE_NS = 2e9;
/** What `kill` and a request to shut down lead to. Containers report a signal as 128 plus its number. */
const ENDS_ON_REQUEST: readonly unknown[] = [undefined, 0, 'SIGKILL', 'SIGTERM', 'SIGINT', 137, 143, 130];

/** A time in which exits of a node are expected, in nanoseconds of the recorder. */
interface Period {
  readonly node: string;
  readonly cause: 'disk' | 'damage' | 'removal' | 'action';
  readonly from: number;
  to: number;
  /** Its cause is undone, and it ends with the fault that is in force on the node. */
  endsWithFault?: boolean;
}

/**
 * The times in which a node may exit because of what the runner did to it: while its disk is full, stalled or
 * damaged, after its removal from the cluster, and while a test's own fault runs a program on it.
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

  includes({ node, exitCode, signal }: NodeExit, at: number): boolean {
    const isOnRequest = ENDS_ON_REQUEST.includes(signal ?? exitCode);
    return this.#periods.some(
      (period) =>
        period.node === node &&
        period.from <= at &&
        at <= period.to &&
        (period.cause !== 'action' || isOnRequest),
    );
  }

  faultStarted({ id, nodes }: FaultRecord): void {
    this.#faults.set(id, nodes);
  }

  faultStopped({ id }: FaultRecord): void {
    this.#faults.delete(id);
    this.#closeUndone();
  }

  /** Makes a call of the environment, and notes what it does to a node. */
  observe(name: string, args: readonly unknown[], call: () => unknown): unknown {
    const node = String(args[0]);
    switch (name) {
      case 'environment.disks.fill':
      case 'environment.disks.freeze':
        this.#open(node, 'disk');
        break;
      case 'environment.disks.free':
      case 'environment.disks.thaw':
        return settled(call).finally(() => this.#undoDiskFault(node));
      case 'environment.setDisk':
        if (args[1] === null) return settled(call).finally(() => this.#undoDiskFault(node));
        this.#open(node, 'disk');
        break;
      case 'environment.disks.damage':
        return this.#damage(node, call);
      case 'environment.pool.release':
        this.#open(node, 'removal');
        break;
      case 'environment.pool.add':
      case 'environment.pool.empty':
        this.#wipe(node);
        break;
      case 'system.members.list':
        return this.#list(call);
      case 'system.members.remove':
      case 'system.members.replace':
        return this.#remove(this.#members.get(String(args[1])), call);
      case 'actions.run': {
        const period = this.#open(node, 'action');
        return settled(call).finally(() => (period.to = this.#now() + GRACE_NS));
      }
    }
    return call();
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

  /** A node may still be shutting down when its disk works again; the fault waits for that. */
  #undoDiskFault(node: string): void {
    for (const period of this.#ongoing(node, 'disk')) period.endsWithFault = true;
    this.#closeUndone();
  }

  #closeUndone(): void {
    const hit = [...this.#faults.values()].flat();
    for (const period of this.#periods)
      if (period.endsWithFault === true && period.to === Infinity && !hit.includes(period.node))
        period.to = this.#now() + GRACE_NS;
  }

  /** A node may read the damaged data at any later time, unless the damage is undone. */
  async #damage(node: string, call: () => unknown): Promise<DamagedFile> {
    const damaged = (await call()) as DamagedFile;
    const period = this.#open(node, 'damage');
    const repair = async (): Promise<boolean> => {
      const isRepaired = await damaged.repair();
      if (isRepaired) period.to = Math.min(period.to, this.#now());
      return isRepaired;
    };
    return { ...damaged, repair };
  }

  /** A node without data is neither damaged nor the member that it was. */
  #wipe(node: string): void {
    for (const period of this.#ongoing(node, 'damage', 'removal')) period.to = this.#now();
    for (const [id, name] of this.#members) if (name === node) this.#members.set(id, undefined);
  }

  async #list(call: () => unknown): Promise<readonly ClusterMember[]> {
    const members = (await call()) as readonly ClusterMember[];
    for (const { id, name } of members) if (!this.#members.has(id)) this.#members.set(id, name);
    return members;
  }

  /** A request that fails without a rejection may still have removed the member. */
  async #remove(node: string | undefined, call: () => unknown): Promise<unknown> {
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

async function settled(call: () => unknown): Promise<unknown> {
  return await call();
}
