import { afterEach, expect, it, vi } from 'vitest';

import { EventSink } from './event-sink.ts';

afterEach(() => void vi.restoreAllMocks());

function warningsOf(listener?: () => void): unknown[] {
  const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => undefined);
  const { emit } = new EventSink('a', listener);
  emit({ type: 'warning', code: 'unreachable', message: 'b is down' });
  for (const message of ['first', 'second']) emit({ type: 'warning', code: 'unauthenticated', message });
  emit({ type: 'diverged', index: 2, agreedAt: 1, members: ['b'], digests: {}, message: 'b differs' });
  emit({ type: 'failed', error: new Error('no disk') });
  return warn.mock.calls.map(([message]) => message);
}

it('serious events become process warnings if there is no listener', () => {
  expect(warningsOf()).toEqual([
    'replica a: first',
    'replica a: b differs',
    'replica a: has stopped: no disk',
  ]);
});

it('no event becomes a process warning if there is a listener', () => {
  expect(warningsOf(() => undefined)).toEqual([]);
});

it('a failure is still reported if the listener throws', () => {
  expect(warningsOf(() => expect.unreachable())).toContain('replica a: has stopped: no disk');
});

it('an async listener that rejects causes only a process warning', async () => {
  const warned = new Promise((resolve) => vi.spyOn(process, 'emitWarning').mockImplementation(resolve));
  const listener = (): unknown => Promise.reject(new Error('no mail'));
  new EventSink('a', listener).emit({ type: 'level', level: 2 });
  expect(await warned).toBe('replica a: onEvent threw: no mail');
});
