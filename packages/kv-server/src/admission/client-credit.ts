/** A client with at least this much credit counts as a light client, as opposed to a bulk client. */
const LIGHT_MS = 250;
/** Cap on both credit and debt. */
const MAX_CREDIT_MS = 2_000;
/**
 * The credit that a request costs. Each KiB in the request costs the same again, so a light client stays below 500
 * requests or 500 KiB per second.
 */
const MS_PER_REQUEST = 2;
const BYTES_PER_REQUEST = 1_024;
/**
 * The most that a light client is charged for the duration of one request. Any longer wait is caused by the load of
 * other clients.
 */
const MAX_LIGHT_COST_MS = 100;
/** A client with more requests in flight than this mostly waits behind its own requests. */
const FEW_REQUESTS = 32;

/**
 * A token bucket that tells light clients from bulk clients: a connection earns credit as time passes and
 * spends it on requests. A new connection has no credit, so reconnecting gains nothing.
 */
export class ClientCredit {
  #isOccupied = false;
  /** The load received since the sampled request arrived; 0 if no request is being sampled. */
  #load = 0;
  #hasScanned = false;
  #creditMs = 0;
  #countedAt: number | null = null;

  get isLight(): boolean {
    return this.#creditMs >= LIGHT_MS;
  }

  /**
   * Counts a request, and returns whether to sample its latency. Only one request is sampled at a time, until {@link
   * timed} is called.
   */
  countRequest(bytes: number): boolean {
    const isFirst = this.#load === 0;
    this.#load += 1 + bytes / BYTES_PER_REQUEST;
    return isFirst;
  }

  /**
   * Records a range scan. Scans are inherently slow, so using them as latency samples would make the server throttle
   * scans for no reason.
   */
  countScan(): void {
    this.#hasScanned = true;
  }

  /** Ends the sample. Returns whether its latency is representative of light clients. */
  timed(now: number): boolean {
    const load = this.#load;
    const isSmall = load <= FEW_REQUESTS && !this.#hasScanned;
    this.#load = 0;
    this.#hasScanned = false;
    this.#count(now);
    this.#save(-load * MS_PER_REQUEST);
    return this.isLight && isSmall;
  }

  /**
   * While a connection is occupied, it spends credit instead of earning it. This rule is for HTTP/1, where a busy
   * client has many connections with few requests on each.
   */
  setOccupied(isOccupied: boolean, now: number): void {
    this.#count(now);
    this.#isOccupied = isOccupied;
  }

  #count(now: number): void {
    const passedMs = now - (this.#countedAt ?? now);
    const spentMs = this.isLight ? Math.min(passedMs, MAX_LIGHT_COST_MS) : passedMs;
    this.#save(this.#isOccupied ? -spentMs : passedMs);
    this.#countedAt = now;
  }

  #save(ms: number): void {
    this.#creditMs = Math.max(-MAX_CREDIT_MS, Math.min(MAX_CREDIT_MS, this.#creditMs + ms));
  }
}

const credits = new WeakMap<object, ClientCredit>();

/** The credit that all requests of a connection share. */
export function creditOf(connection: object): ClientCredit {
  let credit = credits.get(connection);
  if (credit === undefined) credits.set(connection, (credit = new ClientCredit()));
  return credit;
}
