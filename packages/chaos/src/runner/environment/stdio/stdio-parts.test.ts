import { appendFileSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { SeededRandom } from '@seaworthy/core/internal';
import { describe, expect, it, onTestFinished, vi } from 'vitest';

import type { Body } from '../message-relay.ts';
import { DelayQueue } from './delay-queue.ts';
import { parseExact, stringifyExact } from './exact-json.ts';
import { MessageLinks } from './message-links.ts';
import { NodeLog } from './node-log.ts';
import { Services } from './services.ts';

function service(name: string, seed = 1): (request: Body, sender?: string) => Body {
  const services = new Services(new SeededRandom(seed));
  return (request, sender = 'n0') =>
    parseExact(services.answer(name, sender, { key: 'k', msg_id: 7, ...request })) as Body;
}

const times = <Result>(count: number, act: (at: number) => Result): Result[] =>
  Array.from({ length: count }, (_, at) => act(at));

it('parseExact and stringifyExact keep 64-bit integers exact, and leave strings and fractions unchanged', () => {
  const text =
    '{"a":[-9223372036854775807,18446744073709551615],"b":"\\" 9223372036854775807","c":0.12345678901234568}';
  expect(stringifyExact(parseExact(text))).toBe(text);
});

describe('the services', () => {
  it("compare keys and values by structure, and refuse requests with Maelstrom's error codes", () => {
    const ask = service('lin-kv');
    expect(ask({ type: 'cas', from: 1, to: 2 })).toMatchObject({ code: 20, in_reply_to: 7 });
    expect(ask({ type: 'cas', to: { a: 1, b: 2n ** 63n }, create_if_not_exists: true })['type']).toBe(
      'cas_ok',
    );
    expect(ask({ type: 'cas', from: { b: 2n ** 63n + 1n, a: 1 }, to: 3 })['code']).toBe(22);
    expect(ask({ type: 'cas', from: { b: 2n ** 63n, a: 1 }, to: 3 })['type']).toBe('cas_ok');
    ask({ type: 'write', key: 1, value: null });
    expect([1, '1'].map((key) => ask({ type: 'read', key })['type'])).toEqual(['read_ok', 'error']);
  });

  it('allow stale reads from seq-kv, but keep them sequentially consistent', () => {
    const firsts = times(30, (seed) => {
      const ask = service('seq-kv', seed);
      times(100, (value) => ask({ type: 'write', value }));
      const seen = times(40, () => Number(ask({ type: 'read' }, 'n1')['value']));
      expect(seen).toEqual(seen.toSorted((a, b) => a - b));
      expect(seen.at(-1)).toBe(99);
      ask({ type: 'write', key: 'other', value: 1 }, 'n2');
      expect(ask({ type: 'read' }, 'n2')['value']).toBe(99);
      return seen[0] ?? 0;
    });
    expect(Math.min(...firsts)).toBeGreaterThanOrEqual(68);
    expect(Math.min(...firsts)).toBeLessThan(80);
  });

  it('let a writer of lww-kv miss its own write at first', () => {
    const ask = service('lww-kv');
    const reads = times(20, (key) => {
      ask({ type: 'write', key, value: 1 });
      return times(60, () => ask({ type: 'read', key })['type']);
    });
    expect(new Set(reads.map((types) => types[0])).size).toBe(2);
    expect(new Set(reads.map((types) => types.at(-1)))).toEqual(new Set(['read_ok']));
  });
});

describe('the links', () => {
  const link = { from: 'n0', to: 'n1' };

  it.each(['constant', 'uniform', 'exponential'] as const)(
    'draw %s latencies with the given mean',
    (distribution) => {
      const links = new MessageLinks({ meanMs: 100, distribution }, new SeededRandom(1));
      const delays = times(10_000, () => links.drawDelays(link, 1)).flat();
      expect(delays.reduce((a, b) => a + b) / delays.length).toBeCloseTo(100, -1);
      expect(Math.max(...delays) > 200).toBe(distribution === 'exponential');
    },
  );

  it('lose, duplicate and cut messages only on the links that a fault names', async () => {
    const links = new MessageLinks({ meanMs: 0, distribution: 'constant' }, new SeededRandom(1));
    await links.shape('f1', [link], { duplication: 1, delayMs: 30 });
    expect([link, { from: 'n1', to: 'n0' }].map((one) => links.drawDelays(one, 1))).toEqual([[0, 30], [0]]);
    await links.shape('f1', [link], { loss: 1 });
    expect(links.drawDelays(link, 1)).toEqual([]);
    await links.cut([link]);
    expect([links.pass('n0', 'n1', 5), links.pass('n1', 'n0', 5)]).toEqual([false, true]);
  });
});

it('DelayQueue releases items when they are due, including an item that is added during a release', () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const [start, released] = [performance.now(), [] as string[]];
  const queue: DelayQueue<string> = new DelayQueue((item) => {
    released.push(`${item} ${performance.now() - start}`);
    if (item === 'b') queue.add('d', 5);
  });
  for (const [item, delayMs] of Object.entries({ a: 100, b: 10, c: 100 })) queue.add(item, delayMs);
  vi.runAllTimers();
  expect(released).toEqual(['b 10', 'd 15', 'a 100', 'c 100']);
});

it('NodeLog keeps the beginning and the end of a long log', () => {
  const folder = mkdtempSync(join(tmpdir(), 'seaworthy-log-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const log = new NodeLog(join(folder, 'n0.log'));
  appendFileSync(log.path, 'first\nsec');
  expect(log.newLines()).toEqual(['first']);
  appendFileSync(log.path, `${'x'.repeat(9_000_000)}\nlast\n`);
  log.trim();
  const lines = readFileSync(log.path, 'utf8').split('\n');
  expect(lines.join().length).toBeLessThan(3_000_000);
  expect([lines[0], lines.at(-2)]).toEqual(['first', 'last']);
});
