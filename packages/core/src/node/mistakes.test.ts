import process from 'node:process';

import { afterEach, describe, expect, it, vi } from 'vitest';

import { nodeId } from '../raft/types.ts';
import { MemoryHub } from '../testing/memory-hub.ts';
import { MemoryLogStore } from '../testing/memory-log-store.ts';
import { MemorySnapshotStore } from '../testing/memory-snapshot-store.ts';
import { TextMachine } from '../testing/internal/running-cluster.ts';
import { SeededRandom } from '../system/seeded-random.ts';
import { VirtualClock } from '../testing/virtual-clock.ts';
import { capture } from './capture.ts';
import { startNode } from './start-node.ts';
import type { NodeEvent, ProposalOutcome } from './types.ts';

const bytes = (text: string): Uint8Array<ArrayBuffer> => new TextEncoder().encode(text);
const saying = (text: RegExp): string => expect.stringMatching(text) as string;
const ignore = (): void => undefined;

afterEach(() => vi.restoreAllMocks());

/** A cluster of one node. `methods` override the methods of its state machine. */
async function single(methods: object = {}, options: object = {}) {
  const clock = new VirtualClock();
  const id = nodeId('a');
  const events: NodeEvent[] = [];
  const stores = { logStore: new MemoryLogStore(), snapshotStore: new MemorySnapshotStore() };
  const machine = Object.assign(new TextMachine(2), methods);
  const transport = new MemoryHub(clock).transport(id);
  const onEvent = (event: NodeEvent): void => void events.push(event);
  const random = new SeededRandom(1);
  const node = await startNode({
    id,
    voters: [id],
    ...stores,
    transport,
    stateMachine: machine,
    clock,
    random,
    onEvent,
    ...options,
  });
  const until = (condition: () => boolean): Promise<void> => clock.advanceUntil(condition, 60_000, 20);
  await until(() => node.status().role === 'leader');
  const settled = async <Value>(promise: Promise<Value>): Promise<Value> => {
    let isSettled = false;
    void promise.catch(ignore).then(() => (isSettled = true));
    await until(() => isSettled);
    return await promise;
  };
  const write = (text: string) => settled(new Promise((resolve) => node.propose(bytes(text), resolve)));
  const restart = async (others: object = {}) => {
    await node.stop();
    const logStore = new MemoryLogStore(stores.logStore);
    return await single(others, { logStore, snapshotStore: new MemorySnapshotStore(stores.snapshotStore) });
  };
  return { node, machine, events, until, settled, write, restart };
}

describe('snapshot()', () => {
  it.each([
    ['string', () => 'abc'],
    ['object', () => ({ text: 'abc' })],
    ['undefined', ignore],
    ['Map', () => new Map()],
    ['a promise', () => Promise.resolve(bytes('abc'))],
    ['a chunk of type number', () => [1, 2]],
    [
      'a chunk of type string',
      () =>
        (async function* () {
          yield await Promise.resolve('abc');
        })(),
    ],
  ])('causes an error that names the wrong type if it returns a value of type %s', async (kind, snapshot) => {
    const { node, events, write, restart } = await single({ snapshot }, { keepEntries: 0 });
    await write('abc');
    expect(await node.takeSnapshot()).toBe(false);
    expect(events.at(-1)).toMatchObject({
      type: 'snapshot-postponed',
      error: { message: saying(RegExp(`returned ${kind};`)) },
    });
    const again = await restart();
    expect(await again.write('d')).toMatchObject({ result: 'abcd' });
  });

  const live = bytes('abc');
  it.each([
    ['an ArrayBuffer', () => bytes('abc').buffer],
    ['a DataView', () => new DataView(bytes('_abc').buffer, 1)],
    ['bytes that change afterwards', () => live],
    [
      'a generator that reuses its buffer',
      function* () {
        const one = new Uint8Array(1);
        for (const byte of live) yield one.fill(byte);
      },
    ],
  ])('may return %s', async (_, snapshot) => {
    const { node, write, restart } = await single({ snapshot }, { keepEntries: 0 });
    await write('abc');
    live.set(bytes('abc'));
    const taken = node.takeSnapshot();
    live.fill(0);
    expect(await taken).toBe(true);
    expect((await restart()).machine.text).toBe('abc');
  });

  it('captures the state at the time of the call, even if it is an async generator that is read later', async () => {
    const machine = new TextMachine();
    machine.snapshot = async function* () {
      yield await Promise.resolve(bytes(machine.text));
    };
    machine.text = 'then';
    const chunks = capture(machine, ignore);
    machine.text = 'later';
    await machine.restore(chunks);
    expect(machine.text).toBe('then');
  });

  it('is not called if restore() is missing', async () => {
    const { node, events, write } = await single({ restore: undefined });
    await write('abc');
    expect(await node.takeSnapshot()).toBe(false);
    expect(events[1]).toMatchObject({ code: 'suspicious_option', message: saying(/no restore\(\)/) });
  });
});

describe('a stored snapshot of 0 bytes', () => {
  async function stored(keepEntries: number) {
    const first = await single({ snapshot: () => new Uint8Array(0) }, { keepEntries });
    await first.write('abc');
    await first.node.takeSnapshot();
    return first;
  }

  it('is ignored if the state can be rebuilt from the log', async () => {
    const { machine, events } = await (await stored(1_000)).restart();
    expect(machine.text).toBe('abc');
    expect(events[1]).toMatchObject({ code: 'empty_snapshot', message: saying(/rebuilt from the log/) });
  });

  it('is reported if the log is no longer complete', async () => {
    const first = await stored(0);
    expect((await first.restart()).events[1]).toMatchObject({ code: 'empty_snapshot' });
    const restore = async (chunks: AsyncIterable<Uint8Array>): Promise<void> => {
      await new TextMachine().restore(chunks);
      JSON.parse('');
    };
    await expect(first.restart({ restore })).rejects.toMatchObject({
      code: 'corrupt_state',
      message: saying(/0 bytes/),
    });
  });
});

it.each([
  ['is missing', undefined],
  ['reads nothing', () => Promise.resolve()],
  [
    'reads one chunk',
    async (chunks: AsyncIterable<Uint8Array>) => void (await chunks[Symbol.asyncIterator]().next()),
  ],
  ['does not wait', (chunks: AsyncIterable<Uint8Array>) => void new TextMachine().restore(chunks)],
])('a node does not start with a restore() that %s', async (_, restore) => {
  const { node, write, restart } = await single();
  await write('abcdefghi');
  await node.takeSnapshot();
  await expect(restart({ restore })).rejects.toMatchObject({
    code: 'invalid_argument',
    message: saying(/restore\(\)/),
  });
});

it.each([ignore, () => 1, () => 'x', () => [1, 2]])(
  'a node fails with a clear error if apply() does not return one result for each command: case %#',
  async (apply) => {
    const { events, write } = await single({ apply });
    expect(await write('a')).toMatchObject({ ok: false });
    expect(events.at(-1)).toMatchObject({
      type: 'failed',
      error: { code: 'invalid_argument', message: saying(/one result for each/) },
    });
  },
);

describe('a caller', () => {
  it('gets a promise if it passes no callback', async () => {
    const { node, settled } = await single();
    expect(await settled(node.propose(bytes('a')))).toEqual({ ok: true, index: 2, result: 'a' });
    expect(await settled(node.read())).toEqual({ ok: true, applied: 2 });
    await expect(settled(node.propose('a' as never))).rejects.toMatchObject({
      message: saying(/got string.*TextEncoder/),
    });
    await node.stop();
    await expect(settled(node.read())).rejects.toMatchObject({ code: 'stopped' });
  });

  it('may reuse the bytes of a command', async () => {
    const { node, write } = await single();
    const command = Buffer.from('a');
    node.propose(command, ignore);
    node.propose(command.fill('b'), ignore, null as never);
    command.fill('x');
    expect(await write('c')).toMatchObject({ result: 'abc' });
  });

  it('cannot stop the node by passing invalid arguments or by throwing', async () => {
    const warned = vi.spyOn(process, 'emitWarning').mockImplementation(ignore);
    const { node, events, write } = await single();
    const fail = (): never => {
      throw new Error('mine');
    };
    const outcomes: ProposalOutcome<string>[] = [];
    expect(() => node.propose(bytes('x'), {} as never)).toThrow(/expected a function/);
    expect(() => node.read(1 as never)).toThrow(/expected a function/);
    expect(() => node.subscribe('role' as never)).toThrow(/expected a function/);
    await expect(node.changeMembership({ type: 'remove' } as never)).rejects.toMatchObject({
      code: 'invalid_argument',
    });
    node.subscribe(fail);
    node.propose(bytes('x'), (outcome) => outcomes.push(outcome), fail);
    node.propose(bytes('a'), fail);
    node.propose(bytes('y'), (outcome) => outcomes.push(outcome), {} as never);
    node.read(fail);
    expect(await write('b')).toMatchObject({ result: 'ab' });
    expect(outcomes).toMatchObject([
      { error: { code: 'invalid_argument' } },
      { error: { code: 'invalid_argument' } },
    ]);
    expect(events.filter(({ type }) => type === 'warning')).toMatchObject([
      { code: 'callback_threw' },
      { code: 'callback_threw' },
    ]);
    expect(warned).toHaveBeenCalledOnce();
  });

  it('can choose to make a throwing callback fail the node, which emits a process warning if there is no listener', async () => {
    const warned = vi.spyOn(process, 'emitWarning').mockImplementation(ignore);
    const { node, until } = await single({}, { onEvent: undefined, callbackErrors: 'fail' });
    node.read(() => void JSON.parse(''));
    await until(() => node.status().role !== 'leader');
    expect(warned).toHaveBeenCalledWith(saying(/failed and has stopped/), 'SeaworthyWarning');
  });
});

describe('an option', () => {
  it.each(
    Object.entries({
      voters: 'a',
      clock: undefined,
      logStore: Promise.resolve(),
      stateMachine: TextMachine,
      keepEntries: -1,
      maxCommandBytes: '8MiB',
      snapshotBytesPerSecond: 0,
      onEvent: {},
    }),
  )('with an invalid value is refused with an error that names it: %s', async (name, value) => {
    await expect(single({}, { [name]: value })).rejects.toMatchObject({
      code: 'invalid_argument',
      message: saying(RegExp(name)),
    });
  });

  it.each([{ electionTimeout: 1 }, { leases: { drift: 1 } }])(
    'that is unknown is refused: %j',
    async (options) => {
      await expect(single({}, options)).rejects.toMatchObject({
        code: 'invalid_argument',
        message: saying(/has no option "(electionTimeout|drift)"/),
      });
    },
  );
});
