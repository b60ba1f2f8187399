// Soon after a node stops, all its clients are waiting for answers to operations that they sent too early to show
// anything. So a fault that needs a read at a certain moment sets one process aside beforehand, with its connection open.
import { isWait } from '../../generators/generator.ts';
import type { CompletedOperation } from '../../history/completed-operation.ts';
import type { Json, Operation } from '../../history/operation.ts';
import { hasOwnGenerator } from '../../workloads/built-in.ts';
import type { RunningWorkload } from '../../workloads/running-workload.ts';
import type { ClientActivity, Workload } from '../../workloads/workload.ts';
import type { ConnectionPool } from './connection-pool.ts';

/** How many operations are drawn in search of a read. */
const MOST_DRAWS = 30;

type Perform = (process: number, operation: Operation) => Promise<CompletedOperation>;

interface ReserveGroup {
  readonly workload: ClientActivity;
  readonly running: RunningWorkload;
  readonly processes: readonly number[];
}

export class ReadReserve {
  readonly #group: ReserveGroup;
  readonly #pool: ConnectionPool;
  readonly #onlyReads: (operation: Operation) => boolean;
  readonly #pending = new Map<number, Promise<unknown>>();
  readonly #holds = new Map<number, Promise<unknown>>();
  /** Set during the main phase. */
  #perform: Perform | undefined;
  #hasReads = false;
  #lastWrite: Operation | undefined;

  constructor(group: ReserveGroup, pool: ConnectionPool, onlyReads: (operation: Operation) => boolean) {
    this.#group = group;
    this.#pool = pool;
    this.#onlyReads = onlyReads;
  }

  open(perform: Perform): void {
    this.#perform = perform;
  }

  /** Sends nothing more, and waits for the operations that are under way. */
  async close(): Promise<void> {
    this.#perform = undefined;
    await Promise.allSettled(this.#pending.values());
  }

  /** While the process is set aside, it must wait for this promise. */
  holdOf(process: number): Promise<unknown> | undefined {
    return this.#holds.get(process);
  }

  /** Receives each operation of the main phase as it begins. */
  async follow(
    process: number,
    operation: Operation,
    performing: Promise<CompletedOperation>,
  ): Promise<CompletedOperation> {
    if (!this.#group.processes.includes(process)) return await performing;
    this.#pending.set(process, performing);
    const completed = await performing.finally(() => this.#pending.delete(process));
    if (this.#onlyReads(operation)) this.#hasReads = true;
    else if (completed.type === 'ok' && completed.result !== false) this.#lastWrite = operation;
    return completed;
  }

  async during(node: string, step: (read: (() => void) | undefined) => Promise<void>): Promise<void> {
    const { processes } = this.#group;
    // A client that chooses its nodes itself follows the leader, so any of its processes will do.
    const able = processes.filter(
      (one) => (this.#pool.nodeOf(one) ?? node) === node && !this.#holds.has(one),
    );
    const process = able.find((one) => !this.#pending.has(one)) ?? able[0];
    if (process === undefined || !this.#hasReads) return await step(undefined);
    const hold = Promise.withResolvers<void>();
    this.#holds.set(process, hold.promise);
    const release = (): void => {
      this.#holds.delete(process);
      hold.resolve();
    };
    const read = await this.#drawRead(process);
    if (read === undefined) {
      release();
      return await step(undefined);
    }
    let sent: Promise<unknown> | undefined;
    const send = (): void => void (sent ??= this.#send(process, this.#aim(read)).finally(release));
    // The generator expects its read to be performed, even if the step fails before it sends the read.
    await step(send).finally(send);
  }

  /** The writes that come first are performed too, because the generator relies on every operation that it returns. */
  async #drawRead(process: number): Promise<Operation | undefined> {
    const { running } = this.#group;
    await Promise.allSettled([this.#pending.get(process)]);
    // Let the loop of the process finish with its last operation.
    await new Promise(setImmediate);
    for (let draw = 0; draw < MOST_DRAWS && this.#perform !== undefined; draw++) {
      const next = running.next(process);
      if (next === null || isWait(next)) return undefined;
      if (this.#onlyReads(next)) return next;
      if ((await this.#send(process, next))?.type !== 'ok') return undefined;
    }
    return undefined;
  }

  async #send(process: number, operation: Operation): Promise<CompletedOperation | undefined> {
    return this.#perform && (await this.follow(process, operation, this.#perform(process, operation)));
  }

  /**
   * A read can be stale only if its key has changed, so it is turned to the key of the latest write. The reads of a
   * test's own generator stay as they are, since only that test knows which reads are allowed.
   */
  #aim(read: Operation): Operation {
    const [write, { workload }] = [this.#lastWrite, this.#group];
    if (write === undefined || !('checker' in workload) || hasOwnGenerator(workload as Workload)) return read;
    if (read.f === 'txn' && write.f === 'txn') {
      const keys = (write.value as [string, Json][]).flatMap(([f, key]) => (f === 'r' ? [] : [key]));
      return { ...read, value: [...new Set(keys)].map((key) => ['r', key, null]) };
    }
    const isOfKey = read.key !== undefined && write.key !== undefined && read.value === undefined;
    return isOfKey ? { ...read, key: write.key } : read;
  }
}
