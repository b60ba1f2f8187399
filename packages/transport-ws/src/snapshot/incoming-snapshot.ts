import type { NodeId, SnapshotOffer, TransportHandler } from '@seaworthy/core';

import { badFrame } from '../codec/bytes.ts';
import { buildFrame, buildNumberFrame, openFrame, readNumberBody, type FrameKind } from '../codec/frame.ts';
import { buildJsonFrame, readJsonBody, stringField } from '../codec/json.ts';
import type { Pipe } from '../connection/pipe.ts';
import { isRetryable, reasonOf, TransportError } from '../errors.ts';
import type { TransportLimits } from '../limits.ts';
import { ChunkQueue } from './chunk-queue.ts';
import { readOffer } from './offer.ts';

const EMPTY = new Uint8Array(0);
const MAX_REASON_CHARACTERS = 1_000;

/**
 * The receiving end of a snapshot. The sender may send only as many bytes as it has been granted credit for. More
 * credit is granted as the handler reads the data. A slow disk therefore slows the sender down, but does not block
 * pings.
 */
export class IncomingSnapshot {
  readonly #pipe: Pipe;
  readonly #from: NodeId;
  readonly #handler: TransportHandler;
  readonly #limits: TransportLimits;
  readonly #chunks: ChunkQueue;
  /**
   * The phase decides which frames may arrive:
   * - `offer`: only the offer.
   * - `decision`: no frames, until the offer is accepted.
   * - `chunks`: chunks, and the frame that ends them.
   * - `storing`: no frames.
   * - `over`: any frames that were already in flight.
   */
  #phase: 'offer' | 'decision' | 'chunks' | 'storing' | 'over' = 'offer';
  #received = 0;
  #taken = 0;
  #credit = 0;

  constructor(pipe: Pipe, from: NodeId, handler: TransportHandler, limits: TransportLimits) {
    this.#pipe = pipe;
    this.#from = from;
    this.#handler = handler;
    this.#limits = limits;
    this.#chunks = new ChunkQueue((bytes) => this.#grant(bytes));
    pipe.onFrame = (frame) => this.#receive(frame);
    void pipe.ended.then((reason) => {
      this.#phase = 'over';
      this.#chunks.fail(reason);
    });
  }

  #receive(frame: Uint8Array): void {
    const { kind, body } = openFrame(frame);
    switch (this.#phase) {
      case 'offer':
        this.#expect(kind, 'offer');
        this.#phase = 'decision';
        void this.#handle(readOffer(body, this.#limits.maxHeaderBytes));
        return;
      case 'decision':
      case 'storing':
        this.#expect(kind, 'abort');
        break;
      case 'chunks':
      case 'over':
        break;
    }
    switch (kind) {
      case 'chunk':
        this.#receiveChunk(body);
        return;
      case 'end':
        if (readNumberBody(body) !== this.#received)
          throw badFrame(`the snapshot should end after ${this.#received} bytes`);
        if (this.#phase === 'chunks') this.#phase = 'storing';
        this.#chunks.end();
        return;
      case 'abort': {
        const why = stringField('abort', readJsonBody('abort', body, this.#limits.maxHeaderBytes), 'reason');
        this.#pipe.fail(new TransportError('aborted', `${this.#from} cancelled the snapshot: ${why}`));
        return;
      }
      default:
        this.#expect(kind, 'chunk');
    }
  }

  #receiveChunk(body: Uint8Array): void {
    this.#received += body.byteLength;
    if (this.#received > this.#credit)
      throw badFrame(`expected at most ${this.#credit} bytes of the snapshot by now, got ${this.#received}`);
    // Chunks that were in flight when the handler finished are discarded.
    if (this.#phase === 'chunks' && body.byteLength > 0) this.#chunks.push(body);
  }

  #grant(takenBytes: number): void {
    this.#taken += takenBytes;
    const credit = this.#taken + this.#limits.snapshotWindowBytes;
    // Grant credit half a window at a time, so that small chunks do not each cause a reply.
    if (credit - this.#credit < this.#limits.snapshotWindowBytes / 2) return;
    this.#credit = credit;
    this.#pipe.send(buildNumberFrame('credit', credit));
  }

  async #handle(offer: SnapshotOffer): Promise<void> {
    let answer: Uint8Array;
    try {
      const offset = await this.#handler.onSnapshotOffer(this.#from, offer);
      // The sender has gone.
      if (!this.#pipe.open) return;
      this.#phase = 'chunks';
      this.#pipe.send(buildNumberFrame('accepted', offset));
      await this.#handler.onSnapshot(this.#from, offer, offset, this.#chunks);
      answer = buildFrame('stored', EMPTY);
    } catch (error) {
      answer = buildJsonFrame('refused', {
        reason: reasonOf(error).slice(0, MAX_REASON_CHARACTERS),
        retryable: isRetryable(error),
      });
    }
    this.#phase = 'over';
    this.#pipe.send(answer);
  }

  #expect(kind: FrameKind, expected: FrameKind): void {
    if (kind !== expected) throw badFrame(`expected ${expected} frame, got ${kind}`);
  }
}
