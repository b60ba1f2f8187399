import { ChaosError } from '../../../errors.ts';

/** A server outside the run may need a moment to come up. */
const PATIENCE_MS = 3000;
/**
 * The longer wait that applies when only timing links the failures to the address, since the cluster may just be slow
 * to start.
 */
const START_MS = 10_000;
const LEAST_FAILURES = 3;

export const ADDRESS_REMEDY =
  'let each node advertise its own name or address, with one of its declared ports (in a compose file: under `expose`), and list every service that clients use as a node';

interface Address {
  readonly host: string;
  readonly since: number;
  cause: string;
  failures: number;
  /** Set once the address was reached, or once an operation that tried it has succeeded anyway. */
  isHarmless: boolean;
}

/**
 * Detects an address that a client needs, but that has no route and was never reached. Operations that fail because of
 * such an address say nothing about the system, so the run must end without a verdict.
 */
export class UnreachableAddresses {
  readonly #addresses = new Map<string, Address>();
  #hasSucceeded = false;

  /** Returns the name by which the other methods know the address. */
  noteAttempt(host: string, port: number, nowMs: number): string {
    const name = `${host}:${port}`;
    if (!this.#addresses.has(name))
      this.#addresses.set(name, { host, since: nowMs, cause: 'no answer', failures: 0, isHarmless: false });
    return name;
  }

  /** Records the result of a connection attempt. If `error` is undefined, the attempt succeeded. */
  noteResult(name: string, error?: string): void {
    const address = this.#addresses.get(name) as Address;
    if (error === undefined) address.isHarmless = true;
    else address.cause = error;
  }

  /** `tried`: the addresses to which the operation began to connect. */
  noteSuccess(tried: ReadonlySet<string>): void {
    this.#hasSucceeded = true;
    for (const name of tried) this.noteResult(name);
  }

  /** Throws `bad_client` once calls keep failing for one address. */
  noteFailure(tried: ReadonlySet<string>, error: string, nowMs: number): void {
    for (const [name, address] of this.#addresses) {
      const isBlamed = tried.has(name) || error.includes(name) || error.endsWith(` ${address.host}`);
      if (address.isHarmless || !isBlamed) continue;
      if (++address.failures >= LEAST_FAILURES && nowMs - address.since >= PATIENCE_MS) refuse(name, address);
    }
  }

  /** Throws `bad_client` if an address has been unreachable for long, and no operation has ever succeeded. */
  checkStart(nowMs: number): void {
    if (this.#hasSucceeded) return;
    for (const [name, address] of this.#addresses)
      if (!address.isHarmless && nowMs - address.since >= START_MS) refuse(name, address);
  }
}

function refuse(name: string, { cause }: Address): never {
  throw new ChaosError(
    'bad_client',
    `the clients cannot reach ${name} (${cause}), which is not a port of any node; ${ADDRESS_REMEDY}`,
  );
}
