import { SeededRandom } from '@seaworthy/core/internal';
import { expect, it } from 'vitest';

import { startGenerator, type GeneratorContext } from '../../generators/generator.ts';
import type { CompletedOperation } from '../../history/completed-operation.ts';
import type { Operation } from '../../history/operation.ts';
import { reserveReaders } from './reserve-readers.ts';
import { kvWorkload, registerWorkload } from './store-workload.ts';

const WRITE = { f: 'write', key: 'r', value: 1 };

function writers(faults: { begun: number; ended: number }, processes = 3) {
  const source = reserveReaders({ next: () => WRITE }, processes, 'read');
  const random = new SeededRandom(1);
  const next = (process: number) => source.next({ process, faults, random } as unknown as GeneratorContext);
  return { source, next };
}

it('a third of the processes only read while a fault stalls the writes of the other processes', () => {
  const { source, next } = writers({ begun: 1, ended: 0 });
  expect([0, 1, 2].map(next)).toEqual([WRITE, WRITE, { f: 'read', key: 'r' }]);
  source.observe?.({ process: 0 } as CompletedOperation);
  expect(next(2)).toEqual(WRITE);
});

it('one process is reserved for reads on a node whose writes stall', () => {
  const { source, next } = writers({ begun: 1, ended: 0 }, 9);
  for (let process = 0; process < 9; process++)
    source.observe?.({ process, node: `n${process % 3}` } as CompletedOperation);
  expect([0, 3, 6, 1].map(next)).toEqual([WRITE, WRITE, { f: 'read', key: 'r' }, WRITE]);
});

it('the reserved readers also read the most recently written key', () => {
  const { source, next } = writers({ begun: 1, ended: 0 });
  next(2);
  source.observe?.({ process: 2, type: 'ok', key: 'last' } as CompletedOperation);
  [0, 1].forEach(next);
  const keys = Array.from({ length: 20 }, () => (next(2) as Operation).key);
  expect(new Set(keys)).toEqual(new Set(['r', 'last']));
});

it.each([
  ['kv', kvWorkload, 'get'],
  ['register', registerWorkload, 'read'],
])('the workload %s reserves a process for reads during a fault', (_, workload, read) => {
  const source = startGenerator(workload().generator, { seed: 1, processes: [0, 1, 2] });
  const [faults, random] = [{ begun: 1, ended: 0 }, new SeededRandom(1)];
  const next = (process: number): string =>
    (source.next({ process, faults, random, unique: () => 1 } as unknown as GeneratorContext) as Operation).f;
  for (const process of [0, 1]) while (next(process) === read);
  expect(new Set(Array.from({ length: 50 }, () => next(2)))).toEqual(new Set([read]));
});

it('all processes may write between faults', () => {
  expect([0, 1, 2].map(writers({ begun: 1, ended: 1 }).next)).toEqual([WRITE, WRITE, WRITE]);
});
