/**
 * Pins several HTTP requests to one connection, so that they reach the same server behind a
 * balancer.
 */
export class StickyConnection {
  #current = new AbortController();

  /** The signal to pass as the `connection` of a request. */
  get signal(): AbortSignal {
    return this.#current.signal;
  }

  /** The next request opens a new connection, which may lead to another server. */
  close(): void {
    this.#current.abort();
    this.#current = new AbortController();
  }

  /** Takes over the open connection of `other`, which is left without one. */
  takeOver(other: StickyConnection): void {
    this.close();
    [this.#current, other.#current] = [other.#current, this.#current];
  }
}

/** Calls `run` with a new connection, and closes the connection when `run` has settled. */
export async function withConnection<Result>(
  run: (connection: StickyConnection) => Promise<Result>,
): Promise<Result> {
  const connection = new StickyConnection();
  try {
    return await run(connection);
  } finally {
    connection.close();
  }
}
