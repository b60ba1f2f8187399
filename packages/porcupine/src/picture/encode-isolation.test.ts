import { expect, it } from 'vitest';
import { encodeIsolationPicture } from './encode-isolation.ts';
import { renderIsolationPicture } from './render.ts';
import { checked, filler, ring } from './transactions.test.support.ts';

it('the isolation picture includes all transactions of a short history, and the cycle of its anomaly', () => {
  const { operations, transactions, times, annotations } = encodeIsolationPicture(...checked(ring(2)));
  expect(operations).toMatchObject({ id: [0, 1], return: [2, 3], process: [0, 1] });
  expect(operations.texts[0]).toBe('T0: read k0 → [];\nappend k1 + 1');
  expect(transactions).toMatchObject({ forbidden: 1, examples: [{ type: 'G2-item', name: 'write skew' }] });
  expect([times, annotations]).toEqual([null, []]);
});

it('the isolation picture shortens a long history to its two ends and the transactions around anomalies', () => {
  const events = [...filler(11_000, 'before'), ...ring(2), ...filler(11_000, 'after')];
  const { operations, annotations } = encodeIsolationPicture(...checked(events));
  expect(operations.count).toBeLessThanOrEqual(20_000);
  expect(operations.id).toEqual(expect.arrayContaining([0, 21_000, 22_000, 22_001, 23_000, 44_002]));
  const left = annotations.map(({ label }) => Number(label.replace(/\D/g, '')));
  expect(left).toHaveLength(2);
  expect(left[0]! + left[1]! + operations.count).toBe(22_002);
});

it('the isolation picture shows transactions whose process is missing or has a non-numeric name', () => {
  const bare = { type: 'ok', value: [['r', 'x', []]] };
  const without = encodeIsolationPicture(...checked([bare, bare]));
  expect(without.operations).toMatchObject({ call: [0, 1], return: [0.5, 1.5], process: [0, 0] });
  expect(without.transactions?.processes).toEqual([null]);
  const named = encodeIsolationPicture(...checked(['b', 10, 2].map((process) => ({ ...bare, process }))));
  expect(named.transactions?.processes).toEqual(['2', '10', 'b']);
  expect(named.operations.process).toEqual([2, 1, 0]);
});

it('the isolation picture includes its sentences as plain text for browsers without scripts', () => {
  const [history, result] = checked(ring(2, (i) => `</script><b>${i}`));
  const html = renderIsolationPicture(history, result, { title: '<b>' });
  expect(html).not.toContain('<b>');
  expect(/<noscript>.*<\/noscript>/s.exec(html)?.[0].match(/<p>/g)).toHaveLength(4);
});
