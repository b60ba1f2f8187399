import { Option, type Command } from 'commander';
import type { Bytes } from '../../keys/bytes.ts';
import type { KeyValue } from '../../keys/key-value.ts';
import type { StoredValue } from '../../keys/single-results.ts';
import type { Expected } from '../../keys/single.ts';
import { callOptions, type CommandContext } from '../context.ts';
import { EXIT, UsageError } from '../io.ts';
import { parseInteger, parsePositive, parseWhole } from '../numbers.ts';
import { describeKey } from '../output/key-lines.ts';
import { describe } from '../output/printer.ts';
import { quoted } from '../../text/safe-text.ts';
import { timeParser } from '../times.ts';
import { hintAtWildcard } from './wildcard-hint.ts';

/** Adds the commands for single keys. */
export function addKeyCommands(program: Command, context: CommandContext): void {
  program
    .command('get')
    .description('print the value of a key')
    .argument('<key>')
    .option('--serializable', 'read the local state of one server, which may be stale')
    .option('--raw', 'print only the bytes of the value, without a line break')
    .option('--revision <n>', 'print the value as it was at this revision', parsePositive)
    .action((key: string, options: GetFlags) => get(context, key, options));
  program
    .command('put')
    .alias('set')
    .description('write a key')
    .argument('<key>')
    .argument('<value>', 'the value; `-` reads it from standard input')
    .option('--lease <id>', 'delete the key when this lease ends', parsePositive)
    .addOption(
      new Option('--ttl <time>', 'delete the key after this time, such as 30s')
        .argParser(timeParser({ minMs: 1, maxMs: Infinity }))
        .conflicts('lease'),
    )
    .option('--if-absent', 'only write the key if it does not exist; otherwise exit with 3')
    .option('--previous', 'also print the previous value')
    .action((key: string, value: string, options: PutFlags) => put(context, key, value, options));
  program
    .command('append')
    .description('append to the value of a key')
    .argument('<key>')
    .argument('<value>', 'the value; `-` reads it from standard input')
    .action((key: string, value: string) => append(context, key, value));
  program
    .command('del')
    .alias('delete')
    .description('delete a key, or all keys with a prefix')
    .usage('<key>\n       seaworthy del --prefix <prefix>\n       seaworthy del --all')
    .argument('[key]')
    .addOption(
      new Option('--prefix <prefix>', 'delete all keys that begin with this prefix').conflicts('all'),
    )
    .option('--all', 'delete every key of the store')
    .action((key: string | undefined, options: DeleteFlags) => del(context, key, options));
  program
    .command('cas')
    .description('compare-and-set: write a key if it has the expected value')
    .usage(
      '<key> <expected> <value>\n       seaworthy cas --absent <key> <value>\n' +
        '       seaworthy cas --revision <n> <key> <value>',
    )
    .argument('<key>')
    .argument('<expected>', 'the expected current value')
    .argument('[value]', 'the new value; `-` reads it from standard input')
    .addOption(
      new Option('--absent', 'only write the key if it does not exist; replaces <expected>').conflicts(
        'revision',
      ),
    )
    .option(
      '--revision <n>',
      'only write the key if its last change was at this revision; replaces <expected>',
      parseWhole,
    )
    .action((key: string, first: string, second: string | undefined, { absent, revision }: CasFlags) => {
      if (absent !== true && revision === undefined)
        return cas(context, key, first, required(second, 'value'));
      const flag = absent === true ? '--absent' : `--revision ${revision}`;
      if (second !== undefined)
        throw new UsageError(`${flag} takes no expected value: cas ${flag} <key> <value>`);
      return cas(context, key, revision === undefined ? null : { modRevision: revision }, first);
    });
  program
    .command('incr')
    .description('add to a number and print the result')
    .argument('<key>', 'a key that does not exist counts as 0')
    .argument('[by]', 'what to add (default: 1)', parseInteger)
    .action((key: string, by: number | undefined) => incr(context, key, by));
}

interface GetFlags {
  readonly serializable?: true;
  readonly raw?: true;
  readonly revision?: number;
}

async function get(context: CommandContext, key: string, flags: GetFlags): Promise<void> {
  const { serializable, raw, revision } = flags;
  const consistency = serializable === true ? 'serializable' : 'linearizable';
  const state = await context.client().get(key, { consistency, revision, signal: context.signal() });
  if (state !== null) {
    context.printer().value(key, state, raw);
    return;
  }
  context.printer().remark(`(no key ${quoted(key)})`, { key, value: null });
  context.exit(EXIT.no);
}

interface PutFlags {
  readonly lease?: number;
  readonly ttl?: number;
  readonly ifAbsent?: true;
  readonly previous?: true;
}

async function put(context: CommandContext, key: string, value: string, flags: PutFlags): Promise<void> {
  const bytes = await valueOf(context, value);
  const { ttl, ...others } = flags;
  // A time such as 16.1s is not a whole number of milliseconds in floating point.
  const options = { ...others, ttlMs: ttl === undefined ? ttl : Math.round(ttl), signal: context.signal() };
  const { revision, previous, succeeded, current = null } = await context.client().put(key, bytes, options);
  if (succeeded === false) {
    const object = { key, ok: false, revision, current: current === null ? null : describe(current) };
    context.printer().result(`refused: ${format(current, null)}, revision ${revision}`, object);
    context.exit(EXIT.no);
    return;
  }
  const words = `ok, revision ${revision}`;
  if (previous === undefined) {
    context.printer().result(words, { key, ok: true, revision });
    return;
  }
  const before = previous === null ? 'the key did not exist' : `the value was ${quoted(previous.text)}`;
  const object = { key, ok: true, revision, previous: describeOrNull(previous) };
  context.printer().result(`${words}; ${before}`, object);
}

async function append(context: CommandContext, key: string, value: string): Promise<void> {
  const bytes = await valueOf(context, value);
  const { revision } = await context.client().append(key, bytes, callOptions(context));
  context.printer().result(`ok, revision ${revision}`, { key, ok: true, revision });
}

interface DeleteFlags {
  readonly prefix?: string;
  readonly all?: true;
}

async function del(context: CommandContext, key: string | undefined, flags: DeleteFlags): Promise<void> {
  const { prefix, all } = flags;
  const printer = context.printer();
  if (prefix === undefined && all === undefined) {
    const { existed, revision } = await context.client().delete(required(key, 'key'), callOptions(context));
    const words = existed ? `deleted, revision ${revision}` : `nothing to delete, revision ${revision}`;
    printer.result(words, { key, existed, revision });
    return;
  }
  if (key !== undefined) throw new UsageError('del takes either a key, --prefix or --all');
  // An empty prefix is probably a variable that a script forgot to set.
  if (prefix === '')
    throw new UsageError('an empty prefix matches every key; to delete all keys, use del --all');
  const range = prefix === undefined ? {} : { prefix };
  const { deleted, revision } = await context
    .client()
    .deleteRange({ prefix: prefix ?? '' }, callOptions(context));
  const words = `deleted ${deleted} ${deleted === 1 ? 'key' : 'keys'}, revision ${revision}`;
  printer.result(words, { ...range, deleted, revision });
  if (deleted === 0) hintAtWildcard(context, prefix);
}

interface CasFlags {
  readonly absent?: true;
  readonly revision?: number;
}

async function cas(
  context: CommandContext,
  key: string,
  expected: string | Expected | null,
  value: string,
): Promise<void> {
  const bytes = await valueOf(context, value);
  const result = await context.client().cas(key, expected, bytes, callOptions(context));
  const { succeeded, revision, current } = result;
  const words = succeeded
    ? `ok, revision ${revision}`
    : `refused: ${format(current, expected)}, revision ${revision}`;
  const object = { key, succeeded, revision, current: current === null ? null : describe(current) };
  context.printer().result(words, object);
  if (!succeeded) context.exit(EXIT.no);
}

function format(current: StoredValue | null, expected: string | Expected | null): string {
  if (current === null) return 'the key does not exist';
  const value = `the value is ${quoted(current.text)}`;
  const isByRevision = typeof expected === 'object' && expected !== null;
  return isByRevision ? `${value} since revision ${current.modRevision}` : value;
}

async function incr(context: CommandContext, key: string, by: number | undefined): Promise<void> {
  const { value, revision } = await context.client().increment(key, by, callOptions(context));
  context.printer().result(String(value), { key, value, revision });
}

function describeOrNull(item: KeyValue | null): object | null {
  return item === null ? null : describeKey(item);
}

async function valueOf(context: CommandContext, value: string): Promise<Bytes> {
  return value === '-' ? await context.readStdin() : value;
}

function required(value: string | undefined, name: string): string {
  if (value === undefined) throw new UsageError(`missing required argument '${name}'`);
  return value;
}
