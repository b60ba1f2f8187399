import { VirtualClock } from '@seaworthy/core/testing';
import { expect, it, vi } from 'vitest';

import { RequestMemory } from '../../admission/request-memory.ts';
import { MethodMeter } from '../../health/grpc-meter.ts';
import { GrpcCall, type GrpcCallOptions } from './grpc-call.ts';
import { MessageType } from './message-type.ts';
import { unaryWithResponder } from './method.ts';

it.each([
  { timeoutMs: Infinity, progressMs: 0, endsAt: 7_000, message: 'request timed out' },
  { timeoutMs: Infinity, progressMs: 20_000, endsAt: 27_000, message: 'request timed out' },
  { timeoutMs: 10_000, progressMs: 20_000, endsAt: 10_000, message: 'deadline exceeded' },
])(
  'a call ends at its deadline, or after 7 s without progress: %j',
  ({ timeoutMs, progressMs, endsAt, message }) => {
    const clock = new VirtualClock();
    let trailers = '';
    const call = new GrpcCall({
      api: { clock, service: { memory: new RequestMemory(clock, 1_000) } },
      context: {},
      stream: { end: (bytes: Buffer) => (trailers = bytes.toString('latin1')) },
      method: { kind: 'unary', isLongRunning: false },
      meter: new MethodMeter('/a/b', { kind: 'unary' }),
      headers: { timeoutMs },
      onOver: () => undefined,
    } as unknown as GrpcCallOptions);
    while (trailers === '' && clock.monotonicNow() < 60_000) {
      clock.advance(1_000);
      if (clock.monotonicNow() <= progressMs) call.extendDeadline();
      call.check(clock.monotonicNow());
    }
    expect(clock.monotonicNow()).toBe(endsAt);
    expect(trailers).toContain(message);
  },
);

it('a call sends its status only after the frame in which the client half-closes the stream', () => {
  const clock = new VirtualClock();
  const empty = new MessageType({});
  const stream = { isHalfClosed: false, begin: vi.fn(), write: vi.fn(), end: vi.fn(), answer: vi.fn() };
  const call = new GrpcCall({
    api: { clock, service: { limitScale: 1 } },
    context: {},
    stream,
    method: unaryWithResponder(empty, empty, (_request, _context, responder) => responder.respond({})),
    meter: new MethodMeter('/a/b', { kind: 'unary' }),
    headers: { timeoutMs: Infinity },
    onMessage: () => undefined,
    onOver: () => undefined,
  } as unknown as GrpcCallOptions);
  call.onData(empty.encodeFramed({}));
  call.onEnd();
  expect(stream.write).toHaveBeenCalledOnce();
  expect(stream.end).not.toHaveBeenCalled();
  clock.runDeferred();
  expect(stream.end).toHaveBeenCalledOnce();
});
