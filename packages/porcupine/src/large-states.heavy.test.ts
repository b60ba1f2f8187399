import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';

import { describe, expect, it } from 'vitest';

import { check } from './check.ts';
import { readHistory } from './history/history.ts';
import { hiddenQueue, queueEvents } from './large-states.test.support.ts';
import { queue } from './models/queue/model.ts';
import { set } from './models/set/model.ts';
import { createChecker } from './stream/checker.ts';

const MIB = 1024 * 1024;
const OUT_OF_MEMORY = { verdict: 'unknown', reason: 'memory' };

function inSequence(operations: readonly (readonly [f: string, value: unknown])[]): object[] {
  return operations.flatMap(([f, value]) => ['invoke', 'ok'].map((type) => ({ process: 0, type, f, value })));
}

function writes(f: string, count: number): [string, number][] {
  return Array.from({ length: count }, (_, value) => [f, value]);
}

describe('the memory limit', () => {
  const options = { memoryLimit: 2 * MIB, fastPaths: false };

  it('counts the elements of queues and sets', () => {
    const enqueues = readHistory(inSequence(writes('enqueue', 1_000)), queue).operations;
    expect(check(enqueues, queue, options)).toMatchObject(OUT_OF_MEMORY);
    const adds = readHistory(inSequence([['read', []], ...writes('add', 1_000)]), set).operations;
    expect(check(adds, set, options)).toMatchObject(OUT_OF_MEMORY);
  });

  it('is enforced even for states whose size cannot be estimated', () => {
    // The states take 400 MB, but are estimated at 1 MB.
    const { operations } = readHistory(inSequence(writes('enqueue', 10_000)), queue);
    expect(check(operations, hiddenQueue, { memoryLimit: 8 * MIB })).toMatchObject(OUT_OF_MEMORY);
  });

  it('is enforced for the states that the streaming checker tracks', () => {
    const checker = createChecker(queue, { memoryLimit: MIB / 4 });
    const enqueue = (type: string) => (process: number) => ({ process, type, f: 'enqueue', value: -process });
    const concurrent = ['invoke', 'ok'].flatMap((type) => [1, 2, 3, 4, 5].map(enqueue(type)));
    for (const event of [...inSequence(writes('enqueue', 500)), ...concurrent]) checker.add(event);
    expect(checker.status().waiting).toMatchObject([{ hold: 'orders' }]);
  });

  it('is not reached by the history of a correct queue with lost responses', () => {
    const { operations } = readHistory(queueEvents(1, 10_816), queue);
    const { partitions } = check(operations, queue, { memoryLimit: 4 * MIB });
    expect(partitions).toMatchObject([{ verdict: 'valid', method: 'queue' }]);
  });
});

describe('a heap that is smaller than the memory limit', () => {
  const pathOf = (file: string) => fileURLToPath(new URL(file, import.meta.url));
  const run = (args: readonly string[], input = '') =>
    spawnSync(process.execPath, ['--max-old-space-size=64', '--import', 'tsx', ...args], {
      input,
      encoding: 'utf8',
    });

  it('makes a search end with the verdict unknown', () => {
    const program = `
      import { check, queue, readHistory } from ${JSON.stringify(pathOf('index.ts'))};
      import { hiddenQueue, queueEvents } from ${JSON.stringify(pathOf('large-states.test.support.ts'))};
      console.log(check(readHistory(queueEvents(1, 10816), queue).operations, hiddenQueue).reason);`;
    expect(run(['--input-type=module', '-e', program])).toMatchObject({ status: 0, stdout: 'memory\n' });
  });

  it('makes the command report unknown if the history does not fit in the heap', () => {
    const list = Array.from({ length: 20_000 }, () => 1);
    const read = [null, list].map((value, at) =>
      JSON.stringify({ process: 0, type: at === 0 ? 'invoke' : 'ok', f: 'read', value }),
    );
    const history = `${read.join('\n')}\n`.repeat(600);
    const { status, stdout } = run([pathOf('cli.ts'), 'check', '-', '--model', 'set'], history);
    expect([status, stdout]).toEqual([2, expect.stringMatching(/^unknown: the history does not fit/)]);
  });
});
