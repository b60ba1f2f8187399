import { expect, it, onTestFinished, vi } from 'vitest';

import { listenForInterrupts } from './interrupt.ts';

it('simultaneous signals from the terminal and from npm count as one interrupt', () => {
  vi.useFakeTimers();
  const exit = vi.spyOn(process, 'exit').mockReturnValue(undefined as never);
  const interrupt = listenForInterrupts(() => undefined);
  const send = process.listeners('SIGINT').at(-1);
  onTestFinished(() => {
    interrupt.dispose();
    exit.mockRestore();
    vi.useRealTimers();
  });
  send?.('SIGINT');
  send?.('SIGINT');
  expect([interrupt.signal.aborted, exit.mock.calls]).toEqual([true, []]);
  vi.advanceTimersByTime(1100);
  send?.('SIGINT');
  expect(exit).toHaveBeenCalledWith(255);
});
