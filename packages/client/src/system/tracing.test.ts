import { expect, it } from 'vitest';

import { traceCall, type ClientTracer } from './tracing.ts';

function recorder(traceFlags: number) {
  const told: string[] = [];
  const tracer: ClientTracer = {
    startSpan: (name) => {
      told.push(name);
      return {
        spanContext: () => ({ traceId: 'a'.repeat(32), spanId: 'b'.repeat(16), traceFlags }),
        setStatus: ({ code, message }) => told.push(`${code} ${message}`),
        end: () => told.push('end'),
      };
    },
  };
  return { told, tracer };
}

it('traceCall records a span until the call is settled', async () => {
  const { told, tracer } = recorder(1);
  expect(traceCall(tracer, 'put', Promise.resolve())).toEqual({
    traceId: 'a'.repeat(32),
    spanId: 'b'.repeat(16),
  });
  const failed = Promise.reject(new Error('no'));
  traceCall(tracer, 'get', failed);
  await failed.catch(() => undefined);
  await new Promise((resolve) => setImmediate(resolve));
  expect(told).toEqual(['seaworthy put', 'seaworthy get', 'end', '2 no', 'end']);
});

it('traceCall returns no trace context for a call that is not sampled', () => {
  expect(traceCall(recorder(0).tracer, 'put', Promise.resolve())).toBeUndefined();
});
