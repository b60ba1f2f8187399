import { hostname } from 'node:os';
import type { Command } from 'commander';
import { messageOf, SeaworthyError } from '../../errors.ts';
import type { KeyValue } from '../../keys/key-value.ts';
import { Lease } from '../../keys/lease.ts';
import { Lock, type LockOptions } from '../../keys/lock.ts';
import { systemClock } from '../../system/clock.ts';
import { linkSignals } from '../../util/abort.ts';
import { untilInterrupted } from '../interruption.ts';
import { EXIT, UsageError } from '../io.ts';
import { describeBytes, inLine, printable, quoted } from '../../text/safe-text.ts';
import { TerminalLine } from '../output/terminal-line.ts';
import { exitCodeOf, reachesChildren } from '../signals.ts';
import { leaseDeadlines } from '../subprocess/lease-deadlines.ts';
import { SpawnError, supervise } from '../subprocess/supervise.ts';
import { timeParser } from '../times.ts';
import type { CommandContext } from '../context.ts';

const TTL = 'release it if this process does not renew it within this time (default: 10s)';

/** The default value of the lock's key, which identifies this process to other clients. */
const SELF = `${hostname()}:${process.pid}`;

/** Adds `lock` and `elect`. */
export function addLockCommands(program: Command, context: CommandContext): void {
  program
    .command('lock')
    .description('run a command while holding a lock')
    .usage('[options] <name> [-- <command> [args...]]')
    .argument('<name>')
    .argument('[command...]', 'without a command, the lock is held until Ctrl-C')
    .option('--ttl <time>', TTL, timeParser())
    .addHelpText(
      'after',
      '\nWaits until the lock is free or --timeout has passed. The command gets SEAWORTHY_LOCK_KEY and\n' +
        'SEAWORTHY_LOCK_TOKEN, a number that is higher for every later holder.\nThe command is stopped before the lock can expire, and if the lock is lost.\n' +
        'The lock is freed when the command and all processes that it started have ended.\n' +
        '\nExit codes: the exit code of the command; 126 or 127 if it cannot be run;\n1 if the lock was not acquired, or was lost; 130 if interrupted.\n' +
        'With --timeout 0 it does not wait, and exits with 3 if the lock is taken.',
    )
    .action((name: string, command: readonly string[], { ttl }: TtlFlag) =>
      lock(context, name, command, ttl),
    );
  program
    .command('elect')
    .description('become the leader of a group, or watch who leads it')
    .argument('<name>', 'name of the group')
    .argument('[value]', 'what others see of this member (default: host name and process id)')
    .option('--ttl <time>', TTL, timeParser())
    .option('--observe', 'print the leader, and each new one, until Ctrl-C')
    .action((name: string, value: string | undefined, { observe, ttl }: ElectFlags) =>
      observe === true ? watchLeader(context, name, value) : elect(context, name, value, ttl),
    );
}

interface TtlFlag {
  readonly ttl?: number;
}

interface ElectFlags extends TtlFlag {
  readonly observe?: true;
}

async function lock(
  context: CommandContext,
  name: string,
  [command, ...args]: readonly string[],
  ttlMs: number | undefined,
): Promise<void> {
  await withLock(context, name, { ttlMs, value: SELF }, async (held) => {
    if (command === undefined) {
      await hold(context, name, held, 'holding', 'releases it');
      return;
    }
    context.exit(await runHolding(context, name, held, command, args));
  });
}

/** Runs the command, and stops it early enough that it has ended before another client can get the lock. */
async function runHolding(
  context: CommandContext,
  name: string,
  held: Held,
  command: string,
  args: readonly string[],
): Promise<number> {
  const { key, token } = held.lock;
  const lease = Lock.leaseOf(held.lock);
  const deadlines = leaseDeadlines(systemClock, lease.ttlMs, () => Lease.leftMs(lease));
  const { signal: lost, unlink } = linkSignals(held.lock.signal, deadlines.terminate);
  const checkStillHeld = (): void => {
    checkNotLost(held.lock, `no longer holding ${name}`);
    if (deadlines.terminate.aborted)
      throw new SeaworthyError(
        'lease_not_found',
        `no longer holding ${name}: its lease could not be renewed in time; a longer --ttl outlasts longer outages`,
      );
  };
  try {
    checkStillHeld();
    const code = await supervise(command, args, {
      env: { ...process.env, SEAWORTHY_LOCK_KEY: key, SEAWORTHY_LOCK_TOKEN: String(token) },
      ownsTerminal: context.ownsTerminal,
      lost,
      overdue: deadlines.kill,
      onStart: (forward) => {
        held.receive = (signal) => forward(signal, context.ownsTerminal && reachesChildren(signal));
      },
    });
    checkStillHeld();
    return code;
  } finally {
    deadlines.cancel();
    unlink();
  }
}

async function elect(
  context: CommandContext,
  name: string,
  value: string | undefined,
  ttlMs: number | undefined,
): Promise<void> {
  await withLock(context, name, { ttlMs, value: value ?? SELF }, (held) =>
    hold(context, name, held, 'leading', 'resigns'),
  );
}

/** A held lock and its signal handling. */
interface Held {
  readonly lock: Lock;
  /** Aborted when the process receives a signal, unless `receive` is set. */
  readonly stop: AbortSignal;
  receive: ((signal: NodeJS.Signals) => void) | undefined;
}

/**
 * Acquires a lock, runs `use`, and releases the lock whether or not `use` succeeds. A signal cancels the wait for the
 * lock.
 */
async function withLock(
  context: CommandContext,
  name: string,
  options: Pick<LockOptions, 'ttlMs' | 'value'>,
  use: (held: Held) => Promise<void>,
): Promise<void> {
  if (name === '') throw new UsageError('expected a name that is not empty');
  const stop = new AbortController();
  let held: Held | undefined;
  const ignoreSignals = context.onSignal((signal) => {
    if (held?.receive !== undefined) {
      held.receive(signal);
      return;
    }
    context.exit(exitCodeOf(signal));
    stop.abort();
  });
  const line = new TerminalLine(context.stderr);
  try {
    line.show(`waiting for ${quoted(name)}`);
    const lock = await acquire(context, name, { ...options, signal: stop.signal });
    line.clear();
    if (lock === null) {
      context.printer().remark(`${quoted(name)} is taken`, { name, taken: true });
      context.exit(EXIT.no);
      return;
    }
    held = { lock, stop: stop.signal, receive: undefined };
    try {
      await use(held);
    } finally {
      await release(context, lock);
    }
  } catch (error) {
    if (error instanceof SpawnError) {
      context.printer().error(new UsageError(error.message));
      context.exit(error.exitCode);
    } else if (!stop.signal.aborted) throw error;
  } finally {
    line.clear();
    ignoreSignals();
  }
}

/** Null if the lock is taken and the user does not want to wait. */
async function acquire(context: CommandContext, name: string, options: LockOptions): Promise<Lock | null> {
  const limitMs = context.timeoutMs();
  // Connect first. Waiting for the lock continues through outages, so it would never report a wrong endpoint.
  const beganAt = performance.now();
  await context.client().ready({ signal: options.signal });
  if (limitMs === 0) return await context.client().tryLock(name, options);
  const timeoutMs = limitMs && Math.max(1, Math.ceil(limitMs - (performance.now() - beganAt)));
  return await context.client().lock(name, { ...options, timeoutMs });
}

/** Holds a lock until a signal comes. */
async function hold(
  context: CommandContext,
  name: string,
  { lock: held, stop }: Held,
  doing: string,
  ctrlC: string,
): Promise<void> {
  const { key, token } = held;
  const words = `${doing} ${inLine(Buffer.from(name))}, token ${token}; Ctrl-C ${ctrlC}`;
  context.printer().result(words, { name, key, token });
  await new Promise<void>((resolve) => {
    for (const signal of [stop, held.signal]) {
      if (signal.aborted) resolve();
      signal.addEventListener('abort', () => resolve(), { once: true });
    }
  });
  if (!stop.aborted) checkNotLost(held, `no longer ${doing} ${name}`);
}

function checkNotLost({ signal }: Lock, message: string): void {
  if (signal.aborted) throw new SeaworthyError('lease_not_found', message, { cause: signal.reason });
}

/**
 * Releases the lock. A failure causes only a warning, because the work is done, and the lock will expire with its
 * lease.
 */
async function release(context: CommandContext, lock: Lock): Promise<void> {
  await lock.release({
    onError: (error) =>
      context.stderr.write(
        `the lock could not be released, and will expire on its own: ${printable(messageOf(error))}\n`,
      ),
  });
}

async function watchLeader(context: CommandContext, name: string, value: string | undefined): Promise<void> {
  if (value !== undefined) throw new UsageError('--observe takes no value');
  const client = context.client();
  await untilInterrupted(context, async (signal) => {
    const watch = await client.watch({ prefix: `${name}/`, maxSilenceMs: Infinity, signal }).ready();
    let last: number | null | undefined;
    const printLeader = async (): Promise<void> => {
      // No timeout: like the watch, this read outlasts server outages.
      const leader = await client.holderOf(name, { signal, timeoutMs: Infinity });
      const token = leader?.createRevision ?? null;
      if (token === last) return;
      last = token;
      await context.printer().line(
        () => (leader === null ? '(no leader)' : `${nameOf(leader)} leads, token ${token}`),
        () => ({ name, leader: leader === null ? null : describeLeader(leader) }),
        signal,
      );
    };
    await printLeader();
    for await (const _ of watch.revisions()) await printLeader();
  });
}

/** The name to show for a holder: its value, or its key if the value is empty. */
function nameOf({ keyBytes, value }: KeyValue): string {
  return inLine(value.length === 0 ? keyBytes : value);
}

function describeLeader({ key, value, createRevision }: KeyValue): object {
  return { key, token: createRevision, ...describeBytes('value', value) };
}
