import { z } from 'zod';

import type {
  ClientContext,
  StoreCompletion,
  StoreOperation,
  StoreTransaction,
  TestClient,
  TransactionCompletion,
} from './client.ts';
import {
  JsonHttpClient,
  type HttpAnswer,
  type HttpClientSettings,
  type HttpFailure,
  type HttpRequest,
} from './json-http-client.ts';
import { performSteps, storedKey } from './stored-transaction.ts';

const base64 = (text: string): string => Buffer.from(text).toString('base64');
const value = z
  .string()
  .default('')
  .transform((text) => Buffer.from(text, 'base64').toString());
const header = z.object({ revision: z.coerce.number() });
const kvs = z.array(z.object({ value, mod_revision: z.coerce.number() })).default([]);
const getAnswer = z.object({ kvs });
const writeAnswer = z.object({ header, deleted: z.coerce.number().default(0) });
const txnAnswer = z.object({
  header,
  succeeded: z.boolean().default(false),
  responses: z.array(z.object({ response_range: z.object({ kvs }).optional() })).default([]),
});
const errorAnswer = z.object({ error: z.string(), code: z.number() });

/** gRPC status codes which mean that the request was not executed. */
const DEFINITE_FAILURES = new Set([3, 5, 7, 8, 9, 11, 16]);
/** Error messages that also mean that the request was not executed, although their status code is ambiguous. */
const NO_LEADER = /: (?:no leader|leader changed|server stopped)$/;
/** A new etcd cluster starts at revision 1, whereas a new Seaworthy store starts at revision 0. */
const FIRST_REVISION = 1;

function describe(clientUrl: string, operation: StoreOperation): HttpRequest {
  const key = base64(operation.key);
  const post = (path: string, body: unknown): HttpRequest => ({
    url: `${clientUrl}/v3/kv/${path}`,
    method: 'POST',
    body,
  });
  switch (operation.f) {
    case 'get':
      return post('range', { key });
    case 'put':
      return post('put', { key, value: base64(operation.value) });
    case 'delete':
      return post('deleterange', { key });
    case 'append':
      throw new RangeError('etcd has no append');
    case 'cas': {
      const { expected, value: next } = operation;
      const compare =
        expected === null
          ? { key, target: 'CREATE', create_revision: 0 }
          : { key, target: 'VALUE', value: base64(expected) };
      return post('txn', {
        compare: [compare],
        success: [{ request_put: { key, value: base64(next) } }],
        failure: [{ request_range: { key } }],
      });
    }
  }
}

function read(operation: StoreOperation, { status, body }: HttpAnswer): StoreCompletion {
  if (status !== 200) return readError(operation.f === 'get', status, body);
  if (operation.f === 'get') {
    const [found] = getAnswer.parse(body).kvs;
    if (found === undefined) return { type: 'ok', value: null };
    return { type: 'ok', value: found.value, revision: found.mod_revision - FIRST_REVISION };
  }
  if (operation.f === 'cas') {
    const { succeeded, responses, ...answer } = txnAnswer.parse(body);
    const revision = answer.header.revision - FIRST_REVISION;
    if (succeeded) return { type: 'ok', value: true, revision };
    const current = responses[0]?.response_range?.kvs[0]?.value ?? null;
    return { type: 'ok', value: false, revision, current };
  }
  const { header: at, deleted } = writeAnswer.parse(body);
  const revision = at.revision - FIRST_REVISION;
  return { type: 'ok', revision, ...(operation.f === 'delete' ? { value: deleted > 0 } : {}) };
}

function readError(isRead: boolean, status: number, body: unknown): HttpFailure {
  const parsed = errorAnswer.safeParse(body);
  const { error, code } = parsed.success ? parsed.data : { error: `HTTP status ${status}`, code: 2 };
  const isCertain = isRead || DEFINITE_FAILURES.has(code) || NO_LEADER.test(error);
  return { type: isCertain ? 'fail' : 'info', error };
}

type TxnCompletion = HttpFailure | ({ readonly type: 'ok' } & z.infer<typeof txnAnswer>);

/** Reaches a cluster as clients of etcd do, through its API in JSON. */
export class EtcdClient implements TestClient {
  readonly #http: JsonHttpClient;

  constructor(settings: Omit<HttpClientSettings, 'dialect'> = {}) {
    this.#http = new JsonHttpClient({ ...settings, dialect: { describe, read } });
  }

  async open(context: ClientContext): Promise<void> {
    await this.#http.open(context);
  }

  async setup(): Promise<void> {
    await this.#http.setup();
  }

  async invoke(operation: StoreOperation, signal: AbortSignal): Promise<StoreCompletion> {
    if (operation.f !== 'append') return await this.#http.invoke(operation, signal);
    // etcd has no append: read, then compare-and-set, as its users do.
    const { key } = operation;
    const before = await this.#http.invoke({ f: 'get', key }, signal);
    if (before.type !== 'ok') return before;
    const expected = typeof before.value === 'string' ? before.value : null;
    const next = `${expected ?? ''}${operation.value}`;
    const {
      value: matched,
      current: _,
      ...written
    } = await this.#http.invoke({ f: 'cas', key, expected, value: next }, signal);
    return matched === false ? { ...written, type: 'fail', error: 'somebody else wrote meanwhile' } : written;
  }

  /**
   * Reads all keys in one request. A second request then writes, on condition that none of those keys has changed. A
   * conflict is a `fail`.
   */
  async transact(transaction: StoreTransaction, signal: AbortSignal): Promise<TransactionCompletion> {
    const keys = [...new Set(transaction.steps.flatMap(([f, key]) => (f === 'w' ? [] : storedKey(key))))];
    const ranges = keys.map((key) => ({ request_range: { key: base64(key) } }));
    const snapshot = await this.#txn({ success: ranges }, true, signal);
    if (snapshot.type !== 'ok') return snapshot;
    const found = new Map(keys.map((key, at) => [key, snapshot.responses[at]?.response_range?.kvs[0]]));
    const written = new Map<string, string>();
    const steps = await performSteps(transaction, {
      get: (key) => written.get(key) ?? found.get(key)?.value,
      put: (key, text) => written.set(key, text),
    });
    if (written.size === 0) return { type: 'ok', value: steps };
    const compare = [...found].map(([key, item]) => ({
      key: base64(key),
      target: 'MOD',
      mod_revision: item?.mod_revision ?? 0,
    }));
    const puts = [...written].map(([key, text]) => ({
      request_put: { key: base64(key), value: base64(text) },
    }));
    const commit = await this.#txn({ compare, success: puts }, false, signal);
    if (commit.type !== 'ok') return commit;
    return commit.succeeded
      ? { type: 'ok', value: steps }
      : { type: 'fail', error: 'a key that was read has changed' };
  }

  async teardown(): Promise<void> {
    await this.#http.teardown();
  }

  async close(): Promise<void> {
    await this.#http.close();
  }

  #txn(request: object, isRead: boolean, signal: AbortSignal): Promise<TxnCompletion> {
    return this.#http.exchange<TxnCompletion>(signal, {
      isRead,
      describe: (clientUrl) => ({ url: `${clientUrl}/v3/kv/txn`, method: 'POST', body: request }),
      read: ({ status, body }) =>
        status === 200 ? { type: 'ok', ...txnAnswer.parse(body) } : readError(isRead, status, body),
    });
  }
}
