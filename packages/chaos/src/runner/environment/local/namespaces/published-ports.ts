import { ChaosError, messageOf } from '../../../../errors.ts';
import type { Forwarding, Relay } from './relay.ts';

const FIRST_POLL_MS = 20;
const SLOWEST_POLL_MS = 200;
/** Binding can fail briefly, because a search for free ports occupies each port for a moment. */
const MAX_FAILURES = 5;

/**
 * The ports of this computer that lead to one node. They are open only while the node listens. A refused connection
 * tells a client that its operation did not happen, whereas a connection that was accepted and then reset does not.
 */
export class PublishedPorts {
  readonly #node: string;
  readonly #forwardings: readonly Forwarding[];
  readonly #relay: Pick<Relay, 'open' | 'close'>;
  readonly #listens: () => boolean;
  #isRunning = false;
  #isOpen = false;
  #last: Promise<unknown> = Promise.resolve();
  #isScheduled = false;
  #pollMs = FIRST_POLL_MS;
  #failures = 0;
  #conflict: ChaosError | undefined;

  constructor(
    node: string,
    forwardings: readonly Forwarding[],
    relay: Pick<Relay, 'open' | 'close'>,
    listens: () => boolean,
  ) {
    this.#node = node;
    this.#forwardings = forwardings;
    this.#relay = relay;
    this.#listens = listens;
  }

  /** Set if another program took one of the ports: clients may have reached that program instead of the node. */
  get conflict(): ChaosError | undefined {
    return this.#conflict;
  }

  async setRunning(isRunning: boolean): Promise<void> {
    this.#isRunning = isRunning;
    this.#pollMs = FIRST_POLL_MS;
    if (isRunning) this.updateSoon();
    // A failure is ignored, because the ports are already closed if the relay is gone.
    else await this.update().catch(() => undefined);
  }

  /** Opens or closes the ports, depending on whether the node is currently listening. */
  async update(): Promise<void> {
    const update = this.#last.then(() => this.#update());
    this.#last = update.catch(() => undefined);
    await update;
  }

  updateSoon(): void {
    if (!this.#isRunning || this.#isScheduled || this.#forwardings.length === 0) return;
    this.#isScheduled = true;
    setTimeout(() => {
      this.#isScheduled = false;
      // After a failure, the next poll tries again.
      this.update().catch(() => undefined);
    }, this.#pollMs).unref();
    this.#pollMs = Math.min(1.1 * this.#pollMs, SLOWEST_POLL_MS);
  }

  async #update(): Promise<void> {
    try {
      const isWanted = this.#isRunning && this.#listens();
      if (isWanted === this.#isOpen) return;
      await (isWanted ? this.#open() : this.#relay.close(this.#node));
      this.#isOpen = isWanted;
    } finally {
      if (!this.#isOpen) this.updateSoon();
    }
  }

  async #open(): Promise<void> {
    try {
      // Open the clients' port last, because a client that reaches it expects the other ports to be open too.
      for (const forwarding of this.#forwardings.toReversed()) await this.#relay.open(this.#node, forwarding);
      this.#failures = 0;
    } catch (error) {
      this.#failures += 1;
      if (this.#failures >= MAX_FAILURES && (error as NodeJS.ErrnoException).code === 'EADDRINUSE') {
        const text = `another program took a port of ${this.#node}: ${messageOf(error)}`;
        this.#conflict = new ChaosError('environment_failed', text, { cause: error });
      }
      await this.#relay.close(this.#node);
      throw error;
    }
  }
}
