import { describe, expect, it } from 'vitest';

import { ChaosError } from '../../../errors.ts';
import { useVirtualTime } from '../../../util/virtual-time/use-virtual-time.test.support.ts';
import type { Client, Connection } from '../../clients/connection.ts';
import { isOfKeys } from '../../history/event.ts';
import { parseHistory } from '../../history/reader.ts';
import { defineWorkload, type Workload } from '../../workloads/workload.ts';
import { judge, runWorkload } from './run-workload.test.support.ts';

useVirtualTime();

const OWN: Workload = { name: 'own', generator: { f: 'write' }, checker: () => [] };
const ok: Connection['invoke'] = () => ({ type: 'ok' });
const OK: Client = () => ({ invoke: ok });
const ALONE = { concurrency: 1 };

const failure = (code: string, message: RegExp): object => ({
  code,
  message: expect.stringMatching(message) as string,
});

function refuse(): never {
  throw new Error('refused');
}

describe('the connections of a client', () => {
  it('go from process i to node i mod n, and are all closed', async () => {
    const open = new Set<string>();
    const client: Client = ({ id }, { process }) => {
      open.add(`${process}`);
      return { invoke: () => ({ type: 'ok', value: id }), close: () => open.delete(`${process}`) };
    };
    const { events, runner } = await runWorkload(OWN, client, 20);
    for (const { process, node, value } of events.filter(({ type }) => type === 'ok'))
      expect([node, value]).toEqual([`n${(process % 3) + 1}`, node]);
    expect(open.size).toBe(0);
    expect(runner.isLimitedByGenerator).toBe(true);
  });

  it('are replaced after an exception or a timeout', async () => {
    const invokes = [refuse, () => new Promise<never>(() => undefined), refuse, undefined, ok];
    const client: Client = () => ({ invoke: invokes.shift() ?? refuse() });
    const generator = ['write', 'write', 'peek', 'write', 'write', 'write'].map((f) => ({ f }));
    const workload = { ...OWN, generator, reads: ['peek'] };
    const { events } = await runWorkload(workload, client, 6, { ...ALONE, operationTimeoutMs: 1 });
    const outcomes = events.map(({ type }) => type).filter((type) => type !== 'invoke');
    expect(outcomes).toEqual(['info', 'info', 'fail', 'fail', 'ok', 'ok']);
  });

  it('try other nodes for set-up, initial and final operations', async () => {
    const calls: string[] = [];
    const client: Client = ({ id }) => {
      const onPrimary = (name: string) => (id === 'n2' ? calls.push(name) : refuse());
      return {
        setup: () => onPrimary('setup'),
        invoke: ({ f }) => ({ type: 'ok', value: onPrimary(f) }),
        teardown: () => onPrimary('teardown'),
      };
    };
    const workload = { ...OWN, initial: { f: 'init' }, final: { f: 'read' } };
    expect(await runWorkload(workload, client, 1, ALONE)).toMatchObject({ unread: 0 });
    expect(calls).toEqual(['setup', 'init', 'read', 'teardown']);
  });

  it.each<[Client, object]>([
    [refuse, failure('environment_failed', /could not connect .*refused/)],
    [() => ({ invoke: ok, setup: refuse }), failure('environment_failed', /setup\(\) failed .*refused/)],
    [() => ({}) as never, failure('bad_client', /the method invoke/)],
    [() => ({ invoke: () => 'ok' as never }), failure('bad_client', /result of write: expected an object/)],
    [
      () => ({ invoke: () => Promise.reject(new ChaosError('bad_client', 'garbage')) }),
      failure('bad_client', /garbage/),
    ],
  ])('end the run with a typed error if the client is faulty: %#', async (client, error) => {
    await expect(runWorkload(OWN, client, 5, { readyTimeoutMs: 0 })).rejects.toMatchObject(error);
  });
});

describe('a custom workload', () => {
  it('may use any function and any JSON value, and its history can be read again', async () => {
    const generator = [
      { f: 'txn', value: [['r', 1, null]] },
      { f: 'lock', key: 'l' },
      { f: 'cas', value: { a: true } },
    ];
    const client: Client = () => ({
      invoke: () => ({ type: 'ok', value: new Set([1n, Buffer.from('b')]) as never }),
    });
    const { events } = await runWorkload({ ...OWN, generator }, client, 3, ALONE);
    expect(events[1]).toMatchObject({ f: 'txn', key: '', value: [1, 'b'] });
    expect(events.some(isOfKeys)).toBe(false);
    expect(parseHistory(events.map((event) => JSON.stringify(event)).join('\n'))).toEqual(events);
  });

  it.each<[Partial<Workload>, RegExp]>([
    [{ generator: refuse }, /generator of own failed: refused/],
    [{ generator: () => undefined as never }, /or null, found undefined/],
    [{ generator: () => ({ f: 'pay', amount: 3 }) }, /move the field amount of pay into its value/],
    [{ final: refuse }, /refused/],
  ])('ends the run with bad_test if its generator fails: %#', async (change, message) => {
    await expect(runWorkload({ ...OWN, ...change }, OK, 3)).rejects.toMatchObject(
      failure('bad_test', message),
    );
  });

  it('is judged by its checker functions only if its final reads were made', async () => {
    const workload = defineWorkload({
      name: 'own',
      generator: ({ unique }) => ({ f: 'add', key: 'k', value: unique() }),
      final: ({ keys }) => keys.map((key) => ({ f: 'read', key })),
      checker: [
        () => [],
        (operations) =>
          operations.map((one) => ({ sentence: `${one.f} ${one.key} ${one.final}`, operations: [one] })),
      ],
    });
    const { events } = await runWorkload(workload, () => ({ invoke: () => ({ type: 'ok', value: 1 }) }), 1);
    const violations = [
      { sentence: 'add k false', operations: [0] },
      { sentence: 'read k true', operations: [2] },
    ];
    expect(await judge(workload, events)).toMatchObject([
      { verdict: 'valid' },
      { verdict: 'invalid', violations },
    ]);
    expect(await judge(workload, events.slice(0, -1))).toMatchObject([
      { verdict: 'unknown' },
      { verdict: 'unknown' },
    ]);
  });

  it.each([
    refuse,
    () => undefined,
    () => true,
    () => [3],
    () => ({ verdict: 'valid', violations: ['lost'] }),
  ])('gets no verdict from a checker that throws or returns nonsense: %#', async (checker) => {
    await expect(judge({ ...OWN, checker: checker as never }, [])).rejects.toMatchObject(
      failure('bad_test', /checker/),
    );
  });

  it('is refused with a line for each mistake', () => {
    expect(() => defineWorkload({ name: 'a b', generator: 3, checkers: [] } as never)).toThrow(
      /workload\.name: .*\nworkload\.generator: .*\nworkload\.checker: .*\n.*checkers/,
    );
  });
});
