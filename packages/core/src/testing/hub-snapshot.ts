import type { ReadSnapshot, SnapshotOffer, TransportHandler } from '../ports/transport.ts';
import type { NodeId } from '../raft/types.ts';

/**
 * A snapshot transfer between two nodes of a `MemoryHub`. Each chunk is read from the source only when the receiver
 * asks for it.
 */
export class HubSnapshot {
  readonly #from: NodeId;
  readonly #to: NodeId;
  readonly #receiver: () => TransportHandler;
  readonly #broken = Promise.withResolvers<never>();
  #sourceFailure: { readonly cause: unknown } | null = null;
  #source: AsyncIterator<Uint8Array> | null = null;

  /** `receiver` returns the handler of the receiving node, and throws if that node cannot be reached. */
  constructor(from: NodeId, to: NodeId, receiver: () => TransportHandler) {
    this.#from = from;
    this.#to = to;
    this.#receiver = receiver;
    this.#broken.promise.catch(() => undefined); // A call that waits for the other side gets the error.
  }

  concerns(node: NodeId): boolean {
    return node === this.#from || node === this.#to;
  }

  /** Breaks the transfer. Both sides notice the failure at once. */
  fail(error: Error): void {
    this.#broken.reject(error);
  }

  /** Resolves when the receiver has stored the snapshot. Otherwise rejects with the cause of the failure. */
  async send(offer: SnapshotOffer, read: ReadSnapshot): Promise<void> {
    const offset = await this.#unlessBroken(this.#receiver().onSnapshotOffer(this.#from, offer));
    try {
      const chunks = this.#chunks(read, offset);
      await this.#unlessBroken(this.#receiver().onSnapshot(this.#from, offer, offset, chunks));
      // If the source failed, the transfer fails too, even if the receiver mistook the partial data for a whole
      // snapshot.
      if (this.#sourceFailure !== null) throw this.#sourceFailure.cause;
    } finally {
      // Not awaited: a source that is stuck would hold up the answer.
      void this.#source?.return?.().catch(() => undefined);
    }
  }

  async *#chunks(read: ReadSnapshot, offset: number): AsyncGenerator<Uint8Array, void, undefined> {
    const source = await this.#fromSource(async () => read(offset)[Symbol.asyncIterator]());
    this.#source = source;
    for (;;) {
      const next = await this.#unlessBroken(this.#fromSource(() => source.next()));
      this.#receiver(); // Throws when the way has been cut meanwhile.
      if (next.done === true) return;
      // Copy the chunk, because the source may reuse its buffer and the receiver may keep the chunk.
      yield new Uint8Array(next.value);
    }
  }

  async #fromSource<Result>(run: () => Promise<Result>): Promise<Result> {
    try {
      return await run();
    } catch (cause) {
      this.#sourceFailure ??= { cause };
      throw cause;
    }
  }

  #unlessBroken<Result>(promise: Promise<Result>): Promise<Result> {
    return Promise.race([promise, this.#broken.promise]);
  }
}
