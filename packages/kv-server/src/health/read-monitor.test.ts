import { nodeId, term } from '@seaworthy/core';
import { VirtualClock } from '@seaworthy/core/testing';
import { beforeEach, expect, it } from 'vitest';

import { KvStateMachine } from '../machine/kv-state-machine.ts';
import { FakeNode, notLeader } from '../testing/fake-node.ts';
import { ReadMonitor } from './read-monitor.ts';

let clock: VirtualClock;
let node: FakeNode;
let monitor: ReadMonitor;

beforeEach(() => {
  clock = new VirtualClock();
  node = new FakeNode(new KvStateMachine(), clock);
  monitor = new ReadMonitor(node, clock);
});

/**
 * Advances the clock by `seconds`, while the node answers reads only every `period` seconds. Returns the values that
 * `isServing` had after each second.
 */
function servingWith(period: number, seconds: number): Set<boolean> {
  const seen = new Set<boolean>();
  for (let second = 1; second <= seconds; second++) {
    node.held = true;
    clock.advance(1000);
    if (second % period === 0) node.release();
    seen.add(monitor.isServing);
  }
  return seen;
}

it('a node counts as serving from its first successful read on, even while reads are slow', () => {
  expect(monitor.isServing).toBe(false);
  clock.runDeferred();
  expect(servingWith(4, 60)).toEqual(new Set([true]));
});

it('a node does not count as serving while reads take longer than clients wait', () => {
  clock.runDeferred();
  servingWith(Infinity, 6);
  expect(servingWith(8, 64)).toEqual(new Set([false]));
  expect(servingWith(1, 3)).toEqual(new Set([true]));
});

it('a node does not count as serving while reads are refused', () => {
  clock.runDeferred();
  node.error = notLeader('n2');
  expect([...servingWith(1, 6)]).toEqual([true, false]);
  node.error = null;
  node.emit({ type: 'role', role: 'follower', term: term(2), leader: nodeId('n3') });
  clock.runDeferred();
  expect(monitor.isServing).toBe(true);
});

it.each([1, 2, 3])(
  'a node still counts as serving for five seconds after reads stall (stall after %i s)',
  (seconds) => {
    clock.runDeferred();
    servingWith(1, seconds);
    expect(servingWith(Infinity, 5)).toEqual(new Set([true]));
    expect(servingWith(Infinity, 1)).toEqual(new Set([false]));
  },
);
