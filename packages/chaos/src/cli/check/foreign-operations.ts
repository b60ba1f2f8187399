import {
  counter,
  HistoryError,
  readHistoryStream,
  type HistoryCodec,
  type HistoryEvent,
  type ReadOptions,
} from '@seaworthy/porcupine';

import type { Json } from '../../runner/history/operation.ts';
import { showValue } from '../../util/show-value.ts';
import type { StandIns } from './stand-ins.ts';

/** An operation of another tool's history, with the function and the values that the runner's checkers expect. */
export interface ForeignOperation extends Asked {
  readonly process: number;
  readonly type: 'ok' | 'fail' | 'info';
  readonly result: Json;
  /** The position of its invocation in the order of events. An operation with an unknown outcome never ends. */
  readonly start: number;
  readonly end: number;
  /** The index of its invocation, by which anomalies refer to it. */
  readonly id: number;
}

export interface Asked {
  readonly f: string;
  readonly key: string;
  readonly value: Json;
  /** Whether the history marks it as a final operation. */
  readonly isMarked: boolean;
}

/** For each workload, maps the function names that histories use to the workload's own. */
const FUNCTIONS: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  set: { add: 'add', broadcast: 'add', read: 'read', get: 'read' },
  log: { append: 'append', read: 'read', get: 'read' },
  queue: { enqueue: 'enqueue', dequeue: 'dequeue', drain: 'drain' },
  counter: { add: 'add', increment: 'add', inc: 'add', read: 'read', get: 'read' },
  lock: { acquire: 'acquire', lock: 'acquire', release: 'release', unlock: 'release' },
  'unique-ids': { generate: 'generate' },
};

/**
 * The key that is given to operations without a key. It is worded so that it fits into a sentence, such as `the set`.
 */
export function onlyKeyOf(workload: string): string {
  return `the ${workload}`;
}

/** The operations of a history in any format, in the order of their invocations. Throws `HistoryError`. */
export async function readForeignOperations(
  chunks: AsyncIterable<Uint8Array>,
  codec: HistoryCodec<Asked, Json>,
  options: ReadOptions,
): Promise<ForeignOperation[]> {
  const { operations, failed } = await readHistoryStream(chunks, codec, options);
  const hasFailed = new Set(failed);
  return [...operations, ...failed]
    .map((operation): ForeignOperation => {
      const { id, process, input, output, call: start, return: end } = operation;
      const type = hasFailed.has(operation) ? 'fail' : output === undefined ? 'info' : 'ok';
      return { ...input, id, process, type, result: output ?? null, start, end };
    })
    .sort((a, b) => a.start - b.start);
}

/** Translates the functions and values of other tools into those of a built-in workload. */
export class ForeignCodec implements HistoryCodec<Asked, Json> {
  /** The number of operations that were read. Each element of a drain counts as one operation. */
  operations = 0;
  readonly separatesKeys = true;
  readonly #workload: string;
  readonly #standIns: StandIns;
  readonly #written = new Map<string, Set<number>>();

  constructor(workload: string, standIns: StandIns) {
    this.#workload = workload;
    this.#standIns = standIns;
  }

  readInput(event: HistoryEvent): Asked {
    const functions = FUNCTIONS[this.#workload] ?? {};
    const f = Object.hasOwn(functions, event.f) ? functions[event.f] : undefined;
    if (f === undefined) {
      const expected = `"f" to be one of ${Object.keys(functions).join(', ')}`;
      throw new HistoryError('UNKNOWN_FUNCTION', event.line, expected, showValue(event.f));
    }
    this.operations++;
    const key = this.#keyOf(event);
    const isMarked = event.fields['final'] === true || event.fields['final?'] === true;
    return { f, key, value: this.#argumentOf(f, key, event), isMarked };
  }

  readOutput({ f, value: argument }: Asked, event: HistoryEvent): Json {
    const value = (event.fields['value'] ?? null) as Json;
    if (f === 'acquire') return value !== false;
    if (f === 'dequeue') return value === null ? null : this.#standIns.numberOf(value);
    if (f === 'generate') return value ?? refuse(event, 'an id');
    if (f !== 'read' && f !== 'drain') return argument;
    if (this.#workload === 'counter')
      return Number.isSafeInteger(value ?? 0) ? (value ?? 0) : refuse(event, 'a whole number');
    if (value !== null && !Array.isArray(value)) refuse(event, 'a list of elements');
    const elements = (value ?? []) as readonly Json[];
    if (f === 'drain') this.operations += elements.length;
    return elements.map((element) => this.#standIns.numberOf(element));
  }

  #keyOf({ line, fields }: HistoryEvent): string {
    const key = fields['key'] ?? '';
    if (typeof key !== 'string' && typeof key !== 'number')
      throw new HistoryError('INVALID_KEY', line, '"key" to be a string or a number', showValue(key));
    return key === '' ? onlyKeyOf(this.#workload) : String(key);
  }

  #argumentOf(f: string, key: string, event: HistoryEvent): Json {
    const { owner, value = null } = event.fields as Readonly<Record<string, Json | undefined>>;
    if (this.#workload === 'lock') return JSON.stringify(owner ?? value ?? event.process);
    if (!['add', 'append', 'enqueue'].includes(f)) return null;
    if (this.#workload === 'counter') {
      const input = counter.readInput(event);
      return input.f === 'add' && input.value >= 0
        ? input.value
        : refuse(event, '0 or more, as this counter only grows');
    }
    const element = this.#standIns.numberOf(value ?? refuse(event, 'an element'));
    const written = this.#written.get(key) ?? new Set();
    if (written.has(element))
      refuse(event, 'an element that was not written before, so that a loss can be detected');
    this.#written.set(key, written.add(element));
    return element;
  }
}

function refuse({ line, f, fields }: HistoryEvent, expected: string): never {
  throw new HistoryError(
    'INVALID_VALUE',
    line,
    `"value" of ${f} to be ${expected}`,
    showValue(fields['value']),
  );
}
