import { DEFAULT_LIMITS } from '@seaworthy/client/wire';
import { SeededRandom, VirtualClock } from '@seaworthy/core/testing';
import { expect, it } from 'vitest';

import { INITIAL_SETTINGS } from '../machine/entries/settings.ts';
import { KvStateMachine } from '../machine/kv-state-machine.ts';
import { Backups } from '../service/backups.ts';
import { KvService } from '../service/kv-service.ts';
import { fakeMemory, type FakeMemory } from '../testing/fake-memory.ts';
import { FakeNode } from '../testing/fake-node.ts';
import { MemoryGuard } from './memory-guard.ts';

const MIB = 1_048_576;

function setUp(given: Partial<FakeMemory['use']> = { resident: 320, used: 250 }) {
  const clock = new VirtualClock();
  const state = { heldBytes: 80 * MIB, appliedBytes: 0 };
  const { headroom, use } = fakeMemory(clock, given);
  return { clock, state, use, guard: new MemoryGuard({ clock, headroom, stateMachine: state }) };
}

it('the guard slows writes while the resident memory is near the limit', () => {
  const { clock, use, guard } = setUp();
  const at = (resident: number): boolean => {
    use.resident = resident;
    clock.advance(100);
    return guard.slowsWrites;
  };
  expect([at(300), at(480), at(400)]).toEqual([false, true, false]);
});

it('the guard slows writes if too much data is applied while a snapshot is being written', async () => {
  const { state, guard } = setUp();
  const after = (mebibytes: number): boolean => {
    state.appliedBytes += mebibytes * MIB;
    return guard.slowsWrites;
  };
  await guard.paceSnapshot(async () => expect([after(30), after(10)]).toEqual([false, true]));
  expect(after(100)).toBe(false);
});

it('once memory is exhausted, the guard aborts unfinished answers that keep overwritten values alive', () => {
  const { clock, state, use, guard } = setUp();
  const ended: string[] = [];
  guard.watchAnswer(() => ended.push('sent'))();
  guard.watchAnswer(() => ended.push('old'));
  state.appliedBytes += 100 * MIB;
  guard.watchAnswer(() => ended.push('new'));
  clock.advance(1_000);
  expect(ended).toEqual([]);
  use.resident = 480;
  clock.advance(1_000);
  expect(ended).toEqual(['old']);
});

it('with memory full, the guard refuses long answers only if much of that memory is used outside the store', () => {
  const { state, guard } = setUp({ resident: 500, used: 430 });
  const outcomes = [400, 200].map((store) => {
    state.heldBytes = store * MIB;
    return [guard.isExhausted, guard.admitsCopies(20 * MIB), guard.admitsCopies(100)];
  });
  expect(outcomes).toEqual([
    [false, true, true],
    [true, false, true],
  ]);
  expect(guard.refusals).toBe(1);
});

it.each([
  [50, [true, true, true]],
  [380, [true, true, false]],
  [480, [true, false, false]],
])(
  'the guard admits another watch only if there is enough memory (resident: %i MiB)',
  (resident, expected) => {
    const { guard } = setUp({ resident });
    expect([8_000, 17_000, 100_000].map((count) => guard.admitsAnother('watch', count))).toEqual(expected);
  },
);

it('the guard aborts an open backup when memory runs out', async () => {
  const clock = new VirtualClock();
  const stateMachine = new KvStateMachine();
  const { headroom, use } = fakeMemory(clock);
  const options = { stateMachine, clock, headroom, limits: DEFAULT_LIMITS, settings: INITIAL_SETTINGS };
  const service = new KvService({ ...options, findUrl: () => null });
  service.attach(new FakeNode(stateMachine, clock));
  const backups = new Backups(service, stateMachine, clock, new SeededRandom(1));
  let ends = 0;
  backups.onEnded = () => ends++;
  clock.advance(1_000);
  const id = (await backups.begin({ door: 'http', from: '127.0.0.1:1' }, true))?.id ?? '';
  clock.advance(60_000);
  expect(await backups.read(id, 0)).toBeInstanceOf(Uint8Array);
  Object.assign(use, { resident: 500, used: 450 });
  clock.advance(1_000);
  expect([await backups.read(id, 0), ends]).toEqual([undefined, 1]);
});

it.each([
  ['tlsConnection', 1_024],
  ['connection', 4_096],
  ['feed', 1_024],
  ['watch', 8_192],
] as const)(
  'without free memory, the guard limits the number of resources of the kind "%s" to %i',
  (kind, count) => {
    const { guard } = setUp({ resident: 500, used: 450 });
    expect([guard.admitsAnother(kind, count - 1), guard.admitsAnother(kind, count)]).toEqual([true, false]);
  },
);

it.each([
  [2_600, 320, true],
  [2_000, 384, true],
  [2_600, 384, false],
  [2_800, 280, false],
])(
  'the guard decides whether to admit another TLS connection (open: %i, resident: %i MiB, admitted: %s)',
  (count, resident, expected) => {
    expect(setUp({ resident }).guard.admitsAnother('tlsConnection', count)).toBe(expected);
  },
);
