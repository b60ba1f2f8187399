import type { Step, TransactionModel } from '@seaworthy/porcupine';

import type { NodeAddress } from '../environment/environment.ts';
import type { Value } from '../history/event.ts';
import type { KeysAnswer, KeysRequest } from '../history/keys.ts';
import type { Completion, Invocation } from '../history/recorder.ts';

/**
 * Which node a client talks to:
 * - `follow`: the leader.
 * - `stay`: one node, until it redirects to another. A partitioned leader that has not noticed the partition therefore
 * keeps getting requests.
 * - `roam`: one node, until an operation there does not succeed. The client therefore finds a new leader soon.
 */
export type Routing = 'follow' | 'stay' | 'roam';

/** The process and the nodes of a client. */
export interface ClientContext {
  /** The process whose operations it carries out. */
  readonly process: number;
  /** All nodes that accept clients, with the preferred node first. */
  readonly nodes: readonly NodeAddress[];
  readonly routing: Routing;
  /** The timeout of an operation. */
  readonly timeoutMs: number;
}

/**
 * How operations reach the system under test: five functions, as Jepsen's client has them. One client serves one
 * process, one operation at a time.
 */
export interface TestClient {
  /** Prepares the client; need not connect. */
  open(context: ClientContext): Promise<void>;
  /** Called once per run, on one client, before the first operation. */
  setup(): Promise<void>;
  /**
   * Performs an operation. Return `fail` only if it certainly did not and will not happen, and `info` if in doubt. If
   * the promise rejects, a read counts as `fail`, and any other operation as `info`.
   *
   * Values are the strings that the system stores; in the workload `register`, a read may also return a number. Any
   * other value stops the run with `bad_client`.
   */
  invoke(operation: StoreOperation, signal: AbortSignal): Promise<StoreCompletion>;
  /**
   * Performs an operation on ordered keys: transactions, ranges, watches, leases and locks. Omit this method if the
   * system has no such operations. Only workloads on single keys can then be run.
   */
  call?(request: KeysRequest, signal: AbortSignal): Promise<KeysCompletion>;
  /** Performs the steps atomically. Only the workloads `list-append` and `rw-register` need it. A rejection counts as `info`. */
  transact?(transaction: StoreTransaction, signal: AbortSignal): Promise<TransactionCompletion>;
  /** Called once per run, on one client, after the last operation. */
  teardown(): Promise<void>;
  close(): Promise<void>;
}

/** An operation with its values as the store has them. */
export type StoreOperation =
  | { readonly f: 'get'; readonly key: string }
  | { readonly f: 'put' | 'append'; readonly key: string; readonly value: string }
  | { readonly f: 'delete'; readonly key: string }
  | { readonly f: 'cas'; readonly key: string; readonly expected: string | null; readonly value: string };

/**
 * The outcome of an operation. `value`: what a `get` read, whether a `cas` matched, whether a `delete` found
 * the key.
 */
export interface StoreCompletion {
  readonly type: 'ok' | 'fail' | 'info';
  readonly value?: string | boolean | null;
  readonly node?: string;
  readonly revision?: number;
  /** With a refused `cas`: the actual value, if the system reports it. */
  readonly current?: string | null;
  readonly error?: string;
}

/** The outcome of an operation on ordered keys. It has an `answer` if it is `ok`. */
export interface KeysCompletion {
  readonly type: 'ok' | 'fail' | 'info';
  readonly answer?: KeysAnswer;
  readonly node?: string;
  readonly error?: string;
  /** After a compaction error: the first revision that can still be read. */
  readonly since?: number;
}

/** A transaction of the workload `list-append` or `rw-register`. */
export interface StoreTransaction {
  readonly model: TransactionModel;
  readonly steps: readonly Step[];
}

/** The outcome of a transaction. If `type` is `ok`, `value` holds its steps with the values that they read. */
export interface TransactionCompletion {
  readonly type: 'ok' | 'fail' | 'info';
  readonly value?: readonly Step[];
  readonly node?: string;
  readonly error?: string;
}

export type MakeClient = () => TestClient;

/** The operation that an invocation stands for. */
export function toStoreOperation({ f, key, value }: Invocation): StoreOperation {
  switch (f) {
    case 'read':
    case 'get':
      return { f: 'get', key };
    case 'delete':
      return { f: 'delete', key };
    case 'write':
    case 'put':
      return { f: 'put', key, value: `${value as string | number}` };
    case 'append':
      return { f: 'append', key, value: `${value as string | number}` };
    case 'cas': {
      const [expected, next] = value as readonly [Value, Value];
      return { f: 'cas', key, expected: expected === null ? null : String(expected), value: String(next) };
    }
  }
}

/** The completion as it is recorded; `decode` turns what is stored into the workload's values. */
export function toCompletion(
  { f }: Invocation,
  { value, current, ...rest }: StoreCompletion,
  decode: (stored: string | null) => Value,
): Completion {
  const seen = current === undefined ? {} : { current: decode(current) };
  if (rest.type !== 'ok') return rest;
  switch (f) {
    case 'read':
    case 'get':
      return { ...rest, value: decode(typeof value === 'string' ? value : null) };
    case 'cas':
      return { ...rest, value: value === true, ...(value === true ? {} : seen) };
    case 'delete':
      return typeof value === 'boolean' ? { ...rest, value } : rest;
    case 'write':
    case 'put':
    case 'append':
      return rest;
  }
}
