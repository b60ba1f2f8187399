import { createReadStream } from 'node:fs';
import { createInterface } from 'node:readline';

import type { Command } from 'commander';
import type { Client } from '../../client.ts';
import type { CallOptions } from '../../options.ts';
import { UsageError } from '../io.ts';
import { describeBytes } from '../output/printer.ts';
import { toJson } from '../output/safe-text.ts';
import type { CommandContext } from '../context.ts';

/** The maximum number of concurrent writes. */
const MAX_IN_FLIGHT = 512;
const MAX_BYTES_IN_FLIGHT = 8 * 1_048_576;

/** Adds `export` and `import`. */
export function addTransferCommands(program: Command, context: CommandContext): void {
  program
    .command('export')
    .description('print keys and values as JSON Lines; all, or those that begin with a prefix')
    .argument('[prefix]')
    .addHelpText(
      'after',
      '\nAll lines are of one revision. A key or value that is not text is printed as keyBase64 or\nvalueBase64.',
    )
    .action((prefix: string | undefined) => exportKeys(context, prefix));
  program
    .command('import')
    .description('write the keys of JSON Lines, as `export` prints them')
    .argument('[file]', 'default: standard input')
    .option('--skip-existing', 'do not overwrite existing keys')
    .action((file: string | undefined, { skipExisting = false }: { skipExisting?: boolean }) =>
      importKeys(context, file, skipExisting),
    );
}

async function exportKeys(context: CommandContext, prefix: string | undefined): Promise<void> {
  const signal = context.signal();
  const printer = context.printer();
  for await (const { keyBytes, value } of context.client().list({ prefix, signal })) {
    const line = (): object => ({ ...describeBytes('key', keyBytes), ...describeBytes('value', value) });
    await printer.line(() => toJson(line()), line, signal);
  }
}

async function importKeys(context: CommandContext, file: string | undefined, skips: boolean): Promise<void> {
  const client = context.client();
  const options = { signal: context.signal() };
  const counts = { written: 0, skipped: 0 };
  const pending = new Map<string, Promise<void>>();
  let pendingBytes = 0;
  let number = 0;
  let failure = null as { readonly number: number; readonly error: unknown } | null;
  const finish = async (): Promise<void> => {
    await Promise.all(pending.values());
    pending.clear();
    pendingBytes = 0;
    if (failure !== null) throw failure.error;
  };
  try {
    for await (const line of await linesOf(context, file)) {
      const own = ++number;
      if (line.trim() === '') continue;
      const item = itemIn(line, own);
      const name = Buffer.from(item.key).toString('latin1');
      // Concurrent writes may be reordered, so a repeated key waits for the earlier write.
      if (
        failure !== null ||
        pending.has(name) ||
        pending.size >= MAX_IN_FLIGHT ||
        pendingBytes >= MAX_BYTES_IN_FLIGHT
      )
        await finish();
      pendingBytes += line.length;
      const writing = write(client, item, skips, options).then(
        (wasWritten) => void counts[wasWritten ? 'written' : 'skipped']++,
        (error: unknown) => void (failure ??= { number: own, error }),
      );
      pending.set(name, writing);
    }
    await finish();
  } catch (error) {
    const at = failure?.number ?? number;
    await Promise.all(pending.values());
    context.stderr.write(
      `stopped near line ${at}; ${counts.written} keys are written. It is safe to import all again\n`,
    );
    throw error;
  }
  const left = counts.skipped === 0 ? '' : `, ${counts.skipped} existed`;
  context.printer().result(`wrote ${counts.written} ${counts.written === 1 ? 'key' : 'keys'}${left}`, counts);
}

async function linesOf(context: CommandContext, file: string | undefined): Promise<AsyncIterable<string>> {
  if (file === undefined || file === '-')
    return createInterface({ input: context.stdin(), crlfDelay: Infinity });
  const input = createReadStream(file);
  await new Promise<void>((resolve, reject) => {
    input.once('open', () => resolve());
    input.once('error', (error) => reject(new UsageError(error.message)));
  });
  return createInterface({ input, crlfDelay: Infinity });
}

interface Item {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
}

/** Says whether the key was written. */
async function write(
  client: Client,
  { key, value }: Item,
  skips: boolean,
  options: CallOptions,
): Promise<boolean> {
  if (skips) return (await client.cas(key, null, value, options)).succeeded;
  await client.put(key, value, options);
  return true;
}

function itemIn(line: string, number: number): Item {
  let fields: Record<string, unknown>;
  try {
    fields = JSON.parse(line.replace(/^\uFEFF/, '')) as Record<string, unknown>;
  } catch {
    throw new UsageError(`line ${number} is not JSON`);
  }
  const bytes = (name: string): Uint8Array => {
    const [text, encoded] = [fields?.[name], fields?.[`${name}Base64`]];
    if (typeof text === 'string') return Buffer.from(text);
    if (typeof encoded === 'string' && /[^\w+/=\s-]/.test(encoded))
      throw new UsageError(`line ${number}: ${name}Base64 is not base64`);
    if (typeof encoded === 'string') return Buffer.from(encoded, 'base64');
    throw new UsageError(`line ${number} has no ${name}: expected {"key": "a", "value": "1"}`);
  };
  return { key: bytes('key'), value: bytes('value') };
}
