import { z } from 'zod';

import type { ClientContext, StoreCompletion, StoreOperation, TestClient } from './client.ts';
import {
  JsonHttpClient,
  type HttpAnswer,
  type HttpClientSettings,
  type HttpRequest,
} from './json-http-client.ts';

const base64 = (text: string): string => Buffer.from(text).toString('base64');
const value = z
  .string()
  .default('')
  .transform((text) => Buffer.from(text, 'base64').toString());
const header = z.object({ revision: z.coerce.number() });
const kvs = z.array(z.object({ value, mod_revision: z.coerce.number() })).default([]);
const getAnswer = z.object({ kvs });
const writeAnswer = z.object({ header, deleted: z.coerce.number().default(0) });
const casAnswer = z.object({
  header,
  succeeded: z.boolean().default(false),
  responses: z.array(z.object({ response_range: z.object({ kvs }).optional() })).default([]),
});
const errorAnswer = z.object({ error: z.string(), code: z.number() });

/** gRPC status codes which mean that the request was not executed. */
const DEFINITE_FAILURES = new Set([3, 5, 7, 8, 9, 11, 16]);
/** Messages that mean the same, under a status code that is otherwise ambiguous. */
const NO_LEADER = /: (?:no leader|leader changed|server stopped)$/;
/** A new etcd is at revision 1, a new store of ours at 0. */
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
  if (status !== 200) return readError(operation, status, body);
  if (operation.f === 'get') {
    const [found] = getAnswer.parse(body).kvs;
    if (found === undefined) return { type: 'ok', value: null };
    return { type: 'ok', value: found.value, revision: found.mod_revision - FIRST_REVISION };
  }
  if (operation.f === 'cas') {
    const { succeeded, responses, ...answer } = casAnswer.parse(body);
    const revision = answer.header.revision - FIRST_REVISION;
    if (succeeded) return { type: 'ok', value: true, revision };
    const current = responses[0]?.response_range?.kvs[0]?.value ?? null;
    return { type: 'ok', value: false, revision, current };
  }
  const { header: at, deleted } = writeAnswer.parse(body);
  const revision = at.revision - FIRST_REVISION;
  return { type: 'ok', revision, ...(operation.f === 'delete' ? { value: deleted > 0 } : {}) };
}

function readError({ f }: StoreOperation, status: number, body: unknown): StoreCompletion {
  const parsed = errorAnswer.safeParse(body);
  const { error, code } = parsed.success ? parsed.data : { error: `HTTP status ${status}`, code: 2 };
  const isCertain = f === 'get' || DEFINITE_FAILURES.has(code) || NO_LEADER.test(error);
  return { type: isCertain ? 'fail' : 'info', error };
}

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

  async teardown(): Promise<void> {
    await this.#http.teardown();
  }

  async close(): Promise<void> {
    await this.#http.close();
  }
}
