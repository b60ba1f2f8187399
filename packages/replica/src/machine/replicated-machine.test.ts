import { logIndex, systemClock, term, type Entry } from '@seaworthy/core';
import { describe, expect, it } from 'vitest';

import { resultOf, type Answer } from './answer.ts';
import { encodeEntry, type CommandEntry, type ReplicaEntry } from './entries.ts';
import { SESSION_WINDOW } from './limits.ts';
import { ReplicatedMachine, type Outcome } from './replicated-machine.ts';
import { StateHold } from './state-hold.ts';
import type { AnyStateMachine } from './types.ts';

const json = { apply: (): unknown => 1, snapshot: (): unknown => ({}), restore: (): unknown => undefined };
const binary = { ...json, apply: (): unknown => [1], snapshot: (): unknown => Uint8Array.of(7, 8) };
const asynchronous = async (): Promise<number> => 1;

/** A machine in which session 1 is open. */
class Driver {
  readonly machine: ReplicatedMachine;
  #index = 0;
  #sequence = 0;

  constructor(user: unknown, hold: StateHold | null = null) {
    this.machine = new ReplicatedMachine(user as AnyStateMachine, hold);
    this.apply({ type: 'open-session', isInternal: false });
  }

  apply(entry: ReplicaEntry | Uint8Array): Outcome {
    const data = entry instanceof Uint8Array ? entry : encodeEntry(this.machine.kind, entry);
    const index = logIndex(++this.#index);
    return this.machine.apply([{ index, term: term(1), kind: 'command', data }])[0] as Outcome;
  }

  send(command: unknown, fields: Partial<CommandEntry> = {}): Outcome {
    const key = { session: 1, sequence: ++this.#sequence, floor: 0, after: 0 };
    const stamp = { time: 5, member: 1, isAlone: true };
    return this.apply({
      type: 'command',
      stamp,
      payload: this.machine.encodeCommand(command),
      ...key,
      ...fields,
    });
  }

  result(command: unknown, fields: Partial<CommandEntry> = {}): unknown {
    return resultOf(this.send(command, fields) as Answer);
  }

  /** Restores a machine from another machine's snapshot, one byte at a time. */
  async copy({ machine }: Driver): Promise<void> {
    const snapshot = machine.snapshot();
    async function* bytes(): AsyncGenerator<Uint8Array> {
      for await (const part of snapshot instanceof Uint8Array ? [snapshot] : snapshot)
        for (const byte of part) yield Uint8Array.of(byte);
    }
    await this.machine.restore(bytes());
  }
}

describe('a replicated machine', () => {
  it("gives a binary state machine copies of the data outside Node's buffer pool", () => {
    const kept: Uint8Array[] = [];
    const apply = (entries: readonly Entry[]): number[] => entries.map(({ data }) => kept.push(data));
    new Driver({ ...binary, apply }).send(new Uint8Array(100).fill(7));
    expect(kept).toEqual([Buffer.alloc(100, 7)]);
    expect(kept[0]?.buffer.byteLength).toBe(100);
  });

  it.each<[string, unknown]>([
    ['must be an object', undefined],
    ['pass new Driver(), not the class', Driver],
    ['has no restore()', { ...json, restore: undefined }],
    ['apply() of the state machine returns a promise', { ...json, apply: asynchronous }],
    ['snapshot() of the state machine returns a promise', { ...json, snapshot: () => Promise.resolve(1) }],
    ['restore() is async', { ...json, restore: asynchronous }],
    ['return bytes: Buffer.from(text)', { ...binary, snapshot: () => '4' }],
    ['snapshot().jobs is an instance of Map', { ...json, snapshot: () => ({ jobs: new Map() }) }],
    ['return a Uint8Array', { ...binary, snapshot: () => new ArrayBuffer(1) }],
    [
      'make it `async *snapshot()`',
      {
        ...binary,
        *snapshot(): Generator<Uint8Array> {
          yield Uint8Array.of(1);
        },
      },
    ],
    ['part of the state, rename it', { ...json, level: 0 }],
    ['level of the state machine must be', { ...json, level: 1.5 }],
  ])('refuses an invalid state machine at the start, with the message: %s', (words, user) => {
    expect(() => new Driver(user)).toThrow(words);
  });

  it('keeps malformed and oversized commands out of the log', () => {
    const { machine } = new Driver({ ...json, validate: (text: string): unknown => JSON.parse(text) });
    expect(() => machine.encodeCommand('{')).toThrow('validate() refused the command');
    expect(() => machine.encodeCommand('1'.repeat(4_200_000))).toThrow('the limit is 4194304');
    expect(() => new Driver(binary).send({})).toThrow('must be a Uint8Array');
  });

  it('explains the error if apply throws or returns an invalid result', () => {
    const throwing = new Driver({ ...json, apply: (): unknown => JSON.parse('{') });
    expect(() => throwing.send({ add: 1 })).toThrow(/index 2, on the command \{"add":1\}.*return a refusal/);
    expect(() => new Driver({ ...json, apply: () => asynchronous() }).send(1)).toThrow('must be synchronous');
    expect(() => new Driver({ ...binary, apply: () => 4 }).send(Uint8Array.of(1))).toThrow(
      'a result for each',
    );
  });

  it('returns copies of results, and continues after a result that cannot be stored', () => {
    const state: unknown[] = [];
    const driver = new Driver({ ...json, apply: (item: number) => (state.push(item || new Set()), state) });
    const first = driver.send(1) as Answer;
    expect(driver.result(2)).toEqual([1, 2]);
    expect(resultOf(first)).toEqual([1]);
    expect(() => driver.result(0)).toThrow('result[2] is an instance of Set');
    expect(() => driver.result(0, { sequence: 3 })).toThrow('result[2] is an instance of Set');
    expect(state).toHaveLength(3);
  });

  it('refuses to take a snapshot once the state contains a value that JSON would change', () => {
    const state = { mean: 0 };
    const driver = new Driver({ ...json, apply: () => void (state.mean /= 0), snapshot: () => state });
    expect(driver.result(1)).toBeUndefined();
    expect(() => driver.machine.snapshot()).toThrow('snapshot().mean is NaN');
  });

  it('keeps a window of recent answers, and runs no command before its predecessor', () => {
    let runs = 0;
    const driver = new Driver({ ...json, apply: () => ++runs });
    expect(driver.send('b', { sequence: 2, after: 1 })).toBe('out-of-order');
    expect(driver.result('a', { sequence: 1 })).toBe(1);
    expect(driver.result('z', { sequence: SESSION_WINDOW })).toBe(2);
    expect(driver.result('a', { sequence: 1 })).toBe(1);
    driver.send('z', { sequence: SESSION_WINDOW + 1 });
    expect(driver.send('a', { sequence: 1 })).toBe('expired');
    expect(runs).toBe(3);
  });

  it("restores the user's bytes, the answers, the level and the checksum from a snapshot", async () => {
    const restored: number[] = [];
    const user = {
      level: 2,
      apply: (entries: Entry[]) => entries.map(({ data }) => data),
      async *snapshot(): AsyncGenerator<Uint8Array> {
        yield await Promise.resolve(Uint8Array.of(7, 8));
      },
      async restore(chunks: AsyncIterable<Uint8Array>): Promise<void> {
        for await (const chunk of chunks) restored.push(...chunk);
      },
    };
    const [from, to] = [new Driver(user), new Driver({ ...user, apply: () => ['again'] })];
    from.apply({ type: 'level', level: 2 });
    from.send(Uint8Array.of(3));
    await to.copy(from);
    expect(restored).toEqual([7, 8]);
    expect(to.result(Uint8Array.of(3))).toEqual(Buffer.of(3));
    expect(to.machine.level).toBe(2);
    expect(to.machine.resultsChecksum?.stored).toEqual(from.machine.resultsChecksum?.stored);
    await expect(new Driver({ ...binary, level: 2 }).copy(from)).rejects.toThrow('did not read the snapshot');
    await expect(new Driver(json).copy(from)).rejects.toThrow('cannot switch between JSON and bytes');
  });

  it('lets an async generator snapshot() copy the state before later commands are applied', async () => {
    let total = 0;
    const user = {
      apply: () => [++total],
      async *snapshot(): AsyncGenerator<Uint8Array> {
        const copy = total;
        yield await Promise.resolve(Uint8Array.of(copy));
        yield Uint8Array.of(9);
      },
    };
    const driver = new Driver({ ...binary, ...user });
    driver.send(Uint8Array.of(0));
    const snapshot = driver.machine.snapshot() as AsyncIterable<Uint8Array>;
    driver.send(Uint8Array.of(0));
    const bytes: number[] = [];
    for await (const chunk of snapshot) bytes.push(...chunk);
    expect(bytes.slice(-2)).toEqual([1, 9]);
  });

  it('has a different checksum for different results, except during an upgrade', () => {
    const sums = (level: number): unknown[] =>
      [4, 4, 8].map((result) => {
        const driver = new Driver({ ...json, level, apply: () => result });
        let seen: unknown;
        driver.machine.onDigest = () => (seen = driver.machine.resultsChecksum?.value);
        driver.send(1);
        driver.apply({ type: 'level', level });
        driver.apply(driver.machine.digestEntry());
        return seen;
      });
    const [a, b, c] = sums(1);
    expect([a === b, b === c]).toEqual([true, false]);
    expect(new Set(sums(2)).size).toBe(1);
    expect(new Driver({ ...json, level: 2 }).machine.resultsChecksum).toBeNull();
  });

  it('ignores the order of keys in its checksum of results', () => {
    const [one, other] = [
      { a: 1, b: 2, c: undefined },
      { b: 2, a: 1 },
    ].map((result) => {
      const driver = new Driver({ ...json, apply: () => result });
      driver.send(1);
      return driver.machine.resultsChecksum?.stored;
    });
    expect(one?.results).toEqual(other?.results);
  });

  it('restarts the checksum of results at a digest entry that asks for a restart', () => {
    const driver = new Driver(json);
    const sinces = [false, false, true].map((restarts) => {
      driver.apply(driver.machine.digestEntry(restarts));
      driver.send(1);
      return driver.machine.resultsChecksum?.since;
    });
    expect(sinces).toEqual([3, 3, 7]);
  });

  it('holds back commands while a large snapshot is encoded, but not while it is stored', async () => {
    let now = 0;
    const hold = new StateHold({ ...systemClock, monotonicNow: () => now++ });
    const items = Array.from({ length: 100_000 }, (_, at) => at);
    const restore = (): void => void items.fill(0);
    const driver = new Driver({ ...json, snapshot: () => items, restore }, hold);
    const expected = JSON.stringify(items);
    const snapshot = driver.machine.snapshot() as AsyncIterable<Uint8Array>;
    const closed = driver.machine.gate([]);
    expect(closed).toBeInstanceOf(Promise);
    await driver.copy(new Driver(json));
    await closed;
    const parts: Uint8Array[] = [];
    for await (const part of snapshot) parts.push(part);
    expect(Buffer.concat(parts).toString().endsWith(expected)).toBe(true);
  });

  it('keeps applying commands after an invalid value makes a large snapshot fail', async () => {
    const items = [...Array.from({ length: 100_000 }, () => 0), 1];
    const hold = new StateHold(systemClock);
    const driver = new Driver({ ...json, apply: () => items.push(NaN), snapshot: () => items }, hold);
    driver.send(1);
    await expect(new Driver(json).copy(driver)).rejects.toThrow('snapshot()[100001] is NaN');
    expect(hold.released).toBeNull();
  });

  it('ends a batch at a digest entry', () => {
    const { machine } = new Driver(json);
    const level = encodeEntry('json', { type: 'level', level: 1 });
    const entries = [level, machine.digestEntry(), level].map((data) => ({ kind: 'command', data }) as Entry);
    expect([machine.gate(entries), machine.gate(entries.slice(2))]).toEqual([2, 1]);
  });

  it.each([
    ['not written by a replica', [1, 2, 3]],
    ['format 3 is unknown', [0xd3, 3, 1, 5]],
    ['format 3 is unknown', [0xd3, 1, 1, 6, 3]],
    ['type 9 with 4 bytes is unknown', [0xd3, 1, 1, 9]],
    ['cannot switch between JSON and bytes', [0xd3, 1, 2, 5]],
  ])('stops at an entry that it cannot read, with the message: %s', (words, bytes) => {
    expect(() => new Driver(json).apply(Uint8Array.from(bytes))).toThrow(words);
  });

  it('reads and writes format 1', () => {
    const driver = new Driver(json);
    const hex = 'd3010101 0000000000001440 01000000 01 000000000000f03f 01000000 00000000 00000000 37';
    driver.apply(Buffer.from(hex.replaceAll(' ', ''), 'hex'));
    expect(Buffer.from(driver.machine.snapshot() as Uint8Array).toString('latin1', 7)).toMatchInlineSnapshot(
      `"{"level":1,"results":[2,1448352424],"clock":{"time":5,"stamps":[[1,5]]},"sessions":[[1,null,1,[[1,3236306389,"json","1"]]]]}{}"`,
    );
  });
});
