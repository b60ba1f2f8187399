import { linkSignals, onAbort } from '../util/abort.ts';
import type { Cancel, ClientClock } from './ports.ts';

/** The probes of all addresses of a host name start within this time, however many addresses there are. */
const SPREAD_MS = 200;
/** If a node answers but is not ready, the other nodes get this much more time before that node is chosen. */
const FIRST_GRACE_MS = 250;
const MAX_GRACE_MS = 4000;
/** If the caller asks again within this time, it is assumed that it could not use the unready node that was chosen. */
const RETURN_MS = 500;

/** Resolves with whether the node at `address` is ready. Rejects if no node answers at that address. */
export type Probe<Address> = (address: Address, signal: AbortSignal) => Promise<boolean>;

/**
 * Chooses one of the addresses of a host name, by staggered probes as in Happy Eyeballs (RFC 8305). A TCP connection is no
 * sign of health: the kernel accepts one for a frozen process, and a node without a majority answers too.
 */
export class AddressChooser {
  readonly #clock: ClientClock;
  /**
   * Each choice starts at a different address, so that a node that only claims to be ready is not chosen every time.
   */
  #turn = 0;
  #graceMs = FIRST_GRACE_MS;
  #unreadyAt = -Infinity;

  constructor(clock: ClientClock) {
    this.#clock = clock;
  }

  /**
   * Returns the first address whose node is ready. Failing that, returns the first address that answers, because
   * serializable reads and the status need no majority. Returns undefined if all probes have failed, or if `signal` is
   * aborted.
   */
  async choose<Address>(
    addresses: readonly Address[],
    probe: Probe<Address>,
    signal: AbortSignal,
  ): Promise<Address | undefined> {
    const first = this.#turn++ % addresses.length;
    // The grace period doubles when the caller asks again, because the ready node may be much further away than an
    // unready node.
    const isReturn = this.#clock.monotonicNow() - this.#unreadyAt < RETURN_MS;
    this.#graceMs = isReturn ? Math.min(2 * this.#graceMs, MAX_GRACE_MS) : FIRST_GRACE_MS;
    const over = new AbortController();
    const linked = linkSignals(signal, over.signal);
    try {
      return await this.#race(
        [...addresses.slice(first), ...addresses.slice(0, first)],
        probe,
        linked.signal,
      );
    } finally {
      over.abort();
      linked.unlink();
    }
  }

  #race<Address>(waiting: Address[], probe: Probe<Address>, over: AbortSignal): Promise<Address | undefined> {
    const [clock, graceMs, delayMs] = [this.#clock, this.#graceMs, SPREAD_MS / waiting.length];
    let open = waiting.length;
    let unready: Address | undefined;
    let cancelNext: Cancel | undefined;
    let cancelGrace: Cancel | undefined;
    return new Promise((resolve) => {
      const takeUnready = (): void => {
        if (unready !== undefined) this.#unreadyAt = clock.monotonicNow();
        resolve(unready);
      };
      const onResult = (address: Address, isReady: boolean | null): void => {
        if (over.aborted) return;
        if (isReady === true) return resolve(address);
        if (isReady === false) unready ??= address;
        if (--open === 0) takeUnready();
        else next();
      };
      const next = (): void => {
        cancelNext?.();
        const address = waiting.shift();
        if (address !== undefined)
          probe(address, over).then(
            (isReady) => onResult(address, isReady),
            () => onResult(address, null),
          );
        if (waiting.length > 0) cancelNext = clock.schedule(delayMs, next);
        else if (unready !== undefined) cancelGrace ??= clock.schedule(graceMs, takeUnready);
      };
      if (over.aborted) return resolve(undefined);
      onAbort(over, () => {
        cancelNext?.();
        cancelGrace?.();
        resolve(undefined);
      });
      next();
    });
  }
}
