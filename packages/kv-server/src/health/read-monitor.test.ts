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

/** Whether the node serves after each of `seconds`, if it answers reads every `period` seconds. */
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

it('serves from the first read on, and while reads are merely slow', () => {
  expect(monitor.isServing).toBe(false);
  clock.runDeferred();
  expect(servingWith(4, 60)).toEqual(new Set([true]));
});

it('does not serve while reads take longer than clients wait, even at the moment that one succeeds', () => {
  clock.runDeferred();
  servingWith(Infinity, 6);
  expect(servingWith(8, 64)).toEqual(new Set([false]));
  expect(servingWith(1, 3)).toEqual(new Set([true]));
});

it('does not serve while reads are refused, and serves as soon as a leader answers', () => {
  clock.runDeferred();
  node.error = notLeader('n2');
  expect([...servingWith(1, 6)]).toEqual([true, false]);
  node.error = null;
  node.emit({ type: 'role', role: 'follower', term: term(2), leader: nodeId('n3') });
  clock.runDeferred();
  expect(monitor.isServing).toBe(true);
});

it.each([1, 2, 3])('serves through a pause of reads below five seconds that begins after %i s', (seconds) => {
  clock.runDeferred();
  servingWith(1, seconds);
  expect(servingWith(Infinity, 5)).toEqual(new Set([true]));
  expect(servingWith(Infinity, 1)).toEqual(new Set([false]));
});
