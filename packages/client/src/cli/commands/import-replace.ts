// `import --replace` makes the keys with a prefix equal to the input. It first lists those keys at one revision and plans
// the changes. The changes may be too many for one transaction, so each is a transaction of its own, which takes effect
// only if its key is still as it was listed.
import type { Client } from '../../client.ts';
import { isSeaworthyError, SeaworthyError } from '../../errors.ts';
import type { CallOptions } from '../../options.ts';
import { callOptions, type CommandContext } from '../context.ts';
import { UsageError } from '../io.ts';
import { describeBytes, inLine, quoted } from '../../text/safe-text.ts';
import { planChanges, type Change, type Plan } from './import-plan.ts';
import type { ImportItem } from './import-reader.ts';
import { LeaseCopies } from './lease-copies.ts';
import { hintAtWildcard } from './wildcard-hint.ts';
import { writeConcurrently } from './write-concurrently.ts';

/** What became of a change: it was made, its key's new lease ended first, or somebody else changed its key first. */
type Fate = Change['action'] | 'expired' | 'conflict';
type Counts = Record<Fate, number>;

/** Passes the items on, and throws a {@link UsageError} at the first key that does not begin with `prefix`. */
export function* withinPrefix(prefix: string, items: Iterable<ImportItem>): Generator<ImportItem> {
  const start = Buffer.from(prefix);
  for (const item of items) {
    if (!start.equals(item.key.subarray(0, start.length)))
      throw new UsageError(
        `line ${item.line}: the key ${inLine(item.key)} is outside the prefix ${quoted(prefix)} of --replace`,
      );
    yield item;
  }
}

/** Prints the changes that make the keys with `prefix` equal to `input`, and makes them if `isConfirmed`. */
export async function replaceKeys(
  context: CommandContext,
  prefix: string,
  input: Iterable<ImportItem>,
  isConfirmed: boolean,
): Promise<void> {
  const listing = context.client().list({ prefix, raw: true, signal: context.signal() });
  const plan = await planChanges(input, listing);
  if (plan.changes.length + plan.unchanged === 0) hintAtWildcard(context, prefix);
  await (isConfirmed ? carryOut(context, plan) : preview(context, plan));
}

async function preview(context: CommandContext, plan: Plan): Promise<void> {
  const counts = await printChanges(context, plan, ({ action }) => action);
  context
    .printer()
    .result(
      `would add ${keys(counts.add)}, change ${counts.change} and delete ${counts.delete}; ${plan.unchanged} unchanged\n` +
        `nothing was changed${plan.changes.length === 0 ? '' : '; to make these changes, add --yes'}`,
      summaryOf(plan, counts, false),
    );
}

async function carryOut(context: CommandContext, plan: Plan): Promise<void> {
  const fates = new Map<Change, Fate>();
  const leases = new LeaseCopies(context.client());
  const write = async (change: Change): Promise<void> => {
    fates.set(change, await apply(context.client(), change, leases, callOptions(context)));
  };
  const deletions = plan.changes.filter(({ action }) => action === 'delete');
  const puts = plan.changes.filter(({ action }) => action !== 'delete');
  // The deletions come first, because a full store has no room for the puts before then.
  const failure = (await writeConcurrently(deletions, write)) ?? (await writeConcurrently(puts, write));
  // A reader that closes the pipe early, such as `head`, ends this process. So the changes are printed only after all of
  // them are made, and after any trouble is reported.
  const conflicts = [...fates.values()].filter((fate) => fate === 'conflict').length;
  if (conflicts > 0)
    context.stderr.write(`warning: left ${keys(conflicts)} alone that somebody else changed\n`);
  if (failure !== null)
    context.stderr.write(
      `stopped near the key ${inLine(failure.item.key)}, before all changes were made. It is safe to run the whole import again\n`,
    );
  const counts = await printChanges(context, plan, (change) => fates.get(change));
  const expired = counts.expired === 0 ? '' : `, ${counts.expired} expired meanwhile`;
  context
    .printer()
    .result(
      `added ${keys(counts.add)}, changed ${counts.change} and deleted ${counts.delete}; ${plan.unchanged} unchanged${expired}`,
      summaryOf(plan, counts, true),
    );
  if (failure !== null) throw failure.error;
  if (conflicts > 0)
    throw new SeaworthyError(
      'condition_failed',
      'the keys marked "conflict" changed during the import. To see what still differs, run it again without --yes',
    );
}

async function apply(client: Client, change: Change, leases: LeaseCopies, call: CallOptions): Promise<Fate> {
  const { key, listed } = change;
  const isAsListed = [{ of: key, modRevision: listed.modRevision }];
  const remove = async (fate: Fate): Promise<Fate> =>
    (await client.transaction({ if: isAsListed, then: [{ delete: key }] }, call)).succeeded
      ? fate
      : 'conflict';
  if (change.action === 'delete') return await remove('delete');
  const lease = change.lease === null ? undefined : await leases.copyOf(change.lease, call);
  try {
    const put = { put: key, value: change.value, lease };
    const { succeeded } = await client.transaction({ if: isAsListed, then: [put] }, call);
    return succeeded ? change.action : 'conflict';
  } catch (error) {
    if (!isSeaworthyError(error) || error.code !== 'lease_not_found') throw error;
    // The key would have ended with its new lease, so its old value must not remain.
    return await remove('expired');
  }
}

/** Prints a line for each change that has a fate, and counts the fates. */
async function printChanges(
  context: CommandContext,
  { changes }: Plan,
  fateOf: (change: Change) => Fate | undefined,
): Promise<Counts> {
  const counts = { add: 0, change: 0, delete: 0, expired: 0, conflict: 0 };
  const printer = context.printer();
  for (const change of changes) {
    const action = fateOf(change);
    if (action === undefined) continue;
    counts[action]++;
    const { lease } = change.listed;
    await printer.line(
      () => `${action}\t${inLine(change.key)}${lease === 0 ? '' : `\t(lease ${lease})`}`,
      () => ({ action, ...describeBytes('key', change.key), lease }),
      context.signal(),
    );
  }
  return counts;
}

function summaryOf({ unchanged }: Plan, counts: Counts, isConfirmed: boolean): object {
  const { add: added, change: changed, delete: deleted, expired, conflict: conflicts } = counts;
  return { preview: !isConfirmed, added, changed, deleted, unchanged, expired, conflicts };
}

function keys(count: number): string {
  return `${count} ${count === 1 ? 'key' : 'keys'}`;
}
