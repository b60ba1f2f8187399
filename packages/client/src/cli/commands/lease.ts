import { setTimeout } from 'node:timers/promises';
import type { Command } from 'commander';
import { isSeaworthyError } from '../../errors.ts';
import type { TransactionPart } from '../../keys/transaction-results.ts';
import { MAX_TIMER_MS } from '../../options.ts';
import { untilInterrupted } from '../interruption.ts';
import { EXIT } from '../io.ts';
import { parsePositive } from '../numbers.ts';
import { describeBytes, inLine } from '../../text/safe-text.ts';
import { formatDuration, timeParser } from '../times.ts';
import type { CommandContext } from '../context.ts';

type LeaseState = Extract<TransactionPart, { did: 'lease' }>;

/** Adds the lease commands. */
export function addLeaseCommands(program: Command, context: CommandContext): void {
  const lease = program
    .command('lease')
    .description('manage leases, whose keys are deleted unless the lease is renewed')
    .addHelpText(
      'after',
      '\nKeys that are written with `put --lease <id>` are deleted when the lease ends:\n' +
        '  id=$(seaworthy lease grant 30s)\n' +
        '  seaworthy put --lease $id workers/7 ready\n' +
        '  seaworthy lease keep $id',
    );
  lease
    .command('grant')
    .description('create a lease and print its id')
    .argument('<ttl>', 'the lease expires if it is not renewed within this time, such as 30s', timeParser())
    .action((ttlMs: number) => grant(context, ttlMs));
  lease
    .command('renew')
    .description('reset a lease to its full time to live')
    .argument('<id>', ID, parsePositive)
    .action((id: number) => renew(context, id));
  lease
    .command('revoke')
    .description('end a lease and delete its keys')
    .argument('<id>', ID, parsePositive)
    .action((id: number) => revoke(context, id));
  lease
    .command('show')
    .description('print the remaining time and the keys of a lease')
    .argument('<id>', ID, parsePositive)
    .action((id: number) => show(context, id));
  lease
    .command('list')
    .description('print the ids of all leases')
    .action(() => list(context));
  lease
    .command('keep')
    .description('renew a lease until Ctrl-C')
    .argument('<id>', ID, parsePositive)
    .action((id: number) => keep(context, id));
}

const ID = 'id of the lease';

async function grant(context: CommandContext, ttl: number): Promise<void> {
  const ttlMs = Math.ceil(ttl);
  const { lease } = await sendAction(context, { grant: ttlMs });
  context.printer().result(String(lease), { lease, ttlMs });
}

async function renew(context: CommandContext, id: number): Promise<void> {
  report(context, await sendAction(context, { renew: id }));
}

async function revoke(context: CommandContext, id: number): Promise<void> {
  try {
    const { keys } = await sendAction(context, { revoke: id });
    const deleted = `${keys.length} ${keys.length === 1 ? 'key' : 'keys'}`;
    context.printer().result(`lease ${id} ended, ${deleted} deleted`, { lease: id, deleted: keys.length });
  } catch (error) {
    if (!isSeaworthyError(error) || error.code !== 'lease_not_found') throw error;
    reportMissing(context, id);
  }
}

async function show(context: CommandContext, id: number): Promise<void> {
  report(context, await sendAction(context, { lease: id, keys: true }));
}

async function list(context: CommandContext): Promise<void> {
  const printer = context.printer();
  for (const lease of await context.client().leases({ signal: context.signal() }))
    await printer.line(
      () => String(lease),
      () => ({ lease }),
    );
}

/** Renewals per TTL. */
const RENEWALS = 3;
const RETRY_MS = 200;

async function keep(context: CommandContext, id: number): Promise<void> {
  let endsAt = performance.now();
  let isKept = false;
  await untilInterrupted(context, async (signal) => {
    for (;;) {
      const sentAt = performance.now();
      try {
        const state = await sendAction(context, { renew: id }, signal);
        if (state.ttlMs === 0) return reportMissing(context, id);
        if (!isKept) report(context, state);
        isKept = true;
        endsAt = sentAt + state.ttlMs;
        const untilDueMs = Math.max(0, sentAt + state.ttlMs / RENEWALS - performance.now());
        await setTimeout(Math.min(untilDueMs, MAX_TIMER_MS), undefined, { signal });
      } catch (error) {
        // Retry for as long as the lease may still be valid. The cluster may be without a leader for a while, and
        // renewing twice is harmless.
        const mayRetry = isSeaworthyError(error) && (error.retryable || error.outcome === 'unknown');
        if (!mayRetry || performance.now() >= endsAt) throw error;
        await setTimeout(RETRY_MS, undefined, { signal });
      }
    }
  });
}

type LeaseAction =
  { readonly grant: number } | { renew: number } | { revoke: number } | { lease: number; keys: true };

async function sendAction(
  context: CommandContext,
  action: LeaseAction,
  signal: AbortSignal | undefined = context.signal(),
): Promise<LeaseState> {
  const { results } = await context.client().transaction({ then: [action] }, { signal });
  return results[0] as LeaseState;
}

function report(context: CommandContext, { lease, ttlMs, leftMs, keys }: LeaseState): void {
  if (ttlMs === 0) return reportMissing(context, lease);
  const head = `lease ${lease}: ${formatDuration(leftMs)} of ${formatDuration(ttlMs)} left`;
  const names = keys.map((key) => describeBytes('key', key));
  context.printer().result([head, ...keys.map(inLine)].join('\n'), { lease, ttlMs, leftMs, keys: names });
}

function reportMissing(context: CommandContext, lease: number): void {
  context.printer().remark(`(no lease ${lease})`, { lease, ttlMs: 0, leftMs: 0, keys: [] });
  context.exit(EXIT.no);
}
