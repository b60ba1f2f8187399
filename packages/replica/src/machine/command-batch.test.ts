import { logIndex, term, type Entry } from '@seaworthy/core';
import { SeededRandom } from '@seaworthy/core/testing';
import { describe, expect, it } from 'vitest';

import { encodeEntry, type ReplicaEntry } from './entries.ts';
import { ReplicatedMachine, type Outcome } from './replicated-machine.ts';
import type { ApplyContext } from './types.ts';

/**
 * Answers each command with padding, whose size in kilobytes is given by the command's first byte. It then overwrites
 * that byte.
 */
class Padder {
  readonly takesBatches = true;
  readonly batches: ApplyContext[][] = [];
  count = 0;

  apply(entries: readonly (Entry & ApplyContext)[]): string[] {
    this.batches.push(entries.map(({ index, time, level }) => ({ index, time, level })));
    return entries.map(({ data }) => {
      const result = String(++this.count).padEnd((data[0] as number) * 1_000);
      data[0] = 0;
      return result;
    });
  }

  snapshot(): Uint8Array {
    return Buffer.from(String(this.count));
  }

  async restore(chunks: AsyncIterable<Uint8Array>): Promise<void> {
    for await (const chunk of chunks) this.count = Number(Buffer.from(chunk));
  }
}

function logOf(entries: readonly ReplicaEntry[]): Entry[] {
  return entries.map((entry, at) => ({
    index: logIndex(at + 1),
    term: term(1),
    kind: 'command',
    data: encodeEntry('binary', entry),
  }));
}

function command(
  session: number,
  sequence: number,
  time: number,
  kilobytes: number,
  floor = 0,
): ReplicaEntry {
  const stamp = { time, member: 1, isAlone: true };
  const after = session === 2 ? sequence - 1 : 0;
  return { type: 'command', stamp, session, sequence, floor, after, payload: Uint8Array.of(kilobytes) };
}

/**
 * Raises the machine to format 2, and opens two sessions: the replica's internal session 2, and the client session 3.
 */
const START: readonly ReplicaEntry[] = [
  { type: 'format', format: 2 },
  { type: 'open-session', isInternal: true, time: 0 },
  { type: 'open-session', isInternal: false, time: 0 },
];

describe('a binary state machine', () => {
  it('receives its commands in one batch, without duplicates from retries', () => {
    const machine = new ReplicatedMachine(new Padder());
    const outcomes = machine.apply(
      logOf([...START, command(2, 1, 5, 0), command(2, 2, 7, 0), command(3, 1, 6, 0), command(2, 2, 9, 0)]),
    );
    expect(machine.user.batches).toEqual([
      [
        { index: 4, time: 5, level: 1 },
        { index: 5, time: 7, level: 1 },
        { index: 6, time: 7, level: 1 },
      ],
    ]);
    expect(outcomes.slice(3)).toMatchObject(['"1"', '"2"', '"3"', '"2"'].map((text) => ({ text })));
  });

  it('may return its live state as a result, unless it has set takesBatches', () => {
    const invoice = { number: 0 };
    const machine = new ReplicatedMachine({
      apply: (entries: readonly Entry[]) =>
        entries.map(() => Object.assign(invoice, { number: invoice.number + 1 })),
      snapshot: () => Buffer.from(JSON.stringify(invoice)),
      restore: () => Promise.resolve(),
    });
    const outcomes = machine.apply(logOf([...START, command(2, 1, 5, 0), command(2, 2, 5, 0)]));
    expect(outcomes.slice(3)).toMatchObject([{ text: '{"number":1}' }, { text: '{"number":2}' }]);
  });

  it('gets at most 32 commands in a batch, however fast the previous commands were', () => {
    const log = logOf(Array.from({ length: 128 }, (_, at) => command(2, at + 1, 5, 0)));
    expect(new ReplicatedMachine(new Padder()).gate(log)).toBe(32);
  });

  it('cannot change the bytes of the log', () => {
    const entries = [...START, command(2, 1, 5, 1)];
    const log = logOf(entries);
    new ReplicatedMachine(new Padder()).apply(log);
    expect(log).toEqual(logOf(entries));
  });

  it('produces the same outcomes regardless of batch boundaries and snapshot restores', async () => {
    const random = new SeededRandom(1);
    const next = [0, 0, 1, 1];
    const entries = [...START];
    for (let time = 0; time < 20_000; time += 50) {
      const session = random.pick([2, 2, 3]);
      const newest = next[session] as number;
      const sequence = random.chance(0.9) ? newest : Math.max(1, newest + random.below(5) - 3);
      if (sequence === newest) next[session] = newest + 1;
      const floor = session === 3 && random.chance(0.2) ? sequence : 0;
      entries.push(command(session, sequence, time, session === 2 ? 230 : 0, floor));
    }
    const log = logOf(entries);
    const whole = new ReplicatedMachine(new Padder());
    const expected = whole.apply(log).map(summary);
    expect(expected).toEqual(expect.arrayContaining(['busy', 'expired', 'out-of-order']));

    let cut = new ReplicatedMachine(new Padder());
    const outcomes: Outcome[] = [];
    for (let batch = 1; outcomes.length < log.length; batch++) {
      outcomes.push(...cut.apply(log.slice(outcomes.length, outcomes.length + 1 + random.below(9))));
      if (batch !== 10 && batch !== 60) continue;
      const snapshot = cut.snapshot();
      cut = new ReplicatedMachine(new Padder());
      await cut.restore(partsOf(snapshot));
    }
    expect(outcomes.map(summary)).toEqual(expected);
    expect(cut.resultsChecksum?.stored).toEqual(whole.resultsChecksum?.stored);
  });
});

function summary(outcome: Outcome): unknown {
  return typeof outcome === 'object' ? outcome?.text.slice(0, 5) : outcome;
}

async function* partsOf(bytes: Uint8Array | AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  yield* bytes instanceof Uint8Array ? [bytes] : bytes;
}
