// Converts Maelstrom's histories into the operations that the runner records, for the workloads for which the checker
// has no model.
import { HistoryError, type HistoryCodec, type HistoryEvent } from '@seaworthy/porcupine';

import { messageOf } from '../../errors.ts';
import type { Json } from '../../runner/history/operation.ts';
import { readOffset, readRecords } from '../../runner/workloads/kafka/offsets.ts';
import { wholeNumber } from '../../runner/workloads/results.ts';
import { showValue } from '../../util/show-value.ts';
import type { JudgedOperation } from './final-operations.ts';
import type { Asked, ForeignOperation } from './foreign-operations.ts';

/**
 * Converts the values of one function. On an invalid value, a conversion throws an error that says what it expected.
 */
interface Reading {
  readonly input?: (value: Json) => Partial<Asked>;
  readonly output?: (value: Json) => Json;
}

const READINGS: Readonly<Record<string, Readonly<Record<string, Reading>>>> = {
  echo: {
    // The history has the whole body of the reply.
    echo: {
      input: (value) => ({ value }),
      output: (body) => (body as Record<string, Json> | null)?.['echo'] ?? body,
    },
  },
  'pn-counter': {
    add: { input: (value) => ({ value: wholeNumber(value) }) },
    read: { output: (value) => wholeNumber(value ?? 0) },
  },
  kafka: {
    send: {
      input: (value) => ({ key: `${stepOf(value)[1] as string | number}`, value: stepOf(value)[2] ?? null }),
      output: (value) => readOffset((stepOf(value)[2] as readonly Json[] | undefined)?.[0]),
    },
    poll: { output: (value) => (stepOf(value).length > 1 ? readRecords(stepOf(value)[1] ?? null) : null) },
    assign: {},
    crash: {},
  },
};

function stepOf(value: Json): readonly Json[] {
  if (Array.isArray(value) && value.length === 1 && Array.isArray(value[0])) return value[0] as Json[];
  throw new TypeError('expected one step, such as [[:send "9" 1]] or [[:poll]]');
}

export class MaelstromCodec implements HistoryCodec<Asked, Json> {
  operations = 0;
  /** The value of Kafka's `assign` is a list of keys, which may look like `[key value]`. */
  readonly isKeyless: boolean;
  readonly #readings: Readonly<Record<string, Reading>>;
  /** The processes that have begun to poll everything from its beginning. */
  readonly #rewound = new Set<unknown>();

  private constructor(readings: Readonly<Record<string, Reading>>) {
    this.#readings = readings;
    this.isKeyless = Object.hasOwn(readings, 'assign');
  }

  /** Undefined for a workload that another codec reads. */
  static of(workload: string): MaelstromCodec | undefined {
    const readings = READINGS[workload];
    return readings && new MaelstromCodec(readings);
  }

  readInput(event: HistoryEvent): Asked {
    const { f, fields, process, line } = event;
    if (!Object.hasOwn(this.#readings, f))
      throw new HistoryError(
        'UNKNOWN_FUNCTION',
        line,
        `"f" to be one of ${Object.keys(this.#readings).join(', ')}`,
        showValue(f),
      );
    this.operations++;
    if (fields['seek-to-beginning?'] === true) this.#rewound.add(process);
    const isMarked = fields['final?'] === true || fields['final'] === true || this.#rewound.has(process);
    return { f, key: '', value: null, isMarked, ...convert(event, this.#readings[f]?.input) };
  }

  readOutput({ f }: Asked, event: HistoryEvent): Json {
    return convert(event, this.#readings[f]?.output) ?? null;
  }
}

function convert<Result>(
  { f, fields, line }: HistoryEvent,
  conversion?: (value: Json) => Result,
): Result | undefined {
  try {
    return conversion?.((fields['value'] ?? null) as Json);
  } catch (error) {
    const expected = `"value" of ${f} to be ${messageOf(error).replace(/^expected /, '')}`;
    throw new HistoryError('INVALID_VALUE', line, expected, showValue(fields['value']));
  }
}

/**
 * Marks the final operations. Maelstrom's `history.txt` has no such marks. In that format, the last read of each
 * process counts as final if it began after all adds. Some releases of Maelstrom store the final polls without their
 * messages. Such polls prove nothing, and are not marked.
 */
export function withMaelstromFinals(operations: readonly ForeignOperation[]): JudgedOperation[] {
  const hasMarks = operations.some(({ isMarked }) => isMarked);
  const hasPolls = operations.some(({ f, isMarked, result }) => f === 'poll' && isMarked && result !== null);
  const lastAdd = operations.reduce(
    (last, { f, type, start, end }) => (f === 'add' ? Math.max(last, type === 'info' ? start : end) : last),
    -1,
  );
  const lastOfProcess = new Map(operations.map((operation) => [operation.process, operation]));
  return operations.map((operation) => {
    const { f, type, isMarked, start, process } = operation;
    const isLastRead = !hasMarks && start > lastAdd && lastOfProcess.get(process) === operation;
    const isFinal = f === 'read' ? isMarked || isLastRead : isMarked && hasPolls && f !== 'crash';
    // A process may continue after an unknown outcome, so that operation is made to end where it starts. This is
    // harmless, because none of these checkers looks at the end of such an operation.
    return { ...operation, ...(type === 'info' && { end: start }), ...(isFinal && { final: true }) };
  });
}
