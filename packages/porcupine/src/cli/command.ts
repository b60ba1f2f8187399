import { parseArgs } from 'node:util';
import { ArgumentError } from '../errors.ts';
import { HISTORY_FORMATS } from '../history/format.ts';
import type { HistoryFormat } from '../history/format.ts';
import { EVENT_ORDERS } from '../history/clock-order.ts';
import type { EventOrder } from '../history/clock-order.ts';
import { NIL_MEANINGS } from '../history/pairing.ts';
import type { NilMeaning } from '../history/pairing.ts';
import { chooseTransactionCheck, MODEL_NAMES } from '../transaction-command/choose-check.ts';
import type { ModelFlags, TransactionCheck } from '../transaction-command/choose-check.ts';

const MODELS = MODEL_NAMES.join(', ');

/** The options, as used by both the parser and the help text. */
const OPTIONS = {
  model: {
    type: 'string',
    placeholder: 'NAME',
    description: `${MODELS}, or the path of a module whose default export is a model (./mine.mjs)`,
  },
  isolation: {
    type: 'string',
    placeholder: 'LEVEL',
    description:
      'with list-append and rw-register: read-uncommitted, read-committed, read-atomic, causal, snapshot-isolation, repeatable-read, serializable, strict-serializable (default), or one of these with the prefix strong-session- or strong-',
  },
  'commit-order': {
    type: 'string',
    placeholder: 'FIELD',
    description:
      "with list-append and rw-register: the field of ok events that holds the database's commit order, such as a revision",
  },
  total: {
    type: 'string',
    placeholder: 'NUMBER',
    description: 'with bank: the sum of all balances (default: the sum in the first read)',
  },
  'negative-balances': { type: 'boolean', description: 'with bank: allow balances below 0' },
  format: {
    type: 'string',
    placeholder: 'NAME',
    description: `${HISTORY_FORMATS.join(', ')} (default: detected)`,
  },
  encoding: {
    type: 'string',
    placeholder: 'NAME',
    description: 'of a file without a byte order mark: utf-8 (default), utf-16le, latin1, ...',
  },
  initial: {
    type: 'string',
    placeholder: 'VALUE',
    description: 'initial value of registers and keys (default: none); "0" in quotes is a string',
  },
  nil: {
    type: 'string',
    placeholder: 'MEANING',
    description: 'meaning of a read of nil or null: absent (default), or unknown as in Knossos',
  },
  order: {
    type: 'string',
    placeholder: 'WAY',
    description: 'what orders the events if line order and timestamps disagree: lines or time',
  },
  html: {
    type: 'string',
    placeholder: 'FILE',
    description: 'write a visualization of the history and the result',
  },
  json: { type: 'boolean', description: 'print the result as JSON' },
  orders: {
    type: 'boolean',
    description: 'with --json: include the complete linearizations instead of their lengths',
  },
  workers: {
    type: 'string',
    placeholder: 'NUMBER',
    description: 'check partitions in parallel with this many threads (default 1)',
  },
  'time-limit': {
    type: 'string',
    placeholder: 'SECONDS',
    description: 'stop with "unknown" after this time',
  },
  'memory-limit': {
    type: 'string',
    placeholder: 'MB',
    description:
      'stop with "unknown" if the check needs more memory than this (default 512, more for histories with over two million operations)',
  },
  version: { type: 'boolean', description: 'print the version' },
  help: { type: 'boolean', short: 'h', description: 'print this help' },
} as const;

function describeOption([name, option]: [string, { placeholder?: string; description: string }]): string {
  const term = `  --${name} ${option.placeholder ?? ''}`.padEnd(25);
  return term + option.description.replace(/(?=.{76})(.{1,75}) /g, `$1\n${' '.repeat(term.length)}`);
}

export const USAGE = `Usage: porcupine check FILE --model NAME [options]

Checks whether a history is linearizable, or whether its transactions satisfy an isolation level.
FILE can be - for standard input.

Options:
${Object.entries(OPTIONS).map(describeOption).join('\n')}

Ctrl-C stops a search and prints what is known so far; a second Ctrl-C exits immediately.
Transactions are checked without a search, so the limits do not apply and Ctrl-C exits at once.

Exit codes: 0 valid, 1 invalid, 2 unknown, 254 invalid arguments or history, 255 crash

Example:
  porcupine check history.jsonl --model kv --html history.html
`;

/** What `porcupine check` is asked to do. */
export interface CheckCommand {
  readonly file: string;
  readonly model: string;
  /** Undefined if the command checks linearizability. */
  readonly transactions: TransactionCheck | undefined;
  /** The flags among `--time-limit`, `--memory-limit` and `--workers` that were given. */
  readonly givenLimits: readonly string[];
  readonly format: HistoryFormat | undefined;
  readonly encoding: string | undefined;
  readonly initial: string | undefined;
  readonly nil: NilMeaning | undefined;
  readonly order: EventOrder | undefined;
  readonly html: string | undefined;
  readonly json: boolean;
  /** Whether the JSON output includes complete orders. */
  readonly orders: boolean;
  readonly workers: number;
  /** The time limit in seconds. */
  readonly timeLimit: number | undefined;
  /** The memory limit in megabytes. */
  readonly memoryLimit: number | undefined;
}

/** An error in the user's arguments or input, as opposed to a bug in the program. */
export class UsageError extends Error {}

/**
 * Parses the command line.
 *
 * @throws {UsageError}
 */
export function parseCommand(args: readonly string[]): CheckCommand | 'help' | 'version' {
  const { values, positionals } = parse(args);
  if (values.help === true) return 'help';
  if (values.version === true) return 'version';
  const [command, file, ...rest] = positionals;
  if (command !== 'check') throw new UsageError(`expected the command check, found ${command ?? 'nothing'}`);
  if (file === undefined) throw new UsageError('expected a history FILE');
  if (rest.length > 0) throw new UsageError(`unexpected arguments after FILE: ${rest.join(' ')}`);
  const settings = {
    file,
    model: readModel(values.model),
    format: readChoice('--format', HISTORY_FORMATS, values.format),
    encoding: readEncoding(values.encoding),
    initial: values.initial,
    nil: readChoice('--nil', NIL_MEANINGS, values.nil),
    order: readChoice('--order', EVENT_ORDERS, values.order),
    html: values.html,
    json: values.json === true,
    orders: readOrders(values.orders === true, values.json === true),
    workers: readWorkers(values.workers),
    timeLimit: readPositive('--time-limit', 'seconds', values['time-limit']),
    memoryLimit: readPositive('--memory-limit', 'megabytes', values['memory-limit']),
    givenLimits: (['time-limit', 'memory-limit', 'workers'] as const)
      .filter((name) => values[name] !== undefined)
      .map((name) => `--${name}`),
  };
  const { isolation, total, 'commit-order': commitOrder, 'negative-balances': negativeBalances } = values;
  const flags = { ...settings, isolation, commitOrder, total, negativeBalances };
  return { ...settings, transactions: readTransactionCheck(settings.model, flags) };
}

function readTransactionCheck(model: string, flags: ModelFlags): TransactionCheck | undefined {
  try {
    return chooseTransactionCheck(model, flags);
  } catch (error) {
    throw error instanceof ArgumentError ? new UsageError(error.message, { cause: error }) : error;
  }
}

function parse(args: readonly string[]) {
  try {
    return parseArgs({
      args: [...args],
      allowPositionals: true,
      options: OPTIONS,
    });
  } catch (error) {
    const unknown = findUnknownOption(args);
    const message = unknown === undefined ? (error as Error).message : `unknown option ${unknown}`;
    throw new UsageError(message, { cause: error });
  }
}

/**
 * Finds an unknown option, and returns it as the user typed it. This replaces Node's own error message, which would
 * advise passing the option as a positional argument.
 */
function findUnknownOption(args: readonly string[]): string | undefined {
  const { tokens } = parseArgs({ args: [...args], options: OPTIONS, strict: false, tokens: true });
  return tokens.filter((token) => token.kind === 'option').find(({ name }) => !Object.hasOwn(OPTIONS, name))
    ?.rawName;
}

function readModel(name: string | undefined): string {
  if (name !== undefined && (MODEL_NAMES.includes(name) || isModulePath(name))) return name;
  const found = name ?? 'nothing';
  throw new UsageError(`expected --model to be one of ${MODELS}, or the path of a module, found ${found}`);
}

/** Whether the value of `--model` looks like a path or URL rather than the name of a built-in model. */
export function isModulePath(model: string): boolean {
  return /^\.{0,2}\/|^file:|^[A-Za-z]:[\\/]|\.[mc]?[jt]s$/.test(model);
}

function readChoice<T extends string>(
  option: string,
  choices: readonly T[],
  found: string | undefined,
): T | undefined {
  const choice = choices.find((known) => known === found);
  if (choice !== undefined || found === undefined) return choice;
  throw new UsageError(`expected ${option} to be one of ${choices.join(', ')}, found ${found}`);
}

function readEncoding(label: string | undefined): string | undefined {
  try {
    return label === undefined ? undefined : new TextDecoder(label).encoding;
  } catch {
    throw new UsageError(
      `expected --encoding to be an encoding such as utf-8, utf-16le or latin1, found ${label}`,
    );
  }
}

function readOrders(orders: boolean, json: boolean): boolean {
  if (orders && !json) throw new UsageError('--orders requires --json');
  return orders;
}

function readWorkers(text = '1'): number {
  const workers = Number(text);
  if (/^\d+$/.test(text) && workers >= 1 && workers <= 1_024) return workers;
  throw new UsageError(`expected --workers to be a whole number from 1 to 1024, found ${text}`);
}

function readPositive(option: string, unit: string, text: string | undefined): number | undefined {
  if (text === undefined) return undefined;
  const value = Number(text);
  if (text.trim() !== '' && Number.isFinite(value) && value > 0) return value;
  throw new UsageError(`expected ${option} to be a positive number of ${unit}, found ${text}`);
}
