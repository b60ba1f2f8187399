import { VirtualClock } from '@seaworthy/core/testing';
import { afterEach, expect, it, vi } from 'vitest';

import { sendTo } from './otlp.ts';
import { SpanExporter } from './span-exporter.ts';

afterEach(() => void vi.restoreAllMocks());

const SPAN = { traceId: 'a', spanId: 'b', parentSpanId: null, name: 'put', isServer: true, refusal: null };

/** An exporter with one span, whose collector answers each request with `answer`. */
function setUp(answer: (attempt: number, clock: VirtualClock) => Response) {
  const clock = new VirtualClock();
  const attempts: { readonly second: number; readonly body: unknown }[] = [];
  vi.spyOn(globalThis, 'fetch').mockImplementation((_, init) => {
    attempts.push({ second: clock.monotonicNow() / 1_000, body: init?.body });
    return new Promise((resolve) => resolve(answer(attempts.length, clock)));
  });
  const warnings: string[] = [];
  const send = vi.fn(sendTo('http://127.0.0.1:4318'));
  const onWarning = (message: string): number => warnings.push(message);
  const exporter = new SpanExporter({ clock, random: { uint32: () => 0 }, node: 'n1', send, onWarning });
  const add = (): void => exporter.add({ ...SPAN, beganAtMs: 0, endedAtMs: 1 });
  add();
  /** Lets time pass, and returns the second of each attempt. */
  const run = async (seconds: number): Promise<number[]> => {
    for (let passed = 0; passed < seconds; passed += 2) {
      clock.advance(2_000);
      await Promise.allSettled(send.mock.results.map(({ value }) => value as Promise<void>));
      await new Promise(setImmediate);
    }
    return attempts.map(({ second }) => second);
  };
  return { run, add, attempts, warnings };
}

const answerWith = (status: number, headers = {}): Response => new Response('{}', { status, headers });

it.each([429, 502, 503, 504])(
  'a batch is repeated after the status %i, with growing pauses',
  async (status) => {
    const { run, attempts, warnings } = setUp((attempt) => answerWith(attempt < 4 ? status : 200));
    expect(await run(60)).toEqual([2, 4, 8, 16]);
    expect(new Set(attempts.map(({ body }) => body)).size).toBe(1);
    expect(warnings).toEqual([expect.stringContaining('wait for another attempt')]);
  },
);

it('a batch is repeated if the collector does not answer', async () => {
  const { run } = setUp((attempt) => {
    if (attempt === 1) throw new TypeError('fetch failed');
    return answerWith(200);
  });
  expect(await run(10)).toEqual([2, 4]);
});

it.each([400, 413, 500])('a batch is dropped after the status %i', async (status) => {
  const { run, warnings } = setUp(() => answerWith(status));
  expect(await run(10)).toEqual([2]);
  expect(warnings).toEqual([expect.stringContaining('are dropped')]);
});

it.each([
  ['seconds', () => '20', 22],
  ['a date', (clock: VirtualClock) => new Date(clock.wallNow() + 20_000).toUTCString(), 22],
  ['nonsense', () => 'soon', 4],
])('the exporter follows a Retry-After with %s', async (_, header, second) => {
  const { run } = setUp((attempt, clock) =>
    answerWith(attempt > 1 ? 200 : 503, { 'retry-after': header(clock) }),
  );
  expect(await run(30)).toEqual([2, second]);
});

it('while the collector is unavailable, the queue is bounded and a batch is given up in the end', async () => {
  const { run, add, warnings } = setUp(() => answerWith(503));
  await run(2);
  for (let count = 0; count < 9_000; count++) add();
  await run(340);
  expect(warnings).toEqual(
    ['wait for another attempt', 'new spans are dropped', 'cannot be sent, and are dropped'].map(
      (text) => expect.stringContaining(text) as unknown,
    ),
  );
});

it.each([
  [{ rejectedSpans: '1', errorMessage: 'too old' }, ['has rejected 1 of the spans: "too old"']],
  [{ rejectedSpans: 1 }, ['has rejected 1 of the spans']],
  [{ errorMessage: 'slow down' }, ['has taken the spans with a warning: "slow down"']],
  [{}, []],
])('the partial success %j is reported, and not repeated', async (partialSuccess, expected) => {
  const { run, warnings } = setUp(() => Response.json({ partialSuccess }));
  expect(await run(10)).toEqual([2]);
  expect(warnings).toEqual(expected.map((text) => `http://127.0.0.1:4318/v1/traces ${text}`));
});
