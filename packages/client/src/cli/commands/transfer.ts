import { createReadStream } from 'node:fs';

import { Option, type Command } from 'commander';
import type { Client } from '../../client.ts';
import { isSeaworthyError, SeaworthyError } from '../../errors.ts';
import type { CallOptions } from '../../options.ts';
import { decodeInput, encodingOption } from '../input/text-input.ts';
import { readAll, UsageError } from '../io.ts';
import { inLine } from '../../text/safe-text.ts';
import { callOptions, type CommandContext } from '../context.ts';
import { exportKeys } from './export.ts';
import { readItems, type ImportItem, type Warn } from './import-reader.ts';
import { replaceKeys, withinPrefix } from './import-replace.ts';
import { LeaseCopies } from './lease-copies.ts';
import { writeConcurrently } from './write-concurrently.ts';

/**
 * The maximum number of keys that are remembered in order to detect repeated keys. A `Map` holds at most 2^24 entries.
 */
const MAX_REMEMBERED_KEYS = 10_000_000;
const MAX_WARNINGS = 20;

interface ImportFlags {
  readonly skipExisting?: true;
  readonly partial?: true;
  readonly replace?: string;
  readonly yes?: true;
  readonly encoding?: string;
}

/** What became of a key. */
type Fate = 'written' | 'skipped' | 'expired';

/** Adds `export` and `import`. */
export function addTransferCommands(program: Command, context: CommandContext): void {
  program
    .command('export')
    .description('print all keys, or those with a prefix, and their values as JSON Lines')
    .argument('[prefix]')
    .addHelpText(
      'after',
      '\nAll keys are read at one revision. A key or value that is not text is printed as keyBase64 or\nvalueBase64. A key that expires has its lease and the time that is left, as ttlMs.',
    )
    .action((prefix: string | undefined) => exportKeys(context, prefix));
  program
    .command('import')
    .description('write keys and values from JSON Lines, in the format that `export` prints')
    .argument('[file]', 'default: standard input')
    .option('--skip-existing', 'do not overwrite existing keys')
    .option(
      '--partial',
      'accept empty input, an export that was cut off, or a listing that has further pages',
    )
    .addOption(
      new Option(
        '--replace <prefix>',
        'make the keys with this prefix equal to the input, deleting those that it lacks; only shows the changes unless you add --yes',
      ).conflicts(['partial', 'skipExisting']),
    )
    .option('--yes', 'make the changes that --replace shows')
    .addOption(encodingOption())
    .addHelpText(
      'after',
      '\nAlso reads a JSON array, and the listings of the HTTP API. The whole input is checked before the\n' +
        'first key is written.',
    )
    .action((file: string | undefined, flags: ImportFlags) => importKeys(context, file, flags));
}

async function importKeys(
  context: CommandContext,
  file: string | undefined,
  flags: ImportFlags,
): Promise<void> {
  const { replace: prefix, partial = false, skipExisting: skips = false, yes = false } = flags;
  if (yes && prefix === undefined)
    throw new UsageError('--yes only confirms --replace; without --replace, import writes at once');
  // The input is parsed twice, because its bytes take much less memory than its items.
  const json = await readInput(context, file, flags.encoding);
  const read = (warn?: Warn): Iterable<ImportItem> =>
    prefix === undefined
      ? readItems(json, warn, { partial })
      : withinPrefix(prefix, readItems(json, warn, { replaces: true }));
  for (const item of checkItems(context, read, skips)) await checkSize(context, item);
  if (prefix !== undefined) return await replaceKeys(context, prefix, read(), yes);
  const { expired, ...counts } = await writeItems(context, read(), skips);
  const left = `${counts.skipped === 0 ? '' : `, ${counts.skipped} existed`}${expired === 0 ? '' : `, ${expired} expired meanwhile`}`;
  context.printer().result(`wrote ${counts.written} ${counts.written === 1 ? 'key' : 'keys'}${left}`, {
    ...counts,
    ...(expired === 0 ? {} : { expired }),
  });
}

async function readInput(
  context: CommandContext,
  file: string | undefined,
  encoding: string | undefined,
): Promise<Buffer> {
  if (file === undefined || file === '-')
    return await decodeInput(await readAll(context.stdin()), 'standard input', encoding);
  const bytes = await readAll(createReadStream(file)).catch((error: unknown) => {
    throw new UsageError((error as Error).message);
  });
  return await decodeInput(bytes, file, encoding);
}

/** Validates all items and prints the warnings; returns those with the longest key and the longest value. */
function checkItems(
  context: CommandContext,
  read: (warn: Warn) => Iterable<ImportItem>,
  skips: boolean,
): Set<ImportItem> {
  const warnings = new Map<string, { readonly message: string; more: number }>();
  const warn: Warn = (topic, message) => {
    const first = warnings.get(topic);
    if (first !== undefined) first.more++;
    else if (warnings.size < MAX_WARNINGS) warnings.set(topic, { message, more: 0 });
  };
  const lines = new Map<string, number>();
  const longest: { key?: ImportItem; value?: ImportItem } = {};
  for (const item of read(warn)) {
    const name = item.key.toString('latin1');
    const earlier = lines.get(name);
    if (earlier !== undefined) {
      const winner = skips ? 'first' : 'last';
      warn(
        'repeated',
        `line ${item.line} repeats the key ${inLine(item.key)} of line ${earlier}; the ${winner} one counts`,
      );
    } else if (lines.size < MAX_REMEMBERED_KEYS) lines.set(name, item.line);
    for (const part of ['key', 'value'] as const)
      if (item[part].length > (longest[part]?.[part].length ?? 0)) longest[part] = item;
  }
  for (const { message, more } of warnings.values())
    context.stderr.write(`warning: ${message}${more === 0 ? '' : ` (and ${more} more)`}\n`);
  return new Set(Object.values(longest));
}

/**
 * Has the cluster check an item against its size limits without writing it. The put is in the `else` branch of a
 * transaction, which the cluster validates but never runs.
 */
async function checkSize(context: CommandContext, { key, value, line }: ImportItem): Promise<void> {
  try {
    await context.client().transaction({ else: [{ put: key, value }] }, callOptions(context));
  } catch (error) {
    if (!isSeaworthyError(error)) throw error;
    // A transaction has limits that a single write does not have.
    if (error.code === 'transaction_too_large') return;
    if (!['key_too_long', 'value_too_large', 'frame_too_large'].includes(error.code)) throw error;
    throw new SeaworthyError(error.code, `line ${line}: ${error.message}`);
  }
}

async function writeItems(
  context: CommandContext,
  items: Iterable<ImportItem>,
  skips: boolean,
): Promise<Record<Fate, number>> {
  const counts = { written: 0, skipped: 0, expired: 0 };
  const leases = new LeaseCopies(context.client());
  const failure = await writeConcurrently(items, async (item) => {
    const fate = await write(context.client(), item, leases, skips, callOptions(context));
    counts[fate]++;
  });
  if (failure !== null) {
    context.stderr.write(
      `stopped near line ${failure.item.line}; ${counts.written} keys are written. It is safe to run the whole import again\n`,
    );
    throw failure.error;
  }
  return counts;
}

async function write(
  client: Client,
  { key, value, lease }: ImportItem,
  leases: LeaseCopies,
  skips: boolean,
  call: CallOptions,
): Promise<Fate> {
  const options = lease === null ? call : { ...call, lease: await leases.copyOf(lease, call) };
  try {
    if (skips) return (await client.cas(key, null, value, options)).succeeded ? 'written' : 'skipped';
    await client.put(key, value, options);
    return 'written';
  } catch (error) {
    if (isSeaworthyError(error) && error.code === 'lease_not_found') return 'expired';
    throw error;
  }
}
