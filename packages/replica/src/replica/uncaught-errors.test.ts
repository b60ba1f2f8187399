import { expect, it, onTestFinished, vi } from 'vitest';

import { interceptUncaught } from './uncaught-errors.ts';

it('interceptUncaught intercepts only errors from uninitialized variables', () => {
  const emit = vi.spyOn(process, 'emit').mockReturnValue(false as never);
  onTestFinished(() => emit.mockRestore());
  const [first, second] = [vi.fn(), vi.fn()];
  const [stopFirst, stopSecond] = [interceptUncaught(first), interceptUncaught(second)];
  const other = new ReferenceError('bus is not defined');
  expect(process.emit('uncaughtException', other)).toBe(false);
  expect(emit).toHaveBeenCalledWith('uncaughtException', other);
  stopFirst();
  const early = new ReferenceError("Cannot access 'bus' before initialization");
  expect(process.emit('uncaughtException', early)).toBe(true);
  expect([first.mock.calls, second.mock.calls]).toEqual([[], [[early.message]]]);
  stopSecond();
  expect(Reflect.get(process, 'emit')).toBe(emit);
});
