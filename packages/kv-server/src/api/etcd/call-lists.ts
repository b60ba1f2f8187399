import { ListReservation } from '../../admission/list-memory.ts';
import { isLong } from '../grpc/long-message.ts';
import type { CallContext } from '../grpc/method.ts';
import { GrpcError } from '../grpc/status.ts';
import type { EtcdStore } from './store.ts';

const TOO_LITTLE_MEMORY = 'this server has too little memory for the answer (--memory-bytes)';
/** Unwinds a read that has to wait for its turn, so that it keeps neither its lists nor the history meanwhile. */
const START_OVER = new Error('the call must wait for its turn');

/** Takes the memory for the lists of one call before they are built, and keeps it until they have been sent. */
export class CallLists {
  /** Whether the call has changed the store. It can then not start over, and its errors must mention the change. */
  hasChanged = false;
  readonly #store: EtcdStore;
  readonly #call: CallContext;
  readonly #isRepeatable: boolean;
  readonly #reservation: ListReservation;

  constructor(store: EtcdStore, call: CallContext, isRepeatable: boolean) {
    this.#store = store;
    this.#call = call;
    this.#isRepeatable = isRepeatable;
    this.#reservation = new ListReservation(store.service.memoryGuard.lists);
  }

  /** Builds the call's response. If a repeatable call has to wait, `build` is called again in the call's turn. */
  async build<Response>(build: (isRepeated: boolean) => Promise<Response>): Promise<Response> {
    const reservation = this.#reservation;
    let response: Response | undefined;
    try {
      try {
        response = await build(false);
      } catch (error) {
        if (error !== START_OVER) throw error;
        reservation.give(reservation.bytes);
        await this.#waitForTurn();
        response = await build(true);
      }
      return response;
    } finally {
      if (reservation.bytes > 0 && isLong(response)) this.#keepUntilSent();
      else reservation.close();
    }
  }

  /** Resolves when `bytes` are reserved. Rejects with a `GrpcError` if the node cannot hold that much. */
  async take(bytes: number): Promise<void> {
    const verdict = this.#reservation.take(bytes);
    if (verdict === 'taken') return;
    const { memoryGuard } = this.#store.service;
    if (verdict === 'refused') {
      memoryGuard.refusals++;
      throw this.refusal(TOO_LITTLE_MEMORY);
    }
    if (this.#isRepeatable) throw START_OVER;
    // The history stays pinned during this wait, so the call gives up if the old values exhaust the memory.
    const turn = this.#waitForTurn();
    const hasTurn = await new Promise<boolean>((resolve) => {
      const unwatch = memoryGuard.watchAnswer(() => resolve(false));
      void turn.then(() => resolve(true)).finally(unwatch);
    });
    if (!hasTurn) throw this.refusal(TOO_LITTLE_MEMORY);
    await this.take(bytes);
  }

  give(bytes: number): void {
    this.#reservation.give(bytes);
  }

  /**
   * The error for a response that is too large. Clients do not retry its status, on this node or on another. If the
   * call's writes took effect, the error says so, so that the client does not assume that they failed.
   */
  refusal(why: string): GrpcError {
    const done = this.hasChanged ? 'the transaction was carried out, but ' : '';
    return new GrpcError('resourceExhausted', `${done}${why}; set a limit`);
  }

  /** The wait does not count towards the server's timeout for the call. */
  async #waitForTurn(): Promise<void> {
    const { gate } = this.#call;
    if (gate !== undefined) gate.delayedReads++;
    await this.#reservation.waitForTurn();
    if (gate !== undefined) gate.delayedReads--;
    this.#call.onProgress?.();
  }

  #keepUntilSent(): void {
    const reservation = this.#reservation;
    const { gate, caller, onSent } = this.#call;
    reservation.beginSending();
    const release = caller.output?.keep(reservation) ?? ((): void => reservation.close());
    if (gate !== undefined) gate.keep(reservation, release);
    else if (onSent !== undefined) onSent(release);
    else release();
  }
}
