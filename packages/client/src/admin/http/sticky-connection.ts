/**
 * Pins several HTTP requests to one connection, so that they reach the same server behind a
 * balancer.
 */
export class StickyConnection {
  #current = new AbortController();

  /** For the `connection` of a request. */
  get signal(): AbortSignal {
    return this.#current.signal;
  }

  /** The next request opens a new connection, which may lead to another server. */
  close(): void {
    this.#current.abort();
    this.#current = new AbortController();
  }

  /** Goes on with the open connection of `other`, which no longer has it. */
  takeOver(other: StickyConnection): void {
    this.close();
    [this.#current, other.#current] = [other.#current, this.#current];
  }
}

/** Closes the connection when `run` has ended. */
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
