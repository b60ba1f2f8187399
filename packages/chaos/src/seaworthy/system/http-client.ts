import { z } from 'zod';

import type {
  StoreCompletion,
  StoreOperation,
  StoreTransaction,
  TransactionCompletion,
} from '../../runner/clients/client.ts';
import {
  JsonHttpClient,
  type Dialect,
  type HttpAnswer,
  type HttpClientSettings,
  type HttpFailure,
  type HttpRequest,
  type Redirect,
} from '../../runner/clients/json-http-client.ts';
import { isReadOnly } from '../../runner/clients/stored-transaction.ts';
import { nameOfMember } from './member-name.ts';
import { planOf } from './transaction-plan.ts';

const revision = z.number().optional();
const keyState = z.object({ value: z.string() });
const getAnswer = keyState.extend({ revision, modRevision: revision });
const writeAnswer = z.object({ succeeded: z.boolean(), revision, current: keyState.nullish() });
const planAnswer = z.object({ results: z.array(z.object({ items: z.array(keyState).optional() })) });
const errorAnswer = z.object({
  error: z.string(),
  code: z.string(),
  leader: z.string().nullish(),
  leaderUrl: z.string().nullish(),
});

/** Codes that leave open whether a write took effect. */
const INDETERMINATE_CODES = new Set(['outcome_unknown', 'internal']);

/**
 * A client of Seaworthy's HTTP API, or of any store that gives the same responses. It uses one node at a time, and
 * follows `not_leader` redirects.
 */
export class HttpClient extends JsonHttpClient {
  /** By default, the client uses Seaworthy's routes, and this computer's real network and clock. */
  constructor(settings: HttpClientSettings = {}) {
    super({ ...settings, dialect: settings.dialect ?? SEAWORTHY_DIALECT, readRedirect });
  }

  /** Sends the transaction as one plan. */
  async transact(transaction: StoreTransaction, signal: AbortSignal): Promise<TransactionCompletion> {
    const { plan, stepsOf } = planOf(transaction);
    const isRead = isReadOnly(transaction);
    return await this.exchange<TransactionCompletion>(signal, {
      isRead,
      describe: (clientUrl) => ({ url: `${clientUrl}/v1/txn`, method: 'POST', body: plan }),
      read({ status, body }) {
        if (status !== 200) return readError(isRead, status, body);
        const { results } = planAnswer.parse(body);
        return { type: 'ok', value: stepsOf(results.map(({ items }) => items?.[0]?.value)) };
      },
    });
  }
}

/** The requests and responses of Seaworthy's HTTP API. */
export const SEAWORTHY_DIALECT: Dialect = { describe, read };

function describe(clientUrl: string, operation: StoreOperation): HttpRequest {
  const path = `${clientUrl}/v1/kv/${encodeURIComponent(operation.key)}`;
  switch (operation.f) {
    case 'get':
      return { url: path, method: 'GET' };
    case 'put':
      return { url: path, method: 'PUT', body: { value: operation.value } };
    case 'append':
      return { url: `${path}/append`, method: 'POST', body: { value: operation.value } };
    case 'delete':
      return { url: path, method: 'DELETE' };
    case 'cas': {
      const { expected, value } = operation;
      return { url: `${path}/cas`, method: 'POST', body: { expected, value } };
    }
  }
}

function read(operation: StoreOperation, { status, body }: HttpAnswer): StoreCompletion {
  const isRead = operation.f === 'get';
  if (status !== 200) {
    const isMissing = isRead && errorAnswer.safeParse(body).data?.code === 'key_not_found';
    return isMissing ? { type: 'ok', value: null } : readError(isRead, status, body);
  }
  if (operation.f === 'get') {
    const { value, modRevision } = getAnswer.parse(body);
    return { type: 'ok', value, ...(modRevision === undefined ? {} : { revision: modRevision }) };
  }
  const { succeeded, current, ...rest } = writeAnswer.parse(body);
  const more = rest.revision === undefined ? {} : { revision: rest.revision };
  switch (operation.f) {
    case 'put':
    case 'append':
      return { type: 'ok', ...more };
    case 'delete':
      return { type: 'ok', value: succeeded, ...more };
    case 'cas':
      return succeeded || current === undefined
        ? { type: 'ok', value: succeeded, ...more }
        : { type: 'ok', value: false, current: current?.value ?? null, ...more };
  }
}

function readError(isRead: boolean, status: number, body: unknown): HttpFailure {
  const parsed = errorAnswer.safeParse(body);
  if (!parsed.success) return { type: isRead ? 'fail' : 'info', error: `HTTP status ${status}` };
  const { code, error } = parsed.data;
  const unclear = !isRead && INDETERMINATE_CODES.has(code);
  return { type: unclear ? 'info' : 'fail', error: `${code}: ${error}` };
}

function readRedirect({ body }: HttpAnswer): Redirect | undefined {
  const parsed = errorAnswer.safeParse(body);
  if (!parsed.success || parsed.data.code !== 'not_leader') return undefined;
  const { leader, leaderUrl } = parsed.data;
  return { id: leader ? nameOfMember(leader) : undefined, clientUrl: leaderUrl ?? undefined };
}
