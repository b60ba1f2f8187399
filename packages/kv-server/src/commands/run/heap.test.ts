import { execFileSync } from 'node:child_process';

import { VirtualClock } from '@seaworthy/core/testing';
import { every } from '@seaworthy/replica/internal';
import { until } from '@seaworthy/test-support';
import { expect, it } from 'vitest';

import {
  CHECK_MS,
  collectUnderPressure,
  giveMemoryBack,
  shrinkYoungGeneration,
  type HeapSizes,
} from './heap.ts';

const MIB = 1_048_576;

it('the server collects garbage once when it becomes idle after a burst', () => {
  const clock = new VirtualClock();
  const collected: number[] = [];
  let used = 50 * MIB;
  const stop = every(
    clock,
    CHECK_MS,
    giveMemoryBack(
      () => used,
      () => {
        collected.push(used);
        used = 60 * MIB;
      },
    ),
  );
  const pass = (then: number): void => {
    used = then * MIB;
    clock.advance(2_000);
  };
  for (const then of [50, 70, 50, 120, 180, 200]) pass(then);
  expect(collected).toEqual([]);
  pass(201);
  expect(collected).toEqual([201 * MIB]);
  for (const then of [61, 61, 80, 80]) pass(then);
  expect(collected).toHaveLength(1);
  stop();
  pass(200);
  pass(200);
  expect(collected).toHaveLength(1);
});

it('an idle server shrinks a large young generation, unless the pause would be long', () => {
  const collections = (young: number, objects: number, mibPerCheck: number): number => {
    const clock = new VirtualClock();
    let count = 0;
    const sizes = (): HeapSizes => ({
      young: young * MIB,
      youngUsed: (((clock.monotonicNow() / 2_000) * mibPerCheck) % 16) * MIB,
      objects: objects * MIB,
    });
    every(
      clock,
      CHECK_MS,
      shrinkYoungGeneration(sizes, () => count++),
    );
    clock.advance(60_000);
    return count;
  };
  expect(collections(29, 20, 0.2)).toBe(1);
  expect([collections(29, 20, 5), collections(2, 20, 0.2), collections(29, 200, 0.2)]).toEqual([0, 0, 0]);
});

it('the less memory is left, the sooner the server collects garbage', () => {
  const clock = new VirtualClock();
  let [resident, used, collections] = [0, 0, 0];
  const collect = (): void => {
    collections++;
    used = 100 * MIB;
  };
  const { stop } = collectUnderPressure(
    clock,
    { limitBytes: 500 * MIB },
    {
      resident: () => resident,
      used: () => used,
      collect,
    },
  );
  const after = (residentMib: number, usedMib: number): number => {
    [resident, used] = [residentMib * MIB, usedMib * MIB];
    clock.advance(1_000);
    return collections;
  };
  expect([after(290, 200), after(300, 200), after(300, 140), after(300, 150)]).toEqual([0, 1, 1, 2]);
  expect([after(490, 107), after(490, 108), after(499, 100)]).toEqual([2, 3, 3]);
  stop();
  expect(after(499, 300)).toBe(3);
});

it("the server limits the growth of V8's heap to the remaining memory, even before memory is short", () => {
  const clock = new VirtualClock();
  let [resident, left] = [0, 0];
  collectUnderPressure(
    clock,
    { limitBytes: 500 * MIB },
    {
      resident: () => resident,
      used: () => 0,
      collect: () => undefined,
      limitGrowth: (leftBytes) => (left = leftBytes),
    },
  );
  const after = (mebibytes: number): number => {
    resident = mebibytes * MIB;
    clock.advance(1_000);
    return left / MIB;
  };
  expect([100, 450, 200].map(after)).toEqual([400, 50, 300]);
});

it('while memory is short, the server returns pages to the kernel whenever its resident memory has grown', () => {
  const clock = new VirtualClock();
  let [resident, releases] = [0, 0];
  const heap = {
    resident: () => resident,
    used: () => 0,
    collect: () => undefined,
    release: () => void releases++,
  };
  collectUnderPressure(clock, { limitBytes: 500 * MIB }, heap);
  const after = (mebibytes: number): number => {
    resident = mebibytes * MIB;
    clock.advance(1_000);
    return releases;
  };
  expect([370, 380, 400, 410, 310, 380].map(after)).toEqual([0, 1, 1, 2, 2, 3]);
});

it("while memory is short, the server trims malloc's heap even if nothing grows", () => {
  const clock = new VirtualClock();
  let [resident, trims] = [0, 0];
  const heap = {
    resident: () => resident,
    used: () => 0,
    collect: () => undefined,
    trim: () => void trims++,
  };
  collectUnderPressure(clock, { limitBytes: 500 * MIB }, heap);
  const trimsInTenSeconds = (mebibytes: number): number => {
    [resident, trims] = [mebibytes * MIB, 0];
    clock.advance(10_000);
    return trims;
  };
  expect([370, 480, 480, 300].map(trimsInTenSeconds)).toEqual([0, 10, 10, 0]);
});

it('the server collects garbage once a second while it refuses requests for lack of memory', () => {
  const clock = new VirtualClock();
  let [collections, refusals] = [0, 0];
  const heap = { resident: () => 490 * MIB, used: () => 0, collect: () => void collections++ };
  collectUnderPressure(clock, { limitBytes: 500 * MIB }, heap, () => refusals);
  clock.advance(1_000);
  expect(collections).toBe(0);
  for (; refusals < 25; refusals++) clock.advance(100);
  clock.advance(10_000);
  expect(collections).toBeGreaterThanOrEqual(3);
  expect(collections).toBeLessThanOrEqual(4);
});

it('the further the server is from its memory limit, the less often it checks its memory', () => {
  const checksInTenSeconds = (residentMib: number, limitMib: number, isBusy = true): number => {
    const clock = new VirtualClock();
    let checks = 0;
    const resident = (): number => {
      checks++;
      return residentMib * MIB;
    };
    const { onWork } = collectUnderPressure(
      clock,
      { limitBytes: limitMib * MIB },
      {
        resident,
        used: () => 0,
        collect: () => undefined,
      },
    );
    for (let second = 0; second < 10; second++) {
      if (isBusy) onWork();
      clock.advance(1_000);
    }
    return checks;
  };
  expect(checksInTenSeconds(80, Infinity)).toBe(6);
  expect(checksInTenSeconds(100, 500)).toBe(100);
  expect(checksInTenSeconds(300, 500)).toBe(500);
  expect(checksInTenSeconds(300, 500, false)).toBeLessThan(120);
});

it('an idle server frees unreachable buffers', async () => {
  const clock = new VirtualClock();
  const stop = every(clock, CHECK_MS, giveMemoryBack());
  let rush: Buffer[] = [];
  for (let count = 0; count < 64; count++) rush.push(Buffer.alloc(MIB));
  const during = process.memoryUsage().arrayBuffers;
  rush = [];
  clock.advance(6_000);
  expect(rush).toEqual([]);
  // V8 frees them in the background.
  await until('the buffers to be collected', () => process.memoryUsage().arrayBuffers < during - 48 * MIB, {
    intervalMs: 50,
  });
  stop();
});

it('the server collects garbage when a lowered limit makes memory short', () => {
  const clock = new VirtualClock();
  const memory = { limitBytes: 2_000 * MIB };
  let collections = 0;
  const heap = { resident: () => 400 * MIB, used: () => 300 * MIB, collect: () => void collections++ };
  collectUnderPressure(clock, memory, heap);
  clock.advance(5_000);
  expect(collections).toBe(0);
  memory.limitBytes = 500 * MIB;
  clock.advance(1_000);
  expect(collections).toBe(1);
});

it("the server keeps V8's young generation in proportion to a memory limit that V8 does not know", () => {
  // V8's flags apply to the whole process, so the workload gets its own.
  const program = `
    import { getHeapSpaceStatistics } from 'node:v8';
    import { heapOf, tuneHeap } from ${JSON.stringify(new URL('heap.ts', import.meta.url))};
    tuneHeap();
    const heap = heapOf({ limitBytes: Number(process.argv[1]) });
    const survivors = [];
    const sizes = [];
    for (let at = 0; at < 3_000_000; at++) {
      survivors[at % 1_000_000] = { at };
      if (at % 10_000 !== 0) continue;
      heap.limitGrowth(Infinity);
      const young = getHeapSpaceStatistics().find((space) => space.space_name === 'new_space');
      sizes.push(2 * (young.space_used_size + young.space_available_size));
    }
    // Some collections leave extra pages for a while, so the smallest recent size is the one that counts.
    console.log(Math.min(...sizes.slice(-100)));`;
  const youngMebibytes = (limit: number): number => {
    const args = ['--max-semi-space-size=32', '--input-type=module', '-e', program, String(limit * MIB)];
    return Number(execFileSync(process.execPath, args, { encoding: 'utf8' })) / MIB;
  };
  expect(youngMebibytes(512)).toBeLessThanOrEqual(16);
  expect(youngMebibytes(4_096)).toBeGreaterThan(32);
});
