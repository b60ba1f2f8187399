import { Option, type Command } from 'commander';
import { isSeaworthyError, SeaworthyError } from '../../errors.ts';
import { MIN_SILENCE_MS } from '../../keys/validate.ts';
import { untilInterrupted } from '../interruption.ts';
import { UsageError } from '../io.ts';
import { parsePositive } from '../numbers.ts';
import { describeEvent, describeKey, eventLine, keyLine } from '../output/key-lines.ts';
import { describeBytes, inLine } from '../../text/safe-text.ts';
import { timeParser } from '../times.ts';
import type { CommandContext } from '../context.ts';
import { hintAtWildcard } from './wildcard-hint.ts';

/** Adds the commands for ranges of keys. */
export function addRangeCommands(program: Command, context: CommandContext): void {
  program
    .command('list')
    .description('list all keys, or those with a prefix, in order and with their values')
    .argument('[prefix]')
    .option('--from <key>', 'start at this key')
    .option('--to <key>', 'end before this key')
    .option('--limit <n>', 'maximum number of keys', parsePositive)
    .option('--reverse', 'list the keys in reverse order')
    .option('--keys-only', 'print the keys without their values')
    .option('--revision <n>', 'list the keys as they were at this revision', parsePositive)
    .addOption(
      new Option('--count', 'print only the number of keys').conflicts(['limit', 'reverse', 'keysOnly']),
    )
    .addHelpText('after', `\nPrints a line per key: the key, a tab and the value. ${QUOTING}`)
    .action((prefix: string | undefined, options: ListFlags) => list(context, prefix, options));
  program
    .command('keys', { hidden: true })
    .argument('[prefix]')
    .action((prefix: string | undefined) => list(context, prefix, { keysOnly: true }));
  program
    .command('watch')
    .description('print changes of keys as they happen, until Ctrl-C')
    .argument('[prefix]', 'watch only keys that begin with this prefix')
    .option('--key <key>', 'watch only this key')
    .option('--since <revision>', 'begin with the changes of this revision', parsePositive)
    .option('--previous', 'also print the value before the change')
    .option(
      '--max-silence <time>',
      'fail if no server serves the watch for this long (default: 30s)',
      timeParser({ minMs: MIN_SILENCE_MS }),
    )
    .addHelpText('after', `\nPrints a line per change: revision, put or delete, key and value. ${QUOTING}`)
    .action((prefix: string | undefined, options: WatchFlags) => watch(context, prefix, options));
}

const QUOTING = 'Text with line breaks or\ncontrol characters is quoted as in JSON.';

interface ListFlags {
  readonly from?: string;
  readonly to?: string;
  readonly limit?: number;
  readonly reverse?: true;
  readonly keysOnly?: true;
  readonly revision?: number;
  readonly count?: true;
}

async function list(context: CommandContext, prefix: string | undefined, flags: ListFlags): Promise<void> {
  const { count, ...options } = flags;
  if (prefix !== undefined && (options.from !== undefined || options.to !== undefined))
    throw new UsageError('list takes either a prefix, or --from and --to');
  const printer = context.printer();
  const range = { ...options, prefix, signal: context.signal() };
  if (count === true) {
    const { from, to, revision, signal } = range;
    const keys = await context.client().count({ prefix, from, to, revision, signal });
    printer.result(String(keys), { count: keys });
    if (keys === 0) hintAtWildcard(context, prefix);
    return;
  }
  let isEmpty = true;
  for await (const item of context.client().list({ ...range, raw: true })) {
    isEmpty = false;
    if (options.keysOnly === true)
      await printer.line(
        () => inLine(item.keyBytes),
        () => describeBytes('key', item.keyBytes),
        range.signal,
      );
    else
      await printer.line(
        () => keyLine(item),
        () => describeKey(item),
        range.signal,
      );
  }
  if (isEmpty) hintAtWildcard(context, prefix);
}

interface WatchFlags {
  readonly key?: string;
  readonly since?: number;
  readonly previous?: true;
  readonly maxSilence?: number;
}

async function watch(context: CommandContext, prefix: string | undefined, flags: WatchFlags): Promise<void> {
  const { maxSilence: maxSilenceMs, ...options } = flags;
  const { previous = false } = options;
  if (prefix !== undefined && flags.key !== undefined)
    throw new UsageError('watch takes either a prefix or --key');
  hintAtWildcard(context, prefix);
  const printer = context.printer();
  await untilInterrupted(context, async (signal) => {
    try {
      for await (const event of context.client().watch({ ...options, maxSilenceMs, prefix, signal }))
        await printer.line(
          () => eventLine(event, previous),
          () => describeEvent(event, previous),
          signal,
        );
    } catch (error) {
      throw signal.aborted ? error : withAdvice(error);
    }
  });
}

function withAdvice(error: unknown): unknown {
  if (!isSeaworthyError(error) || error.code !== 'compacted' || error.since === undefined) return error;
  const { message, since } = error;
  const advice = `changes were missed. List the keys again, then watch --since ${since}`;
  return new SeaworthyError('compacted', `${message}; ${advice}`, { since });
}
