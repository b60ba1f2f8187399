import { createReadStream } from 'node:fs';

import type { Command } from 'commander';
import type { Client } from '../../client.ts';
import { isSeaworthyError, SeaworthyError } from '../../errors.ts';
import type { CallOptions } from '../../options.ts';
import { decodeInput, encodingOption } from '../input/text-input.ts';
import { readAll, UsageError } from '../io.ts';
import { inLine } from '../output/safe-text.ts';
import { callOptions, type CommandContext } from '../context.ts';
import { exportKeys } from './export.ts';
import { readItems, type ExportedLease, type ImportItem, type Warn } from './import-reader.ts';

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
  readonly partial?: true;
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
  const skips = flags.skipExisting === true;
  // The input is parsed twice, because its bytes take much less memory than its items.
  const json = await readInput(context, file, flags.encoding);
  const read = (warn?: Warn): Iterable<ImportItem> => readItems(json, warn, flags);
  for (const item of checkItems(context, read, skips)) await checkSize(context, item);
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
    const writing = write(context.client(), item, leases, skips, callOptions(context)).then(
      (fate) => void counts[fate]++,
      (error: unknown) => void (failure ??= { line: item.line, error }),
    );
    pending.set(name, writing);
  }
  await finish();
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

/** Grants one new lease for each exported lease, when its first key is written. */
class LeaseCopies {
  readonly #client: Client;
  readonly #ids = new Map<string, Promise<number>>();

  constructor(client: Client) {
    this.#client = client;
  }

  copyOf({ id, ttlMs }: ExportedLease, options: CallOptions): Promise<number> {
    // The input may join exports of several clusters, whose leases have the same ids.
    const name = `${id} ${ttlMs}`;
    const copy = this.#ids.get(name) ?? this.#grant(ttlMs, options);
    this.#ids.set(name, copy);
    return copy;
  }

  async #grant(ttlMs: number, options: CallOptions): Promise<number> {
    const [granted] = (await this.#client.transaction({ then: [{ grant: ttlMs }] }, options)).results;
    if (granted?.did !== 'lease') throw new Error('a grant is answered with a lease');
    return granted.lease;
  }
}
