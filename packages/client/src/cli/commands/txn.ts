import type { Command } from 'commander';
import type { KeyValue } from '../../keys/key-value.ts';
import type { TransactionPart, TransactionResult } from '../../keys/transaction-results.ts';
import { decodeInput, encodingOption } from '../input/text-input.ts';
import { EXIT, UsageError } from '../io.ts';
import { describeKey, keyLine } from '../output/key-lines.ts';
import { describeBytes, inLine } from '../../text/safe-text.ts';
import type { CommandContext } from '../context.ts';
import { readTransaction } from './txn-reader.ts';

const HELP = `
The transaction is JSON. If all conditions hold, everything in "then" is done, otherwise everything in "else":
  seaworthy txn '{"if": [{"of": "a", "value": "1"}], "then": [{"put": "b", "value": "2"}]}'

Conditions: {"of": KEYS} with exists, value, version, createRevision, modRevision or lease, and optionally
"is": equal, notEqual, less or greater.
Actions: {"get": KEYS} {"put": KEY, "value": TEXT} {"append": KEY, "value": TEXT} {"increment": KEY, "by": N}
{"delete": KEYS}, or a transaction.
KEYS: a key, {"prefix": TEXT} or {"from": KEY, "to": KEY}
With "encoding": "base64" beside "then", all values are base64; with "keyEncoding": "base64", all keys.

Exit codes: 0 done; 1 failed; 2 invalid transaction; 3 the conditions did not hold.
After the error outcome_unknown, the transaction may have been applied, so check before you repeat it.`;

/** Adds `txn`. */
export function addTransactionCommand(program: Command, context: CommandContext): void {
  program
    .command('txn')
    .description('read and write several keys at once, if conditions hold')
    .argument('[transaction]', 'the transaction in JSON; default or `-`: read it from standard input')
    .addOption(encodingOption())
    .addHelpText('after', HELP)
    .action((transaction: string | undefined, { encoding }: { encoding?: string }) =>
      run(context, transaction ?? '-', encoding),
    );
}

async function run(
  context: CommandContext,
  transaction: string,
  encoding: string | undefined,
): Promise<void> {
  if (transaction !== '-' && encoding !== undefined)
    throw new UsageError('--encoding applies only to standard input; an argument is always UTF-8');
  const json =
    transaction === '-'
      ? await decodeInput(await context.readStdin(), 'standard input', encoding)
      : transaction;
  const plan = readTransaction(json);
  const result = await context.client().transaction(plan, { signal: context.signal() });
  context.printer().result(format(result), {
    succeeded: result.succeeded,
    revision: result.revision,
    results: result.results.map(describePart),
  });
  if (!result.succeeded) context.exit(EXIT.no);
}

function format({ succeeded, revision, results }: TransactionResult): string {
  const head = succeeded ? 'ok' : 'the conditions did not hold';
  return [`${head}, revision ${revision}`, ...results.flatMap(linesOf)].join('\n');
}

/** The text output for one action's result, without what the user already knows. */
function linesOf(part: TransactionPart): readonly string[] {
  switch (part.did) {
    case 'get': {
      if (part.items.length === 0) return [part.count === 0 ? '(no keys)' : counted(part.count, 'key')];
      return [...part.items.map(keyLine), ...(part.more ? ['(and more keys)'] : [])];
    }
    case 'put':
    case 'append':
      return part.previous === null ? [] : [`before: ${keyLine(part.previous)}`];
    case 'add':
      return [String(part.value)];
    case 'delete':
      return [
        `deleted ${counted(part.deleted, 'key')}`,
        ...part.previous.map((item) => `before: ${keyLine(item)}`),
      ];
    case 'choose':
      return part.results.flatMap(linesOf);
    case 'lease':
      return part.ttlMs === 0
        ? [`(no lease ${part.lease})`]
        : [`lease ${part.lease}: ${part.leftMs} ms left`, ...part.keys.map(inLine)];
    case 'leases':
      return part.leases.map(String);
    case 'compact':
      return [];
  }
}

function counted(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? '' : 's'}`;
}

function describePart(part: TransactionPart): object {
  const describeAll = (items: readonly KeyValue[]): readonly object[] => items.map(describeKey);
  switch (part.did) {
    case 'get':
      return { ...part, items: describeAll(part.items) };
    case 'put':
    case 'append':
      return { ...part, previous: part.previous === null ? null : describeKey(part.previous) };
    case 'delete':
      return { ...part, previous: describeAll(part.previous) };
    case 'choose':
      return { ...part, results: part.results.map(describePart) };
    case 'lease':
      return { ...part, keys: part.keys.map((key) => describeBytes('key', key)) };
    case 'add':
    case 'leases':
    case 'compact':
      return part;
  }
}
