import type { ErrorCode, Operation, ErrorReply, Reply } from '@seaworthy/client/wire';

/** Counts requests by operation, and refusals by code. */
export class RequestCounters {
  readonly #requests = new Map<Operation, number>();
  readonly #refusals = new Map<ErrorCode, number>();

  get requests(): ReadonlyMap<Operation, number> {
    return this.#requests;
  }

  get refusals(): ReadonlyMap<ErrorCode, number> {
    return this.#refusals;
  }

  countRequest(op: Operation): void {
    this.#requests.set(op, (this.#requests.get(op) ?? 0) + 1);
  }

  refused<Why extends ErrorReply>(refusal: Why): Why {
    const { code } = refusal;
    this.#refusals.set(code, (this.#refusals.get(code) ?? 0) + 1);
    return refusal;
  }

  replied(reply: Reply): Reply {
    if (!reply.ok) this.refused(reply.refusal);
    return reply;
  }
}
