import { expect, it } from 'vitest';

import type { RestartedExit } from './exit-reporter.ts';
import { Outages } from './outages.ts';

/** Times are in seconds. The runner takes these nodes down at 10, and starts them at 20. */
function setUp(...nodes: string[]) {
  let now = 10;
  const outages = new Outages(() => now * 1000);
  for (const node of nodes) outages.begin(node);
  now = 20;
  for (const node of nodes) outages.release(node);
  const comesUp = (node: string, at: number): void => {
    now = at;
    outages.end(node);
  };
  const isExcused = (node: string, startedAt: number, exitedAt: number): boolean => {
    now = exitedAt;
    const exit: RestartedExit = { node, description: '', ranMs: (exitedAt - startedAt) * 1000 };
    return 'lackedPeer' in outages.explain(exit);
  };
  return { outages, comesUp, isExcused };
}

it("Outages excuses the exit of a process that started during another node's outage", () => {
  const { comesUp, isExcused } = setUp('db');
  expect(isExcused('api', 21, 22)).toBe(true);
  comesUp('db', 30);
  expect([isExcused('api', 29, 33), isExcused('api', 29, 40), isExcused('api', 33, 34)]).toEqual([
    true,
    false,
    false,
  ]);
});

it("Outages does not excuse an exit that another node's outage cannot explain", () => {
  const { outages, isExcused } = setUp('db');
  expect(outages.explain({ node: 'api', description: '' })).not.toHaveProperty('lackedPeer');
  expect([isExcused('api', 5, 21), isExcused('db', 20, 21)]).toEqual([false, false]);
});

it('Outages excuses the exits in a chain of nodes that come up one after the other', () => {
  const { comesUp, isExcused } = setUp('db', 'api', 'web');
  expect([isExcused('api', 20, 21), isExcused('web', 20, 21)]).toEqual([true, true]);
  comesUp('db', 30);
  expect(isExcused('web', 40, 41)).toBe(true);
});

it('Outages does not let two crash-looping nodes excuse each other', () => {
  const { comesUp, isExcused } = setUp('db', 'api-1', 'api-2');
  comesUp('db', 21);
  for (const node of ['api-1', 'api-2']) isExcused(node, 24, 25);
  expect([isExcused('api-1', 28, 29), isExcused('api-2', 28, 29)]).toEqual([false, false]);
});

it('Outages reports when an outage has ended, so that a new start may succeed', () => {
  const { outages, comesUp } = setUp('db');
  expect(outages.hasEndedSince('api', 21_000)).toBe(false);
  comesUp('db', 30);
  expect([outages.hasEndedSince('api', 21_000), outages.hasEndedSince('api', 31_000)]).toEqual([true, false]);
});
