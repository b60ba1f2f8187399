import { describe, expect, it } from 'vitest';

import { LIBRARY } from './kubernetes/runner/clients.mjs';
import { brokenPromises } from './kubernetes/runner/judge.mjs';
import { Writer } from './kubernetes/runner/writer.mjs';

/** Writes one key to a Map, lets `damage` change the Map, and returns the writer's figures and the lost keys. */
async function afterOneWrite(write, damage = () => undefined) {
  const stored = new Map();
  const writer = new Writer([{ name: LIBRARY, write: (...pair) => write(stored, ...pair) }], () => stored);
  await writer.stop();
  damage(stored, writer.acknowledgedKeys[0]);
  return { figures: writer.figures, lost: await writer.findLost() };
}
const store = (stored, key, value) => stored.set(key, value);

describe('the verdict of a Kubernetes scenario', () => {
  it('accepts an acknowledged write that is still stored', async () => {
    const result = await afterOneWrite(store);
    expect(result.figures).toMatchObject([{ acknowledged: 1, failures: [] }]);
    expect(brokenPromises(result, ['noFailedRequest'])).toEqual([]);
  });

  it.each([
    ['missing', (stored, key) => stored.delete(key)],
    ['changed', (stored, key) => stored.set(key, 'other')],
  ])('refuses an acknowledged write that is %s', async (_, damage) => {
    expect(brokenPromises(await afterOneWrite(store, damage))).toEqual([expect.stringContaining('lost')]);
  });

  it('refuses a failed request only if the scenario promises that no request fails', async () => {
    const result = await afterOneWrite(() => Promise.reject(new Error('refused')));
    expect(brokenPromises(result)).toEqual([]);
    expect(brokenPromises(result, ['noFailedRequest'])).toEqual(['library: 1 requests failed']);
  });

  it('refuses a long outage of the client library only if the scenario promises availability', () => {
    const result = { figures: [{ name: LIBRARY, failures: [], gapMs: 16_000 }], lost: [] };
    expect(brokenPromises(result)).toEqual([]);
    expect(brokenPromises(result, ['available'])).toHaveLength(1);
  });
});
