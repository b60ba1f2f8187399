import { createReadStream } from 'node:fs';

import type { Command } from 'commander';
import type { Client } from '../../client.ts';
import { isSeaworthyError, SeaworthyError } from '../../errors.ts';
import type { CallOptions } from '../../options.ts';
import { decodeInput, encodingOption } from '../input/text-input.ts';
import { readAll, UsageError } from '../io.ts';
import { describeBytes } from '../output/printer.ts';
import { inLine, toJson } from '../output/safe-text.ts';
import { callOptions, type CommandContext } from '../context.ts';
import { readItems, type ImportItem, type Warn } from './import-reader.ts';
import { hintAtWildcard } from './wildcard-hint.ts';

/** The maximum number of concurrent writes. */
const MAX_IN_FLIGHT = 512;
const MAX_BYTES_IN_FLIGHT = 8 * 1_048_576;
/**
 * The maximum number of keys that are remembered in order to detect repeated keys. A `Map` holds at most 2^24 entries.
 */
const MAX_REMEMBERED_KEYS = 10_000_000;
const MAX_WARNINGS = 20;

interface ImportFlags {
  readonly skipExisting?: true;
  readonly encoding?: string;
}

/** Adds `export` and `import`. */
export function addTransferCommands(program: Command, context: CommandContext): void {
  program
    .command('export')
    .description('print all keys, or those with a prefix, and their values as JSON Lines')
    .argument('[prefix]')
    .addHelpText(
      'after',
      '\nAll keys are read at one revision. A key or value that is not text is printed as keyBase64 or\nvalueBase64.',
    )
    .action((prefix: string | undefined) => exportKeys(context, prefix));
  program
    .command('import')
    .description('write keys and values from JSON Lines, in the format that `export` prints')
    .argument('[file]', 'default: standard input')
    .option('--skip-existing', 'do not overwrite existing keys')
    .addOption(encodingOption())
    .addHelpText(
      'after',
      '\nAlso reads a JSON array, and the listings of the HTTP API. The whole input is checked before the\n' +
        'first key is written.',
    )
    .action((file: string | undefined, flags: ImportFlags) => importKeys(context, file, flags));
}

async function exportKeys(context: CommandContext, prefix: string | undefined): Promise<void> {
  const signal = context.signal();
  const printer = context.printer();
  let isEmpty = true;
  for await (const { keyBytes, value } of context.client().list({ prefix, signal, raw: true })) {
    isEmpty = false;
    const line = (): object => ({ ...describeBytes('key', keyBytes), ...describeBytes('value', value) });
    await printer.line(() => toJson(line()), line, signal);
  }
  if (isEmpty) hintAtWildcard(context, prefix);
}

async function importKeys(
  context: CommandContext,
  file: string | undefined,
  flags: ImportFlags,
): Promise<void> {
  const skips = flags.skipExisting === true;
  // The input is parsed twice, because its bytes take much less memory than its items.
  const json = await readInput(context, file, flags.encoding);
  for (const item of checkItems(context, json, skips)) await checkSize(context, item);
  const counts = await writeItems(context, readItems(json), skips);
  const left = counts.skipped === 0 ? '' : `, ${counts.skipped} existed`;
  context.printer().result(`wrote ${counts.written} ${counts.written === 1 ? 'key' : 'keys'}${left}`, counts);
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
function checkItems(context: CommandContext, json: Buffer, skips: boolean): Set<ImportItem> {
  const warnings = new Map<string, { readonly message: string; more: number }>();
  const warn: Warn = (topic, message) => {
    const first = warnings.get(topic);
    if (first !== undefined) first.more++;
    else if (warnings.size < MAX_WARNINGS) warnings.set(topic, { message, more: 0 });
  };
  const lines = new Map<string, number>();
  const longest: { key?: ImportItem; value?: ImportItem } = {};
  for (const item of readItems(json, warn)) {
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
): Promise<{ written: number; skipped: number }> {
  const counts = { written: 0, skipped: 0 };
  const pending = new Map<string, Promise<void>>();
  let pendingBytes = 0;
  let failure = null as { readonly line: number; readonly error: unknown } | null;
  const finish = async (): Promise<void> => {
    await Promise.all(pending.values());
    pending.clear();
    pendingBytes = 0;
    if (failure === null) return;
    context.stderr.write(
      `stopped near line ${failure.line}; ${counts.written} keys are written. It is safe to run the whole import again\n`,
    );
    throw failure.error;
  };
  for (const item of items) {
    const name = item.key.toString('latin1');
    // Concurrent writes may be reordered, so a repeated key waits for the earlier write.
    if (pending.has(name) || pending.size >= MAX_IN_FLIGHT || pendingBytes >= MAX_BYTES_IN_FLIGHT)
      await finish();
    pendingBytes += item.key.length + item.value.length;
    const writing = write(context.client(), item, skips, callOptions(context)).then(
      (wasWritten) => void counts[wasWritten ? 'written' : 'skipped']++,
      (error: unknown) => void (failure ??= { line: item.line, error }),
    );
    pending.set(name, writing);
  }
  await finish();
  return counts;
}

/** Writes one item, and returns whether the key was written. */
async function write(
  client: Client,
  { key, value }: ImportItem,
  skips: boolean,
  options: CallOptions,
): Promise<boolean> {
  if (skips) return (await client.cas(key, null, value, options)).succeeded;
  await client.put(key, value, options);
  return true;
}
