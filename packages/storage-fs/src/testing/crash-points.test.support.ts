import { SeededRandom } from '@seaworthy/core/testing';
import { expect } from 'vitest';

import {
  expectLog,
  expectNote,
  expectReads,
  expectSnapshots,
  Life,
  type Expectations,
} from './life.test.support.ts';
import { describeLog, entry, hardState, lastOf } from './log-model.test.support.ts';
import { load, openOn } from './opened.test.support.ts';
import type { SimulatedFileSystem } from './simulated-file-system.ts';

/**
 * The state of a working node's disk between two file system calls, and what the disk must hold after a crash at that
 * point.
 */
export interface CrashPoint extends Expectations {
  readonly seed: number;
  /** The number of file system calls before this point. */
  readonly call: number;
  readonly disk: SimulatedFileSystem;
}

/**
 * Runs a new node through a workload with every kind of call, and keeps a copy of the disk after each file system call.
 */
export async function crashPointsOf(seed: number): Promise<readonly CrashPoint[]> {
  const points: CrashPoint[] = [];
  const keep = (): Promise<void> => {
    const { fileSystem, possible, snapshot, note } = life;
    points.push({ seed, call: fileSystem.calls, disk: fileSystem.copy(), possible, snapshot, note });
    return Promise.resolve();
  };
  const life = new Life(seed, { before: keep });
  const storage = await openOn(life.fileSystem, { random: life.random });
  life.found(await storage.logStore.load());
  await life.work(storage);
  await storage.close();
  await keep();
  return points;
}

/**
 * Which unsynced effects survive a crash. `answers` has one value per effect, in the order in which the disk asks about
 * them, and `rest` applies to all further effects.
 */
interface Choice {
  readonly answers: readonly boolean[];
  readonly rest: boolean;
}

/** A crashed disk, with the answers that decided which unsynced effects survived. */
interface Crashed {
  readonly disk: SimulatedFileSystem;
  readonly answers: readonly boolean[];
}

function crash({ disk }: CrashPoint, { answers, rest }: Choice): Crashed {
  const crashed = disk.copy();
  const given: boolean[] = [];
  const survives = (): boolean => {
    const answer = answers[given.length] ?? rest;
    given.push(answer);
    return answer;
  };
  crashed.crash({ survives });
  return { disk: crashed, answers: given };
}

/**
 * The typical outcomes of a crash: no effect survives, all effects survive, only one survives, all but one survive, or
 * only the effects before a given sector survive, as in a torn write.
 */
function* usualChoices(effects: number): Generator<Choice> {
  yield { answers: [], rest: false };
  yield { answers: [], rest: true };
  for (let at = 0; at < effects; at++) {
    yield { answers: [...Array<boolean>(at).fill(false), true], rest: false };
    yield { answers: [...Array<boolean>(at).fill(true), false], rest: true };
    yield { answers: Array<boolean>(at).fill(true), rest: false };
  }
}

/**
 * The disk states that a crash at this point may leave. If only the process dies, all written data remain. If the power
 * fails, any subset of the unsynced effects may survive. All subsets are tried if there are at most `limit` of them.
 * Otherwise, the typical subsets and some random ones are tried.
 */
export function* crashesAt(point: CrashPoint, limit: number): Generator<SimulatedFileSystem> {
  yield point.disk.copy();
  const seen = new Set<string>();
  const isNew = ({ answers }: Crashed): boolean => {
    const name = answers.map(Number).join('');
    return !seen.has(name) && seen.add(name) !== undefined;
  };
  const effects = crash(point, { answers: [], rest: true }).answers.length;
  const random = new SeededRandom(point.seed * 100_003 + point.call);
  const choices = 2 ** effects <= limit ? everyChoice(effects) : usualAndChance(effects, limit, random);
  for (const choice of choices) {
    const crashed = crash(point, choice);
    if (isNew(crashed)) yield crashed.disk;
  }
}

function* everyChoice(effects: number): Generator<Choice> {
  for (let bits = 0; bits < 2 ** effects; bits++)
    yield { answers: Array.from({ length: effects }, (_, at) => (bits >> at) % 2 === 1), rest: false };
}

function* usualAndChance(effects: number, limit: number, random: SeededRandom): Generator<Choice> {
  yield* usualChoices(effects);
  for (let extra = 0; extra < limit / 4; extra++)
    yield { answers: Array.from({ length: effects }, () => random.chance(0.5)), rest: false };
}

/**
 * Opens a crashed disk and checks that it holds all acknowledged data and no invented data, and that a new write
 * survives the next crash. If `again` is given, the power fails once more while the store recovers.
 */
export async function expectSound(
  disk: SimulatedFileSystem,
  expected: Expectations,
  again: SeededRandom | null,
): Promise<void> {
  if (again !== null) await cutShort(disk, again);
  const opened = await load(disk);
  expectLog(expected, opened.log);
  await expectReads(opened);
  await expectSnapshots(expected, opened);
  await expectNote(expected, opened);
  const last = lastOf(opened.log);
  const next = hardState(opened.log.hardState.term + 1, 'n3');
  const added = entry(last.index + 1, Math.max(last.term, next.term), 'after the crash');
  await opened.logStore.append({ hardState: next, entries: [added] });
  disk.cutPowerAfter(1);
  await opened.close().catch(() => undefined);
  disk.crash();
  const reopened = await load(disk);
  const grown = { ...opened.log, hardState: next, entries: [...opened.log.entries, added] };
  expect(describeLog(reopened.log)).toBe(describeLog(grown));
}

async function cutShort(disk: SimulatedFileSystem, random: SeededRandom): Promise<void> {
  disk.cutPowerAfter(1 + random.below(40));
  try {
    // Close the storage, because its background work would otherwise keep using the disk after the crash.
    await (await load(disk)).close();
  } catch (error) {
    if (!(error instanceof Error) || !('code' in error)) throw error;
  }
  disk.crash({ random, chance: random.pick([0, 0.5, 1]) });
}

/**
 * Tries every crash during one node's workload. Returns the number of disk states and the number of crash points that
 * were tried.
 */
export async function exploreCrashes(
  seed: number,
  limit: number,
): Promise<{ readonly states: number; readonly points: number }> {
  const points = await crashPointsOf(seed);
  const random = new SeededRandom(seed);
  let states = 0;
  for (const point of points) {
    for (const disk of crashesAt(point, limit)) {
      const again = states % 4 === 3 ? random : null;
      await expectSound(disk, point, again).catch((cause: unknown) => {
        throw new Error(`seed ${seed}, after call ${point.call}, state ${states}`, { cause });
      });
      states += 1;
    }
  }
  return { states, points: points.length };
}
