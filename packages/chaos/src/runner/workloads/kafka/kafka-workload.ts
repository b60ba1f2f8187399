import { z } from 'zod';

import { definedOf } from '../../../util/defined-of.ts';
import { wholeHistory } from '../../checkers/whole-history.ts';
import type { OperationSource } from '../../generators/generator.ts';
import { TransactionGenerator, type TransactionShape } from '../../generators/transaction-generator.ts';
import { REPEAT_MS } from '../confirmation.ts';
import { CONVERGENCE_OPTIONS, parseOptions } from '../options.ts';
import type { Workload } from '../workload.ts';
import { judgeFinalPolls, judgeLogs, judgeStarts } from './kafka-checks.ts';
import { advance, readOffset, readOffsets, readRecords, recordsOf, type Offset } from './offsets.ts';

export interface KafkaOptions extends Pick<TransactionShape, 'keys' | 'writesPerKey'> {
  /** How long the final polls continue without a new message before the missing ones count as lost. Default 20,000. */
  readonly convergenceMs?: number;
}

const ASSIGN_CHANCE = 1 / 64;
/** The maximum number of recent sends whose keys a consumer takes. */
const RECENT_SENDS = 8;
const KEYS_PER_FINAL_POLL = 8;
const REPOLL_MS = 250;
/**
 * An API may spread its polls over replicas, so the processes together read every log `passes` times at the end. No
 * further pass begins after `withinMs`.
 */
const REPETITION = { passes: 10, withinMs: 15_000 };

const schema = z.strictObject({
  keys: CONVERGENCE_OPTIONS.keys,
  writesPerKey: z.int().positive().optional(),
  convergenceMs: CONVERGENCE_OPTIONS.convergenceMs,
});

/** Logs with offsets, one for each key: `send` appends, `poll` reads and commits, and `assign` asks what was committed. */
export function kafkaWorkload(given?: KafkaOptions): Workload {
  const options = parseOptions('kafka', schema, given);
  const { convergenceMs = 20_000, ...shape } = options;
  return {
    name: 'kafka',
    options,
    generator: {
      start: ({ keys }) => produceAndConsume({ ...definedOf({ keys }), writesPerKey: 16, ...shape }),
    },
    final: {
      start: ({ processes }) =>
        pollEverything(convergenceMs, Math.ceil(REPETITION.passes / processes.length)),
    },
    readsEveryNode: true,
    reads: ['poll', 'assign'],
    checker: wholeHistory('kafka', judgeLogs),
    rules: [
      wholeHistory('durability', (history) => judgeFinalPolls(history, 'durability')),
      wholeHistory('convergence', (history) => judgeFinalPolls(history, 'convergence')),
      wholeHistory('integrity', judgeStarts),
    ],
    results: { send: readOffset, poll: readRecords, assign: readOffsets },
  };
}

/** A consumer reads a key that is new to it from the beginning, so that a wrong committed offset hides no message. */
function produceAndConsume(shape: TransactionShape): OperationSource {
  const steps = new TransactionGenerator('list-append', { ...shape, maxSteps: 1 });
  /** By process and key: the offset to poll next. */
  const consumers = new Map<number, Map<string, Offset>>();
  let recent: string[] = [];
  return {
    next({ process, random }) {
      const positions = consumers.get(process);
      if (recent.length > 0 && random.chance(positions === undefined ? 0.5 : ASSIGN_CHANCE))
        return { f: 'assign', value: [...new Set(recent.slice(random.below(recent.length)))] };
      const [step] = steps.next(random);
      if (step?.[0] !== 'append') return { f: 'poll', value: Object.fromEntries(positions ?? []) };
      recent = [...recent, String(step[1])].slice(-RECENT_SENDS);
      return { f: 'send', key: String(step[1]), value: step[2] };
    },
    observe(operation) {
      const { f, type, process, value } = operation;
      const positions = consumers.get(process);
      if (f === 'assign' && type === 'ok')
        consumers.set(process, new Map((value as string[]).map((key) => [key, positions?.get(key) ?? 0])));
      for (const [key, records] of f === 'poll' ? recordsOf(operation) : [])
        if (positions?.has(key)) positions.set(key, advance(positions.get(key) ?? 0, records));
    },
  };
}

interface FinalReader {
  /**
   * The keys that the reader has not yet read to their end, each with the offset to poll next. A key that was just
   * polled moves to the back.
   */
  readonly positions: Map<string, Offset>;
  /** How many keys in a row gave nothing new, and since when. */
  idleKeys: number;
  idleSinceMs: number;
  pausedAtKeys: number;
  /** How often the reader has started from the beginning. */
  readonly pass: number;
}

/** Each process polls every key from its beginning, until it has reached the last known message, `passes` times. */
function pollEverything(patienceMs: number, passes: number): OperationSource {
  const ends = new Map<string, Offset>();
  const readers = new Map<number, FinalReader>();
  const startPass = (pass: number): FinalReader => ({
    positions: new Map([...ends.keys()].map((key) => [key, 0])),
    idleKeys: 0,
    idleSinceMs: 0,
    pausedAtKeys: 0,
    pass,
  });
  let beganMs: number | undefined;
  return {
    next({ process, timeMs }) {
      beganMs ??= timeMs;
      const reader = readers.get(process) ?? startPass(1);
      readers.set(process, reader);
      const { positions, idleKeys } = reader;
      if (positions.size === 0) {
        if (reader.pass >= passes || timeMs - beganMs >= REPETITION.withinMs) return null;
        readers.set(process, startPass(reader.pass + 1));
        return { waitMs: REPEAT_MS };
      }
      if (idleKeys === 0) [reader.idleSinceMs, reader.pausedAtKeys] = [timeMs, 0];
      if (idleKeys - reader.pausedAtKeys < positions.size)
        return { f: 'poll', value: Object.fromEntries([...positions].slice(0, KEYS_PER_FINAL_POLL)) };
      reader.pausedAtKeys = idleKeys;
      return timeMs - reader.idleSinceMs < patienceMs ? { waitMs: REPOLL_MS } : null;
    },
    observe(operation) {
      const { f, type, key, result, process, final, value } = operation;
      if (type !== 'ok' || f === 'assign') return;
      const polled = new Map(f === 'send' ? [[key, [[result as Offset, value]]]] : recordsOf(operation));
      const reader = final ? readers.get(process) : undefined;
      if (reader === undefined) {
        for (const [name, records] of polled) ends.set(name, advance(ends.get(name) ?? 0, records));
        return;
      }
      const asked = Object.entries(value as Record<string, Offset>);
      reader.idleKeys += asked.length;
      for (const [name, from] of asked) {
        const next = advance(from, polled.get(name) ?? []);
        if (next !== from) reader.idleKeys = 0;
        reader.positions.delete(name);
        if (BigInt(next) < BigInt(ends.get(name) ?? 0)) reader.positions.set(name, next);
      }
    },
  };
}
