import {
  createClient,
  isSeaworthyError,
  type CasResult,
  type Client,
  type ClientOptions,
  type Draft,
} from '@seaworthy/client';
import type { Step } from '@seaworthy/porcupine';

import type {
  ClientContext,
  KeysCompletion,
  StoreCompletion,
  StoreOperation,
  StoreTransaction,
  TestClient,
  TransactionCompletion,
} from '../../runner/clients/client.ts';
import { performSteps } from '../../runner/clients/stored-transaction.ts';
import { messageOf } from '../../errors.ts';
import type { KeysRequest } from '../../runner/history/keys.ts';
import { LibraryCalls } from './library-calls.ts';
import { nameOfMember } from './member-name.ts';
import { planOf } from './transaction-plan.ts';

type Settings = Pick<
  ClientOptions,
  | 'clock'
  | 'random'
  | 'connectSocket'
  | 'fetchJson'
  | 'discover'
  | 'attemptTimeoutMs'
  | 'tls'
  | 'user'
  | 'password'
>;

/**
 * The forms in which a transaction is sent: as a function that reads with `get`, as a function that reads with `list`,
 * or as a plan.
 */
const FORMS = ['function', 'range', 'plan'] as const;
type Form = (typeof FORMS)[number];

/**
 * Connects to a Seaworthy cluster as its users do, through the client library. The library follows the leader, and
 * retries writes within a session.
 */
export class LibraryClient implements TestClient {
  readonly #settings: Settings;
  readonly #lockTimeoutMs: number | undefined;
  #client: Client | undefined;
  #calls: LibraryCalls | undefined;
  #transactions = 0;

  /**
   * `settings` may replace the clock, the random source and the network. With `discover`, the client learns about
   * further nodes from the nodes that it knows. The addresses that the nodes advertise must then be reachable by
   * clients. `lockTimeoutMs` is how long to wait for a lock, and defaults to the timeout of one request.
   */
  constructor(settings: Settings = {}, lockTimeoutMs?: number) {
    this.#settings = settings;
    this.#lockTimeoutMs = lockTimeoutMs;
  }

  open({ nodes, timeoutMs }: ClientContext): Promise<void> {
    const create = (): Client =>
      createClient({
        endpoints: nodes.map(({ clientUrl }) => clientUrl),
        timeoutMs,
        attemptTimeoutMs: Math.max(1, timeoutMs / 2),
        discover: false,
        ...this.#settings,
      });
    this.#client = create();
    this.#calls = new LibraryCalls({
      client: this.#client,
      create,
      lockTimeoutMs: this.#lockTimeoutMs ?? timeoutMs,
      clock: this.#settings.clock,
    });
    return Promise.resolve();
  }

  setup(): Promise<void> {
    return Promise.resolve();
  }

  async invoke(operation: StoreOperation, signal: AbortSignal): Promise<StoreCompletion> {
    const client = this.#client;
    if (client === undefined) throw new Error('the client was not opened');
    try {
      const completion = await execute(client, operation, signal);
      return { ...completion, ...nodeOf(client) };
    } catch (error) {
      return { ...failureOf(error), ...nodeOf(client) };
    }
  }

  async call(request: KeysRequest, signal: AbortSignal): Promise<KeysCompletion> {
    const [client, calls] = [this.#client, this.#calls];
    if (client === undefined || calls === undefined) throw new Error('the client was not opened');
    try {
      return { type: 'ok', answer: await calls.call(request, signal), ...nodeOf(client) };
    } catch (error) {
      return { ...failureOf(error), ...nodeOf(client) };
    }
  }

  /** Successive transactions cycle through the `FORMS`. The completion's `form` field says which form was used. */
  async transact(
    transaction: StoreTransaction,
    signal: AbortSignal,
  ): Promise<TransactionCompletion & { readonly form: Form }> {
    const client = this.#client;
    if (client === undefined) throw new Error('the client was not opened');
    const form = FORMS[this.#transactions++ % FORMS.length] as Form;
    try {
      const value = await (form === 'plan'
        ? runPlan(client, transaction, signal)
        : runFunction(client, transaction, signal, form === 'range' ? readByList : readByGet));
      return { type: 'ok', value, form, ...nodeOf(client) };
    } catch (error) {
      return { ...failureOf(error), form, ...nodeOf(client) };
    }
  }

  teardown(): Promise<void> {
    return Promise.resolve();
  }

  async close(): Promise<void> {
    await this.#calls?.close();
    await this.#client?.close();
  }
}

export function failureOf(error: unknown): { type: 'fail' | 'info'; error: string; since?: number } {
  if (!isSeaworthyError(error)) throw error;
  const { code, outcome, since } = error;
  return {
    type: outcome === 'none' ? 'fail' : 'info',
    error: `${code}: ${rootCause(error)}`,
    ...(since === undefined ? {} : { since }),
  };
}

export function nodeOf({ leader }: Client): { node?: string } {
  return leader === null ? {} : { node: nameOfMember(leader) };
}

async function execute(
  client: Client,
  operation: StoreOperation,
  signal: AbortSignal,
): Promise<StoreCompletion> {
  const { key } = operation;
  switch (operation.f) {
    case 'get': {
      const found = await client.get(key, { signal });
      return found === null
        ? { type: 'ok', value: null }
        : { type: 'ok', value: found.text, revision: found.modRevision };
    }
    case 'put': {
      const { revision } = await client.put(key, operation.value, { signal });
      return { type: 'ok', revision };
    }
    case 'append': {
      const { revision } = await client.append(key, operation.value, { signal });
      return { type: 'ok', revision };
    }
    case 'delete': {
      const { existed, revision } = await client.delete(key, { signal });
      return { type: 'ok', value: existed, revision };
    }
    case 'cas':
      return casCompletion(await client.cas(key, operation.expected, operation.value, { signal }));
  }
}

async function runPlan(client: Client, transaction: StoreTransaction, signal: AbortSignal): Promise<Step[]> {
  const { plan, stepsOf } = planOf(transaction);
  const { results } = await client.transaction(plan, { signal });
  return stepsOf(results.map((result) => (result.did === 'get' ? result.items[0]?.text : undefined)));
}

/**
 * Runs the transaction as a function. The library retries the function only after an attempt that wrote nothing, and
 * returns the result of the last attempt.
 */
function runFunction(
  client: Client,
  transaction: StoreTransaction,
  signal: AbortSignal,
  read: typeof readByGet,
): Promise<Step[]> {
  return client.transaction(
    (draft) =>
      performSteps(transaction, {
        get: (key) => read(draft, key),
        put: (key, text) => draft.put(key, text),
      }),
    { signal },
  );
}

async function readByGet(draft: Draft, key: string): Promise<string | undefined> {
  return (await draft.get(key))?.text;
}

/**
 * Reads a key by listing its prefix. If the key is missing, only the transaction's condition on the range protects this
 * read, so this tests that a later insertion (a phantom) is detected.
 */
async function readByList(draft: Draft, key: string): Promise<string | undefined> {
  let text: string | undefined;
  for await (const item of draft.list({ prefix: key })) if (item.key === key) text = item.text;
  return text;
}

function casCompletion({ succeeded, revision, current }: CasResult): StoreCompletion {
  return succeeded
    ? { type: 'ok', value: true, revision }
    : { type: 'ok', value: false, revision, current: current?.text ?? null };
}

function rootCause(error: Error): string {
  return error.cause instanceof Error ? `${error.message} (${error.cause.message})` : messageOf(error);
}
