import { performance } from 'node:perf_hooks';

import type { IsolationLevel } from '@seaworthy/porcupine';

import type { Client, Connection } from '../clients/connection.ts';
import { endpointOf, type Endpoint } from '../environment/endpoint.ts';
import type { NodeAddress } from '../environment/environment.ts';
import { ChaosError, describeClientError, messageOf } from '../../errors.ts';
import type { Operation } from '../history/operation.ts';
import { withDeadline } from '../../util/deadline.ts';
import { definedOf } from '../../util/defined-of.ts';
import { pauseFor } from '../../util/pause-for.ts';
import { showValue } from '../../util/show-value.ts';
import { LIFECYCLE_MS, RETRY_MS, type ClientPool } from './client-pool.ts';

export interface ConnectionPoolOptions {
  readonly client: Client;
  readonly operationTimeoutMs: number;
  /** How long `setup` is retried. */
  readonly readyTimeoutMs: number;
  readonly directory: string | undefined;
  readonly isolation: IsolationLevel | undefined;
  /** Receives each `bad_client` error, also one that comes after its deadline. */
  readonly onMisuse: (error: ChaosError) => void;
}

/** The least deadline for opening a connection, which may start a program, and for closing one. */
const CONNECT_MS = 5_000;
const NEVER = new AbortController().signal;

/** One {@link Connection} for each process, opened on demand and replaced after a throw or a timeout. */
export class ConnectionPool implements ClientPool {
  readonly #options: ConnectionPoolOptions;
  readonly #connections = new Map<number, Connection>();
  /** How many nodes each process has moved on from its own. */
  readonly #moves = new Map<number, number>();
  readonly #readers = new Map<number, Endpoint>();
  readonly #closing = new Set<Promise<unknown>>();
  #nodes: readonly Endpoint[] = [];
  #hasTeardown = false;
  #isMisused = false;

  constructor(options: ConnectionPoolOptions) {
    this.#options = options;
  }

  async open(nodes: readonly NodeAddress[], now: AbortSignal): Promise<void> {
    const { readyTimeoutMs } = this.#options;
    this.#nodes = nodes.map(endpointOf);
    const end = performance.now() + readyTimeoutMs;
    while (!now.aborted) {
      try {
        const connection = await this.#connect(0, now);
        // One node that never answers must leave time for the others.
        const timeoutMs = Math.max(CONNECT_MS, readyTimeoutMs / 2);
        await this.#call(timeoutMs, now, (signal) => connection.setup?.(signal));
        this.#hasTeardown = connection.teardown !== undefined;
        break;
      } catch (cause) {
        if (isMisuse(cause)) throw cause;
        if (performance.now() >= end && !now.aborted) {
          const what = this.#connections.has(0)
            ? "the client's setup() failed"
            : 'the client could not connect';
          const message = `${what} for ${readyTimeoutMs} ms, last at ${this.nodeOf(0)}: ${messageOf(cause)}`;
          throw new ChaosError('environment_failed', message, { cause });
        }
        this.moveOn(0);
        await pauseFor(RETRY_MS, now);
      }
    }
    this.moveBack();
  }

  addReader(process: number, [node]: readonly NodeAddress[]): Promise<void> {
    this.#readers.set(process, endpointOf(node as NodeAddress));
    return Promise.resolve();
  }

  nodeOf(process: number): string {
    return this.#endpointOf(process).id;
  }

  async invoke(process: number, operation: Operation, now: AbortSignal): Promise<unknown> {
    let connection: Connection;
    try {
      connection = await this.#connect(process, now);
    } catch (error) {
      return { type: 'fail', error: `cannot connect: ${describeClientError(error)}` };
    }
    let deadline: AbortSignal | undefined;
    try {
      const outcome = await this.#call(this.#options.operationTimeoutMs, now, (signal) =>
        connection.invoke(operation, (deadline = signal)),
      );
      // A connection that gave up at its deadline may still receive the answer, and take it for the next one.
      if (deadline?.aborted === true) this.#discard(process);
      return outcome;
    } catch (error) {
      this.#discard(process);
      throw error;
    }
  }

  moveOn(process: number): void {
    this.#discard(process);
    this.#moves.set(process, (this.#moves.get(process) ?? 0) + 1);
  }

  /** Returns every process to its own node. */
  moveBack(): void {
    for (const process of this.#moves.keys()) this.#discard(process);
    this.#moves.clear();
  }

  async close(): Promise<void> {
    try {
      if (this.#hasTeardown && !this.#isMisused) await this.#tearDown();
    } finally {
      for (const process of this.#connections.keys()) this.#discard(process);
      await Promise.all(this.#closing);
    }
  }

  /** Tries each node once, since only a primary may accept it. */
  async #tearDown(): Promise<void> {
    const end = performance.now() + LIFECYCLE_MS;
    for (let attempt = 1; ; attempt++) {
      try {
        const connection = await this.#connect(0, NEVER);
        await this.#call(LIFECYCLE_MS, NEVER, (signal) => connection.teardown?.(signal));
        return;
      } catch (cause) {
        if (attempt > this.#nodes.length || performance.now() > end)
          throw new ChaosError('environment_failed', `the client's teardown() failed: ${messageOf(cause)}`, {
            cause,
          });
        this.moveOn(0);
      }
    }
  }

  #endpointOf(process: number): Endpoint {
    const position = (process + (this.#moves.get(process) ?? 0)) % this.#nodes.length;
    return this.#readers.get(process) ?? (this.#nodes[position] as Endpoint);
  }

  async #connect(process: number, now: AbortSignal): Promise<Connection> {
    const known = this.#connections.get(process);
    if (known !== undefined) return known;
    const { client, operationTimeoutMs: timeoutMs, directory, isolation } = this.#options;
    const context = { process, nodes: this.#nodes, timeoutMs, ...definedOf({ directory, isolation }) };
    const opening = (async () => checkConnection(await client(this.#endpointOf(process), context)))();
    try {
      const connection = await this.#call(Math.max(CONNECT_MS, timeoutMs), now, () => opening);
      this.#connections.set(process, connection);
      return connection;
    } catch (error) {
      opening.then(
        (late) => this.#close(late),
        () => undefined,
      );
      throw error;
    }
  }

  #discard(process: number): void {
    const connection = this.#connections.get(process);
    this.#connections.delete(process);
    if (connection !== undefined) this.#close(connection);
  }

  /** Closing goes on in the background, since it may hang as long as the node is unreachable. */
  #close(connection: Connection): void {
    const closed: Promise<unknown> = this.#call(CONNECT_MS, NEVER, () => connection.close?.())
      .catch(() => undefined)
      .then(() => this.#closing.delete(closed));
    this.#closing.add(closed);
  }

  #call<Result>(
    timeoutMs: number,
    now: AbortSignal,
    act: (signal: AbortSignal) => Result | Promise<Result>,
  ): Promise<Result> {
    // Many calls listen to `NEVER` at once; a signal of its own spares each a warning about listeners.
    return withDeadline(timeoutMs, now === NEVER ? new AbortController().signal : now, async (signal) => {
      try {
        return await act(signal);
      } catch (error) {
        if (isMisuse(error)) {
          this.#isMisused = true;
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
