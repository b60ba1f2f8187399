import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { setImmediate } from 'node:timers/promises';

import type { BinaryStateMachine } from '@seaworthy/replica';
import { expect, it, onTestFinished } from 'vitest';

import { simulate, type SimulatedClient } from '../index.ts';
import { failureOf } from './machines.test.support.ts';

const EXAMPLE = new URL('../../../../replica/examples/sqlite/database.mjs', import.meta.url);
const { Tickets } = (await import(EXAMPLE.href)) as { Tickets: new (folder: string) => BinaryStateMachine };

const SHORT = { clients: 1, durationMs: 3_000 };

class Total {
  total = 0;

  apply(entries: readonly unknown[]): unknown[] {
    return entries.map(() => ++this.total);
  }

  // oxlint-disable-next-line typescript/require-await -- The manual's form.
  async *snapshot(): AsyncGenerator<Uint8Array> {
    yield Buffer.from(String(this.total));
  }

  async restore(chunks: AsyncIterable<Uint8Array>): Promise<void> {
    this.total = Number(await text(chunks));
  }
}

async function sell({ replica, id, round, sleep }: SimulatedClient<BinaryStateMachine>): Promise<void> {
  const values = { seat: `${id}-${round}`, buyer: 'ada' };
  await replica().propose(Buffer.from(JSON.stringify({ statement: 'sell', values })));
  await sleep(100);
}

async function scratchFolder(): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), 'seaworthy-real-work-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  return folder;
}

it('a snapshot generator passes if it copies its state before its first chunk', async () => {
  await simulate<BinaryStateMachine>({ ...SHORT, seeds: 1, stateMachine: () => new Total(), workload: sell });
});

it('a snapshot generator may yield to the event loop', async () => {
  class Polite extends Total {
    override async *snapshot(): AsyncGenerator<Uint8Array> {
      for (const digit of String(this.total)) yield await setImmediate(Buffer.from(digit));
    }
  }
  await simulate<BinaryStateMachine>({
    ...SHORT,
    seeds: 1,
    stateMachine: () => new Polite(),
    workload: sell,
  });
});

it('a state machine that does not take batches may return its own state as a result', async () => {
  class Own extends Total {
    override apply(entries: readonly unknown[]): unknown[] {
      const state = { total: 0 };
      return entries.map(() => Object.assign(state, { total: ++this.total }));
    }
  }
  await simulate<BinaryStateMachine>({ ...SHORT, seeds: 1, stateMachine: () => new Own(), workload: sell });
});

it('a snapshot generator fails if it reads its state after its first chunk', async () => {
  class Late extends Total {
    override async *snapshot(): AsyncGenerator<Uint8Array> {
      yield Buffer.from(' ');
      yield* super.snapshot();
    }
  }
  const error = await failureOf<BinaryStateMachine>({ stateMachine: () => new Late(), workload: sell });
  expect(error.property).toBe('snapshot');
});

it('the SQLite example passes, and its seeds replay exactly', async () => {
  const folder = await scratchFolder();
  let machines = 0;
  const run = async (): Promise<string[]> => {
    const lines: string[] = [];
    const summary = await simulate({
      ...SHORT,
      seeds: 3,
      stateMachine: () => new Tickets(join(folder, String(machines++))),
      workload: sell,
      trace: (line) => void lines.push(line),
    });
    expect(summary.text).toMatch(/restored snapshots.*restored or recovered clusters/);
    return lines;
  };
  expect(await run()).toEqual(await run());
});

it('simulate() explains that state machines must not share their files', async () => {
  const folder = await scratchFolder();
  const error = await failureOf({ stateMachine: () => new Tickets(folder), workload: sell });
  expect(error.message).toContain('must choose a new folder');
});
