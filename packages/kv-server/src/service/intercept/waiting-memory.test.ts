import {
  DEFAULT_LIMITS,
  encodeCommand,
  encodeTransaction,
  type Action,
  type Request,
} from '@seaworthy/client/wire';
import { VirtualClock } from '@seaworthy/core/testing';
import { liveBytes } from '@seaworthy/test-support';
import { expect, it } from 'vitest';

import { INITIAL_SETTINGS } from '../../machine/entries/settings.ts';
import { KvStateMachine } from '../../machine/kv-state-machine.ts';
import { FakeNode } from '../../testing/fake-node.ts';
import { createService } from './intercepted-service.ts';
import { DECISION_MS } from './interception.ts';
import type { ServerCall, ServerInterceptor } from './interceptor.ts';

const MEMORY_BYTES = 8 * 1_048_576;
const KEYS = 1_000;

const small: Request = { op: 'get', key: Buffer.from('k'), serializable: true };
const gets = Array.from({ length: KEYS }, (_, at): Action => {
  const range = { key: Buffer.from(`k${at}`), end: null };
  return { do: 'get', range, limit: 0, revision: 0, reverse: false, want: 'values' };
});
const large: Request = {
  op: 'query',
  body: encodeTransaction({ if: [], then: gets, else: [] }),
  serializable: true,
};

function setUp(interceptor: ServerInterceptor) {
  const clock = new VirtualClock();
  const stateMachine = new KvStateMachine();
  const service = createService({
    stateMachine,
    clock,
    limits: DEFAULT_LIMITS,
    settings: INITIAL_SETTINGS,
    findUrl: () => null,
    maxRequestMemoryBytes: MEMORY_BYTES,
    interceptors: [interceptor],
    onWarning: () => undefined,
  });
  service.attach(new FakeNode(stateMachine, clock));
  clock.runDeferred();
  /** How often each code, or `ok`, was the answer. */
  const answers: Record<string, number> = {};
  const send = (request: Request, count: number): void => {
    for (let sent = 0; sent < count; sent++)
      service.execute(
        encodeCommand(request),
        (reply) => {
          const code = reply.ok ? 'ok' : reply.refusal.code;
          answers[code] = (answers[code] ?? 0) + 1;
        },
        { caller: { door: 'websocket', from: '127.0.0.1:1' } },
      );
  };
  const advance = async (ms: number): Promise<void> => {
    await new Promise(setImmediate);
    clock.advance(ms);
    await new Promise(setImmediate);
  };
  return { service, answers, send, advance };
}

/** An interceptor that never returns, and keeps what a suspended function would keep. */
function hanging(isAfterNext: boolean): { interceptor: ServerInterceptor; calls: ServerCall[] } {
  const calls: ServerCall[] = [];
  const pending: unknown[] = [];
  const interceptor: ServerInterceptor = async (call, next) => {
    calls.push(call);
    if (isAfterNext) await next();
    await new Promise((resume) => pending.push(resume, next));
  };
  return { interceptor, calls };
}

it.each([
  ['large', large, 200],
  ['small', small, 20_000],
])('%s reads that wait for an interceptor stay within the memory for requests', async (_, request, count) => {
  const { service, answers, send, advance } = setUp(hanging(false).interceptor);
  const before = await liveBytes();
  send(request, count);
  expect((await liveBytes()) - before).toBeLessThan(1.25 * MEMORY_BYTES);
  for (let round = 0; round < 2; round++) await advance(DECISION_MS);
  expect([answers, service.inFlight]).toEqual([{ busy: count }, 0]);
});

it('large reads take turns, and a small read does not wait for them', async () => {
  const { answers, send, advance } = setUp((_, next) => next());
  send(large, 50);
  const { ok: first = 0 } = answers;
  expect(first).toBeLessThan(50);
  send(small, 1);
  expect(answers).toEqual({ ok: first + 1 });
  await advance(0);
  expect(answers).toEqual({ ok: 51 });
});

it('an interceptor that hangs after a large read keeps neither its turn nor its operations', async () => {
  const { interceptor, calls } = hanging(true);
  const { answers, send, advance } = setUp(interceptor);
  const before = await liveBytes();
  for (let round = 0; round < 20; round++) {
    send(large, 5);
    await advance(DECISION_MS);
  }
  expect(answers).toEqual({ ok: 100 });
  expect((await liveBytes()) - before).toBeLessThan(MEMORY_BYTES);
  expect(calls[0]?.operations.at(-1)).toMatchObject({ name: 'get', key: `k${KEYS - 1}` });
});
