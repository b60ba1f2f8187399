import { expect, it } from 'vitest';

import { sequential } from '../history.test.support.ts';
import { Base, Order } from '../levels.ts';
import type { Transaction, TransactionModel } from '../transaction.ts';
import type { Because, Evidence } from './evidence.ts';
import { isEdge } from './verify.ts';

const STRICT = { base: Base.serializable, order: Order.realtime };

function three(model: TransactionModel, ...texts: string[]): [Transaction, Transaction, Transaction] {
  const { table } = sequential(model, ...texts);
  return [table.at(0), table.at(1), table.at(2)];
}

const [a, b, reader] = three('list-append', 'p1 x+1', 'p1 x+2', 'x:1,2');
const listed = { key: 'x', earlier: 1, later: 2, because: { kind: 'listed', reader } } as const;
const [first, second, stale] = three('rw-register', 'x=1', 'x=2', 'x:1');
const inTime = (from: Transaction, to: Transaction): Because => ({
  kind: 'path',
  first: from,
  path: [{ type: 'realtime', from, to }],
  second: to,
});
const overwritten = { key: 'x', earlier: 1, later: 2, because: inTime(first, second) };

it.each<[string, Evidence, Partial<Evidence>]>([
  ['process', { type: 'process', from: a, to: b }, { to: reader }],
  ['process', { type: 'process', from: a, to: b }, { from: { ...a, outcome: 'info' } }],
  ['realtime', { type: 'realtime', from: a, to: b }, { from: reader }],
  ['wr', { type: 'wr', from: a, to: reader, key: 'x', value: 1 }, { from: b }],
  ['wr', { type: 'wr', from: a, to: reader, key: 'x', value: 1 }, { to: { ...reader, outcome: 'info' } }],
  ['ww', { type: 'ww', from: a, to: b, ...listed }, { from: b, to: a, earlier: 2, later: 1 }],
  ['ww', { type: 'ww', from: a, to: b, ...listed }, { because: { kind: 'unread', reader } }],
  ['rw', { type: 'rw', from: stale, to: second, ...overwritten }, { because: inTime(second, first) }],
  ['rw', { type: 'rw', from: stale, to: second, ...overwritten }, { type: 'conflict' }],
])('isEdge accepts a true %s edge, and refuses a false one (%#)', (_, edge, change) => {
  expect(isEdge(edge, STRICT)).toBe(true);
  expect(isEdge({ ...edge, ...change } as Evidence, STRICT)).toBe(false);
});

it('isEdge refuses an edge if the reason for the edge does not hold at the given level', () => {
  const edge = { type: 'ww', from: second, to: first, key: 'x', earlier: 2, later: 1 } as const;
  const evidence = { ...edge, because: inTime(second, stale) };
  expect(isEdge(evidence, STRICT)).toBe(true);
  expect(isEdge(evidence, { ...STRICT, base: Base.causal })).toBe(false);
  expect(isEdge(evidence, { ...STRICT, order: Order.session })).toBe(false);
});
