import type { ErrorReply, Operation } from '@seaworthy/client/wire';
import type { Cancel, NodeId } from '@seaworthy/core';

import { SERVING_LEVEL } from '../machine/entries/level.ts';
import type { ReplyCallback } from '../util/reply-callback.ts';
import { notLeading, refusal, STOPPING } from './refusals.ts';
import type { KvServiceOptions } from './service-options.ts';

/** A leader needs a few round trips to raise the level. If it takes this long, the client should try another node. */
const MAX_WAIT_MS = 2_000;

const LEVEL_TOO_LOW: ErrorReply = refusal(
  'upgrade_incomplete',
  `the cluster has not reached feature level ${SERVING_LEVEL} yet; if this lasts, upgrade all of its members`,
);

/** What the gate needs from its service. */
interface Host {
  readonly leader: NodeId | null;
  readonly stopping: boolean;
  together(hand: () => void): void;
  refused(refusal: ErrorReply): ErrorReply;
}

/**
 * Keeps requests back while the cluster is below {@link SERVING_LEVEL}, so that the rest of the service can rely on
 * every feature of that level. A new cluster starts at level 1, and old data may be at any level. The leader raises the
 * level right after its election, so requests wait for that. Callers that never retry then do not notice the gate.
 */
export class LevelGate {
  readonly #options: KvServiceOptions;
  readonly #host: Host;
  readonly #waiting: { readonly respond: ReplyCallback; readonly run: () => void }[] = [];
  #cancel: Cancel = () => undefined;

  constructor(options: KvServiceOptions, host: Host) {
    this.#options = options;
    this.#host = host;
    // Deferred, because the level rises while the state machine is applying entries.
    options.stateMachine.onLevel = () => {
      if (this.waiting > 0 && this.#isReached) options.clock.defer(() => this.#release(null));
    };
  }

  /** The number of requests that are waiting. */
  get waiting(): number {
    return this.#waiting.length;
  }

  /**
   * Whether a command may run at once. A single key is read in the same way at every level. No command may overtake
   * those that are waiting.
   */
  isOpenFor(op: Operation): boolean {
    return this.#waiting.length === 0 && (this.#isReached || op === 'get');
  }

  /** The retryable refusal for a request that cannot wait, or null if the level has been reached. */
  whyRefused(): ErrorReply | null {
    return this.#isReached ? null : (this.#whyHopeless() ?? LEVEL_TOO_LOW);
  }

  /** Calls `run` once the level has been reached, or `respond` with a retryable refusal if that takes too long. */
  pass(respond: ReplyCallback, run: () => void): void {
    if (this.#isReached && this.waiting === 0) return run();
    const why = this.#whyHopeless();
    if (why !== null) return this.#refuse(respond, why);
    if (this.#waiting.push({ respond, run }) === 1)
      this.#cancel = this.#options.clock.schedule(MAX_WAIT_MS, () => this.#release(this.whyRefused()));
  }

  /** Like {@link pass}, but a write does not wait if `redirect` sends it to the leader anyway. */
  passCommand(op: Operation, redirect: ErrorReply | null, respond: ReplyCallback, run: () => void): void {
    const isRead = op === 'get' || op === 'query' || op === 'watch';
    if (isRead || redirect === null) this.pass(respond, run);
    else this.#refuse(respond, redirect);
  }

  /** Refuses the waiting requests if the leader is lost or the server is stopping. */
  refuseIfHopeless(): void {
    const why = this.#whyHopeless();
    if (why !== null) this.#release(why);
  }

  get #isReached(): boolean {
    return this.#options.stateMachine.level >= SERVING_LEVEL;
  }

  #whyHopeless(): ErrorReply | null {
    if (this.#host.stopping) return STOPPING;
    return this.#host.leader === null ? notLeading(null, this.#options.findUrl) : null;
  }

  /** Refuses the waiting requests with `why`, or runs them in their order if it is null. */
  #release(why: ErrorReply | null): void {
    if (this.waiting === 0) return;
    this.#cancel();
    const waiting = this.#waiting.splice(0);
    if (why !== null) for (const { respond } of waiting) this.#refuse(respond, why);
    else this.#host.together(() => waiting.forEach(({ run }) => run()));
  }

  #refuse(respond: ReplyCallback, why: ErrorReply): void {
    respond({ ok: false, refusal: this.#host.refused(why) });
  }
}
