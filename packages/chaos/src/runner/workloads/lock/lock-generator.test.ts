import { describe, expect, it } from 'vitest';

import { LockExposureCheck } from './lock-exposure.ts';
import type { GeneratorContext } from '../../generators/generator.ts';
import { KeyPool } from '../../generators/key-pool.ts';
import { ProcessRandoms } from '../../generators/process-randoms.ts';
import type { CompletedOperation } from '../../history/completed-operation.ts';
import { Recorder } from '../../history/recorder.ts';
import { LockGenerator } from './lock-generator.ts';

describe('one second after acquiring a lock between two faults, the first process', () => {
  it.each([
    ['releases it', { kills: 1, isInjecting: false }, { f: 'release' }],
    ['holds it while a fault is being injected', { kills: 1, isInjecting: true }, { waitMs: 50 }],
    ['holds it if there was no kill yet', { kills: 0, isInjecting: false }, { waitMs: 50 }],
  ])('%s', (_, faults, expected) => {
    const generator = new LockGenerator(
      new KeyPool({ prefix: 'l', keys: 1, operationsPerKey: 9 }),
      [0, 1, 2],
      Infinity,
    );
    const context: GeneratorContext = {
      process: 0,
      random: new ProcessRandoms(1).of(0),
      unique: () => 1,
      timeMs: 0,
      previous: undefined,
      faults: { begun: 1, ended: 1, ...faults },
    };
    const previous = { ...generator.next(context), result: true } as CompletedOperation;
    generator.next({ ...context, previous });
    expect(generator.next({ ...context, previous, timeMs: 1000 })).toMatchObject(expected);
  });
});

it.each([
  [1, true, { f: 'release' }],
  [1, false, { waitMs: 50 }],
  [0, true, { waitMs: 50 }],
  [2, true, { waitMs: 50 }],
])(
  'the generator decides whether process %i releases its lock during a fault (in a sequence: %s, next step: %o)',
  (process, hasSteps, expected) => {
    const pool = new KeyPool({ prefix: 'l', keys: 1, operationsPerKey: 9 });
    const generator = new LockGenerator(pool, [0, 1, 2, 3, 4, 5], Infinity);
    const faults = { begun: 2, ended: 1, kills: 1, isInjecting: false, hasSteps };
    const context = { process, random: new ProcessRandoms(1).of(0), unique: () => 1, timeMs: 0, faults };
    const first = generator.next({ ...context, previous: undefined });
    const previous = { ...first, result: true } as CompletedOperation;
    generator.next({ ...context, previous });
    expect(generator.next({ ...context, previous, timeMs: 2000 })).toMatchObject(expected);
  },
);

it.each([
  ['ok', 'held_0'],
  ['info', 'held_1'],
])('after a release with the outcome %s, a process acquires the lock %s', (type, key) => {
  const generator = new LockGenerator(
    new KeyPool({ prefix: 'l', keys: 1, operationsPerKey: 9 }),
    [0, 1, 2],
    Infinity,
  );
  const faults = { begun: 0, ended: 0, kills: 0, isInjecting: false };
  const context = { process: 0, random: new ProcessRandoms(1).of(0), unique: () => 1, timeMs: 0, faults };
  const first = generator.next({ ...context, previous: undefined });
  const previous = { ...first, f: 'release', type } as CompletedOperation;
  generator.observe(previous);
  expect(generator.next({ ...context, previous })).toMatchObject({ f: 'acquire', key });
});

it.each([
  ['take kill heal ask', Infinity, 'valid'],
  ['kill heal take pause heal ask', Infinity, 'unknown'],
  ['kill take heal ask', Infinity, 'unknown'],
  ['take kill ask heal', Infinity, 'unknown'],
  ['take kill ask heal', 100, 'valid'],
  ['take kill heal ask', 3, 'unknown'],
])('the rule exposure judges the steps "%s" with a lease of %d ms as %s', (steps, leaseMs, verdict) => {
  let time = 0n;
  let kind = '';
  const check = new LockExposureCheck(leaseMs);
  const recorder = new Recorder(null, () => (time += 1_000_000n));
  recorder.subscribe((event) => check.observe(event));
  for (const step of steps.split(' ')) {
    if (step === 'take' || step === 'ask') {
      recorder.invoke(0, { f: 'acquire', key: 'l', value: step, workload: 'lock' });
      recorder.complete(0, { type: 'ok', value: step === 'take' });
      continue;
    }
    if (step !== 'heal') kind = step;
    const fault = { id: kind, kind, nodes: ['n1'], description: kind, status: 'installed' } as const;
    recorder[step === 'heal' ? 'stopFault' : 'startFault'](fault);
  }
  expect(check.finish().verdict).toBe(verdict);
});
