import { ChaosError, describeClientError, messageOf } from '../../../errors.ts';
import { withDeadline } from '../../../util/deadline.ts';
import { retry } from '../../../util/retry.ts';
import { showValue } from '../../../util/show-value.ts';
import type { Connection } from '../../clients/connection.ts';
import { CONNECT_MS, LIFECYCLE_MS, type ClientWorkload, type Connector } from '../../clients/connector.ts';
import { MixedUpAnswers } from '../../clients/mixed-up-answers.ts';
import type { NodeAddress } from '../../environment/environment.ts';
import type { Operation } from '../../history/operation.ts';

/** The pause before a set-up, an initial or a final operation is tried again. */
export const RETRY_MS = 100;

export interface ConnectionPoolOptions {
  readonly connector: Connector;
  /** The number of processes, without the readers. */
  readonly processes: number;
  readonly workloadOf: (process: number) => ClientWorkload;
  /** How long `setup` is retried. */
  readonly readyTimeoutMs: number;
  /** Receives each `bad_client` error, including an error that arrives after the deadline of its call. */
  readonly onMisuse: (error: ChaosError) => void;
}

/**
 * Holds one {@link Connection} for each process, and gives each call a deadline. Process i connects to node i mod n
 * when it first needs to, and gets a new connection after a throw or a timeout. A cluster-aware connection is opened
 * at the start and kept. Process 0 performs `setup` and `teardown`.
 */
export class ConnectionPool {
  /** Set once a client has turned out to give answers to the wrong operations. */
  hasMixedUp = false;
  readonly #options: ConnectionPoolOptions;
  readonly #connector: Connector;
  readonly #connections = new Map<number, Connection>();
  /** For each process, how many positions it has moved from its own node. */
  readonly #moves = new Map<number, number>();
  readonly #readers = new Map<number, readonly NodeAddress[]>();
  /** The processes whose last attempt to connect has failed. */
  readonly #refused = new Set<number>();
  readonly #closing = new Set<Promise<unknown>>();
  #nodes: readonly NodeAddress[] = [];
  #hasTeardown = false;
  #isMisused = false;

  constructor(options: ConnectionPoolOptions) {
    this.#options = options;
    this.#connector = options.connector;
  }

  /** Opens the pool, and runs the client's `setup`. */
  async open(nodes: readonly NodeAddress[], signal: AbortSignal): Promise<void> {
    this.#nodes = nodes;
    if (this.#connector.isClusterAware) await this.#openAll(signal);
    else if (!signal.aborted) await this.#setUpOnAnyNode(signal);
  }

  /** Adds a process that talks only to the first of `nodes`. */
  addReader(process: number, nodes: readonly NodeAddress[]): void {
    this.#readers.set(process, nodes);
  }

  /** The node that the process talks to, if the runner chooses it. */
  nodeOf(process: number): string | undefined {
    const isChosen = !this.#connector.isClusterAware || this.#readers.has(process);
    return isChosen ? this.#preferredNodes(process)[0]?.id : undefined;
  }

  /**
   * Whether the process cannot connect although another process is connected to the same node. This happens, for
   * example, when the client's pool is exhausted.
   */
  isStarved(process: number): boolean {
    const node = this.nodeOf(process);
    return (
      this.#refused.has(process) &&
      [...this.#connections.keys()].some((other) => !this.#readers.has(other) && this.nodeOf(other) === node)
    );
  }

  /** Resolves to what the client returned, unvalidated. A rejection leaves the outcome unknown. */
  async invoke(process: number, operation: Operation, signal: AbortSignal): Promise<unknown> {
    let connection: Connection;
    try {
      connection = await this.#connect(process, signal);
    } catch (error) {
      return { type: 'fail', error: `cannot connect: ${describeClientError(error)}` };
    }
    let deadline: AbortSignal | undefined;
    try {
      const outcome = await this.#call(this.#connector.invokeTimeoutMs, signal, (late) =>
        connection.invoke(operation, (deadline = late)),
      );
      // Replace a connection that gave up at its deadline. It may still receive the late answer, and mistake it for the
      // answer to the next operation.
      if (deadline?.aborted === true) this.#replace(process);
      return outcome;
    } catch (error) {
      this.#replace(process);
      throw error;
    }
  }

  /** Lets the process try the next node. A cluster-aware connection does that by itself. */
  moveOn(process: number): void {
    this.#replace(process);
    this.#moves.set(process, (this.#moves.get(process) ?? 0) + 1);
  }

  /** Returns every process to its own node. */
  moveBack(): void {
    for (const process of this.#moves.keys()) this.#replace(process);
    this.#moves.clear();
  }

  /** Runs the client's `teardown`, and closes all connections. */
  async close(): Promise<void> {
    try {
      if (this.#hasTeardown && !this.#isMisused) await this.#tearDown();
    } finally {
      for (const process of this.#connections.keys()) this.#discard(process);
      await Promise.all(this.#closing);
    }
  }

  async #openAll(signal: AbortSignal): Promise<void> {
    const first = await this.#connect(0);
    this.#hasTeardown = first.teardown !== undefined;
    for (let process = 1; process < this.#options.processes; process++) await this.#connect(process);
    await first.setup?.(signal);
  }

  /** Tries one node after another, since only a primary may accept the set-up. */
  async #setUpOnAnyNode(signal: AbortSignal): Promise<void> {
    const { readyTimeoutMs } = this.#options;
    // One node that never answers must leave time for the others.
    const attemptMs = Math.max(CONNECT_MS, readyTimeoutMs / 2);
    const setUp = async (attempt: number): Promise<void> => {
      if (attempt > 1) this.moveOn(0);
      const connection = await this.#connect(0, signal);
      await this.#call(attemptMs, signal, (late) => connection.setup?.(late));
      this.#hasTeardown = connection.teardown !== undefined;
    };
    const isRetryable = (error: unknown): boolean => !isMisuse(error);
    try {
      await retry(setUp, { timeoutMs: readyTimeoutMs, intervalMs: RETRY_MS, signal, isRetryable });
    } catch (cause) {
      if (isMisuse(cause)) throw cause;
      if (!signal.aborted) {
        const what = this.#connections.has(0)
          ? "the client's setup() failed"
          : 'the client could not connect';
        const message = `${what} for ${readyTimeoutMs} ms, most recently on ${this.nodeOf(0) ?? ''}: ${messageOf(cause)}`;
        throw new ChaosError('environment_failed', message, { cause });
      }
    }
    this.moveBack();
  }

  /** Tries each node once, since only a primary may accept the teardown. */
  async #tearDown(): Promise<void> {
    let retries = this.#connector.isClusterAware ? 0 : this.#nodes.length;
    const tearDown = async (attempt: number): Promise<void> => {
      if (attempt > 1) this.moveOn(0);
      const connection = await this.#connect(0);
      await this.#call(LIFECYCLE_MS, undefined, (late) => connection.teardown?.(late));
    };
    try {
      await retry(tearDown, { timeoutMs: LIFECYCLE_MS, intervalMs: 0, isRetryable: () => retries-- > 0 });
    } catch (cause) {
      throw new ChaosError('environment_failed', `the client's teardown() failed: ${messageOf(cause)}`, {
        cause,
      });
    }
  }

  #preferredNodes(process: number): readonly NodeAddress[] {
    const first = (process + (this.#moves.get(process) ?? 0)) % this.#nodes.length;
    return this.#readers.get(process) ?? [...this.#nodes.slice(first), ...this.#nodes.slice(0, first)];
  }

  async #connect(process: number, signal?: AbortSignal): Promise<Connection> {
    const known = this.#connections.get(process);
    if (known !== undefined) return known;
    const clientProcess = {
      process,
      workload: this.#options.workloadOf(process),
      nodes: this.#nodes,
      preferredNodes: this.#preferredNodes(process),
      isReader: this.#readers.has(process),
    };
    const opening = (async () => checkConnection(await this.#connector.connect(clientProcess)))();
    try {
      const connection = await this.#call(this.#connector.connectTimeoutMs, signal, () => opening);
      this.#connections.set(process, connection);
      this.#refused.delete(process);
      return connection;
    } catch (error) {
      this.#refused.add(process);
      opening.then(
        (late) => this.#close(late),
        () => undefined,
      );
      throw error;
    }
  }

  /**
   * Makes the next operation of the process open a new connection. A cluster-aware connection is kept instead, with its
   * sessions and watches.
   */
  #replace(process: number): void {
    if (!this.#connector.isClusterAware) this.#discard(process);
  }

  #discard(process: number): void {
    const connection = this.#connections.get(process);
    this.#connections.delete(process);
    if (connection !== undefined) this.#close(connection);
  }

  /** Closes the connection in the background, since closing may hang for as long as the node is unreachable. */
  #close(connection: Connection): void {
    const closed: Promise<unknown> = this.#call(this.#connector.closeTimeoutMs, undefined, () =>
      connection.close?.(),
    )
      .catch(() => undefined)
      .then(() => this.#closing.delete(closed));
    this.#closing.add(closed);
  }

  #call<Result>(
    timeoutMs: number,
    signal: AbortSignal | undefined,
    act: (signal: AbortSignal) => Result | Promise<Result>,
  ): Promise<Result> {
    return withDeadline(timeoutMs, signal, async (late) => {
      try {
        return await act(late);
      } catch (error) {
        if (isMisuse(error)) {
          this.#isMisused = true;
          this.hasMixedUp ||= error instanceof MixedUpAnswers;
          this.#options.onMisuse(error);
        }
        throw error;
      }
    });
  }
}

function isMisuse(error: unknown): error is ChaosError {
  return error instanceof ChaosError && error.code === 'bad_client';
}

function checkConnection(connection: Partial<Connection> | undefined): Connection {
  if (typeof connection?.invoke === 'function') return connection as Connection;
  throw new ChaosError(
    'bad_client',
    `the client must return a connection with the method invoke, found ${showValue(connection)}`,
  );
}
