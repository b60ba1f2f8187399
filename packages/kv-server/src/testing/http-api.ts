import type { Limits } from '@seaworthy/client/wire';
import { until } from '@seaworthy/test-support';

import type { Operations } from '../api/http/operations-routes.ts';
import { createHttpApi } from '../api/listener/http-api.ts';
import type { Check } from '../health/status.ts';
import { NEWEST_LEVEL } from '../machine/entries/level.ts';
import { INITIAL_SETTINGS } from '../machine/entries/settings.ts';
import { KvStateMachine } from '../machine/kv-state-machine.ts';
import { KvService } from '../service/kv-service.ts';
import { FakeNode } from './fake-node.ts';
import { testClock } from './test-clock.ts';

export const RAW = 'application/octet-stream';

export interface Answered {
  readonly status: number;
  readonly headers: Headers;
  /** The parsed body if it is JSON; else a `Buffer`. */
  readonly body: Record<string, unknown>;
}

export interface HttpFixture {
  readonly app: ReturnType<typeof createHttpApi>;
  readonly call: (
    method: string,
    path: string,
    body?: unknown,
    headers?: Record<string, string>,
  ) => Promise<Answered>;
  readonly service: KvService;
  readonly node: FakeNode;
  readonly machine: KvStateMachine;
  readonly checks: { liveness: Check[]; readiness: Check[] };
  readonly internal: readonly unknown[];
  readonly operations: Operations;
  /** Resolves when the store is at the newest feature level. */
  readonly upgraded: () => Promise<void>;
}

/** The HTTP API, backed by a `FakeNode`. */
export function setUp(
  limits: Limits = { keyBytes: 32, valueBytes: 64, frameBytes: 512, inFlight: 8 },
): HttpFixture {
  const machine = new KvStateMachine();
  const clock = testClock();
  const node = new FakeNode(machine, clock);
  const service = new KvService({
    stateMachine: machine,
    clock,
    limits,
    settings: INITIAL_SETTINGS,
    findUrl: () => 'http://two:7400',
  });
  service.attach(node);
  const checks: { liveness: Check[]; readiness: Check[] } = { liveness: [], readiness: [] };
  const internal: unknown[] = [];
  const operations: Operations = {
    status: () => null,
    liveness: () => checks.liveness,
    readiness: () => checks.readiness,
    metrics: () => Promise.resolve('# nothing\n'),
  };
  const app = createHttpApi({ service, operations, onInternal: (error) => internal.push(error) });
  const call: HttpFixture['call'] = async (method, path, body, headers = {}) => {
    const raw = typeof body === 'string' || body instanceof Uint8Array;
    const response = await app.request(path, {
      method,
      headers: { ...(body === undefined ? {} : { 'content-type': 'application/json' }), ...headers },
      ...(body === undefined ? {} : { body: raw ? (body as string) : JSON.stringify(body) }),
    });
    const json = response.headers.get('content-type')?.startsWith('application/json') === true;
    return {
      status: response.status,
      headers: response.headers,
      body: (json ? await response.json() : Buffer.from(await response.arrayBuffer())) as Answered['body'],
    };
  };
  const upgraded = async (): Promise<void> => {
    await until('the newest feature level', () => machine.level >= NEWEST_LEVEL);
  };
  return { app, call, node, machine, checks, internal, operations, service, upgraded };
}
