import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { programArgs, TestProcess } from '@seaworthy/test-support';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';

import { openStorage, type Storage } from './storage.ts';
import { failureOf } from './testing/opened.test.support.ts';
import { dataFor } from './testing/writer-process.test.support.ts';

/** The number of times that the writer is killed. The `kill` target sets a higher number. */
const ROUNDS = Number(process.env['SEAWORTHY_TEST_KILLS'] ?? 3);

const PROGRAM = programArgs(new URL('./testing/writer-process.test.support.ts', import.meta.url));

function startWriter(directory: string): TestProcess {
  return new TestProcess(process.execPath, [...PROGRAM, directory]);
}

async function untilLines(writer: TestProcess, count: number): Promise<void> {
  await writer.until(`${count} lines`, ({ lines }) => lines.length >= count);
}

function lastAcknowledged({ lines }: TestProcess): number {
  return Number(lines.findLast((line) => line.startsWith('acknowledged '))?.split(' ')[1] ?? 0);
}

describe('a process that is killed', () => {
  let directory: string;
  let writer: TestProcess | null = null;
  beforeEach(async () => {
    directory = join(await mkdtemp(join(tmpdir(), 'seaworthy-kill-')), 'data');
  });
  afterEach(async () => {
    await writer?.stop('SIGKILL');
    await rm(join(directory, '..'), { recursive: true });
  });

  function open(): Promise<Storage> {
    return openStorage({ directory, clusterId: 'harbour', nodeId: 'n1' });
  }

  it(
    'loses no acknowledged write and leaves no lock behind, over repeated kills',
    async () => {
      let acknowledged = 0;
      for (let round = 0; round < ROUNDS; round++) {
        writer = startWriter(directory);
        await untilLines(writer, 2);
        const refused = await failureOf(open());
        expect(refused.code).toBe('locked');
        expect(refused.message).toContain(`process ${writer.child.pid}`);
        await untilLines(writer, 2 + ((round * 97 + 100) % 450));
        await writer.stop('SIGKILL');
        // A process may be killed before it acknowledged anything.
        acknowledged = Math.max(acknowledged, lastAcknowledged(writer));

        await using storage = await open();
        const { entries, hardState, base } = await storage.logStore.load();
        expect(hardState).toEqual({ term: round + 1, votedFor: 'n1' });
        expect(base.index).toBe(0);
        expect(entries.length).toBeGreaterThanOrEqual(acknowledged);
        for (const [at, { index, data }] of entries.entries()) {
          expect(index).toBe(at + 1);
          if (!dataFor(index).equals(data)) throw new Error(`entry ${index} is not what was written`);
        }
      }
      expect(acknowledged).toBeGreaterThan(50 * ROUNDS);
    },
    120_000 + ROUNDS * 10_000,
  );
});
