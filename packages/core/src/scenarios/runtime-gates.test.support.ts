import type { SnapshotMeta } from '../raft/types.ts';
import { MemorySnapshotStore } from '../testing/memory-snapshot-store.ts';
import { Ledger } from './lab-ledger.test.support.ts';

/** While it is closed, a call that wants to pass waits. */
export class Gate {
  #waiting: (() => void)[] = [];
  #isOpen = true;

  get waiting(): number {
    return this.#waiting.length;
  }

  close(): void {
    this.#isOpen = false;
  }

  open(): void {
    this.#isOpen = true;
    for (const pass of this.#waiting.splice(0)) pass();
  }

  pass(): Promise<void> {
    return this.#isOpen ? Promise.resolve() : new Promise((resolve) => this.#waiting.push(resolve));
  }
}

/** A store that blocks the writing of the node's own snapshots while its gate is closed. */
export class GatedSnapshotStore extends MemorySnapshotStore {
  readonly gate: Gate;
  /** The snapshots that were received completely, in order. */
  readonly arrived: SnapshotMeta[] = [];
  writes = 0;

  constructor(gate: Gate) {
    super();
    this.gate = gate;
  }

  override async write(meta: SnapshotMeta, chunks: AsyncIterable<Uint8Array>): Promise<void> {
    this.writes++;
    await this.gate.pass();
    await super.write(meta, chunks);
  }

  override async receive(
    meta: SnapshotMeta,
    offset: number,
    chunks: AsyncIterable<Uint8Array>,
  ): Promise<void> {
    await super.receive(meta, offset, chunks);
    this.arrived.push(meta);
  }

  async has(meta: SnapshotMeta): Promise<boolean> {
    return await this.read(meta)
      .next()
      .then(
        () => true,
        () => false,
      );
  }
}

/** A store that refuses the next snapshots for lack of space. */
export class FullSnapshotStore extends MemorySnapshotStore {
  refuses: number;
  refusals = 0;

  constructor(refuses: number) {
    super();
    this.refuses = refuses;
  }

  override async write(meta: SnapshotMeta, chunks: AsyncIterable<Uint8Array>): Promise<void> {
    if (this.refusals >= this.refuses) return await super.write(meta, chunks);
    this.refusals++;
    throw Object.assign(new Error('no space left on the device'), { retryable: true });
  }
}

/** A ledger that blocks the restoring of a snapshot while its gate is closed. */
export class GatedLedger extends Ledger {
  readonly gate = new Gate();
  restores = 0;
  /** The highest number of restores that ever ran at the same time. */
  mostAtOnce = 0;
  #atOnce = 0;

  override async restore(chunks: AsyncIterable<Uint8Array>): Promise<void> {
    this.restores++;
    this.mostAtOnce = Math.max(this.mostAtOnce, ++this.#atOnce);
    await this.gate.pass();
    await super.restore(chunks);
    this.#atOnce--;
  }
}
