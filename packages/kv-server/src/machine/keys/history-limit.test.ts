import { expect, it } from 'vitest';

import { settingsWithin } from '../../admission/memory-budget.ts';
import { put, Replica } from '../../testing/replica.ts';
import { DEFAULT_SETTINGS, encodeSettings } from '../entries/settings.ts';

it('the history borrows half of the free memory, and returns it as the store fills', () => {
  const replica = new Replica(5);
  const { store } = replica.machine;
  replica.apply(encodeSettings({ ...DEFAULT_SETTINGS, historyBytes: 5_000, historyPoolBytes: 100_000 }));
  const value = 'v'.repeat(1_000);
  for (let count = 0; count < 100; count++) replica.do(put('hot', value));
  expect(store.historyBytes).toBeGreaterThan(48_000);
  expect(store.historyBytes).toBeLessThan(50_000);
  for (let count = 0; count < 100; count++) replica.do(put(`k${count}`, value));
  expect(store.historyBytes).toBeLessThanOrEqual(5_000);
});

it('the history borrows no memory if its size is set explicitly', () => {
  const derived = settingsWithin(2 ** 31, DEFAULT_SETTINGS);
  expect(derived.historyPoolBytes).toBe(derived.quotaBytes);
  expect(settingsWithin(2 ** 31, { ...DEFAULT_SETTINGS, historyBytes: 0 })).not.toHaveProperty(
    'historyPoolBytes',
  );
});
