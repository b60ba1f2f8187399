/** A light client has saved up so much time. */
const LIGHT_MS = 250;
/** No more of the past counts, for it or against it. */
const REMEMBERED_MS = 2_000;
/** What a request takes of the savings, and once more for so many bytes: light clients stay below 500 requests or KiB a second. */
const MS_PER_REQUEST = 2;
const BYTES_PER_REQUEST = 1_024;
/** Who has more requests under way waits for its own ones. */
const FEW_REQUESTS = 32;

/**
 * How a connection is used: it saves up the time that passes, and spends it on requests. Savings make a light client. A new
 * connection has none, so nobody gains by connecting again.
 */
export class ClientCredit {
  #isOccupied = false;
  /** What was asked for since the request that is being timed came; 0: none is. */
  #load = 0;
  #hasScanned = false;
  #savedMs = 0;
  #countedAt: number | null = null;

  get isLight(): boolean {
    return this.#savedMs >= LIGHT_MS;
  }

  /** Counts a request, and says whether it is to be timed: one at a time is, until {@link timed}. */
  countRequest(bytes: number): boolean {
    const isFirst = this.#load === 0;
    this.#load += 1 + bytes / BYTES_PER_REQUEST;
    return isFirst;
  }

  /** It has asked for a range. That takes long by itself, and would give way to itself. */
  countScan(): void {
    this.#hasScanned = true;
  }

  /** Says whether the time of that request tells how light clients fare. */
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
   * While a connection is occupied, time is spent, not saved. That is for HTTP/1, where a busy client has many connections with few
   * requests on each.
   */
  setOccupied(isOccupied: boolean, now: number): void {
    this.#count(now);
    this.#isOccupied = isOccupied;
  }

  #count(now: number): void {
    const passedMs = now - (this.#countedAt ?? now);
    this.#save(this.#isOccupied ? -passedMs : passedMs);
    this.#countedAt = now;
  }

  #save(ms: number): void {
    this.#savedMs = Math.max(-REMEMBERED_MS, Math.min(REMEMBERED_MS, this.#savedMs + ms));
  }
}

const credits = new WeakMap<object, ClientCredit>();

/** The same for all requests that come over a connection. */
export function creditOf(connection: object): ClientCredit {
  let credit = credits.get(connection);
  if (credit === undefined) credits.set(connection, (credit = new ClientCredit()));
  return credit;
}
