// `backup --continuous`, and `backup verify` for an archive.
import { Archiver, type ArchiverEvent } from '../../admin/backup/archiver.ts';
import { Archive } from '../../backup/archive/archive.ts';
import { describeStretch, timeText, type Stretch } from '../../backup/archive/outline.ts';
import { verifyArchive, type VerifiedLine } from '../../backup/archive/verify-archive.ts';
import { BackupError } from '../../backup/backup-error.ts';
import { checkKey } from '../../backup/backup-header.ts';
import { messageOf } from '../../errors.ts';
import { systemClock } from '../../system/clock.ts';
import { EXIT, UsageError } from '../io.ts';
import { printable } from '../../text/safe-text.ts';
import type { CommandContext } from '../context.ts';

/** How long the last round may take after a signal. Docker kills a container after ten seconds. */
const STOP_MS = 5_000;
/** A failure that lasts is printed this often. */
const REPEAT_MS = 60_000;
const MAX_PROBLEMS = 20;

/** Follows the cluster into an archive until a signal arrives, and then stores the last entries. */
export async function runArchiver(
  context: CommandContext,
  location: string,
  key: Uint8Array | null,
  retainMs: number,
): Promise<void> {
  const { clientOptions } = context;
  if (clientOptions === undefined) throw new UsageError('run backup --continuous outside the prompt');
  const archive = await Archive.open(location, key);
  const [stop, end] = [new AbortController(), new AbortController()];
  const endNow = (): void => {
    end.abort();
    archive.close();
  };
  const archiver = new Archiver({
    clientOptions,
    archive,
    retainMs,
    clock: systemClock,
    wallNow: Date.now,
    signal: end.signal,
    onEvent: eventPrinter(context),
  });
  let cancelEnd: (() => void) | undefined;
  const stopListening = context.onSignal(() => {
    stop.abort();
    cancelEnd ??= systemClock.schedule(STOP_MS, endNow);
  });
  try {
    if (archive.chosenLine !== null) throw new UsageError(`name the archive itself: ${archive.location}`);
    if (key !== null) checkKey(key);
    await archiver.run(stop.signal);
    // Without its first base, all that was stored would be of no use.
    await archiver.settled();
    if (!archiver.hasBase) end.signal.throwIfAborted();
  } catch (error) {
    if (error instanceof BackupError || (error instanceof Error && 'syscall' in error))
      throw new UsageError(`${location}: ${error.message}`);
    if (!stop.signal.aborted) throw error;
    context.stderr.write('stopped before the archive was up to date; the next start goes on from there\n');
    context.exit(EXIT.failed);
  } finally {
    cancelEnd?.();
    stopListening();
    endNow();
    archiver.close();
  }
}

function eventPrinter(context: CommandContext): (event: ArchiverEvent) => void {
  const printer = context.printer();
  let last = { text: '', at: 0 };
  return (event) => {
    const text = printable(textOf(event));
    const now = systemClock.monotonicNow();
    if (text === last.text && now - last.at < REPEAT_MS) return;
    last = { text, at: now };
    const time = timeText(Math.floor(Date.now() / 1_000));
    const isWarning = ['gap', 'clock', 'shared', 'damage', 'failure'].includes(event.type);
    const fields = event.type === 'failure' ? { type: event.type } : event;
    printer[isWarning ? 'remark' : 'result'](`${time} ${text}`, { time, ...fields, message: text });
  };
}

function textOf(event: ArchiverEvent): string {
  switch (event.type) {
    case 'current':
      return `${event.line} is up to date with the cluster ${event.cluster}, at revision ${event.revision}`;
    case 'base':
      return `stored a base at revision ${event.revision}`;
    case 'line':
      return event.wentBack
        ? `the cluster ${event.cluster} has gone back to an earlier state, so it continues in ${event.line}`
        : `started ${event.line} for the cluster ${event.cluster}`;
    case 'gap':
      return `warning: the cluster has compacted entries that the archive lacks, so there is a gap between the revisions ${event.after} and ${event.before}`;
    case 'clock':
      return `warning: the leader's clock went back from ${timeText(event.from)} to ${timeText(event.to)}`;
    case 'shared':
      return `warning: another cluster has started ${event.line}; give each cluster an archive of its own`;
    case 'damage':
      return `warning: ${event.damage}`;
    case 'failure':
      return `warning: ${messageOf(event.error)}; trying again`;
  }
}

/** Prints what each line can restore, and what is damaged. */
export async function printVerified(
  context: CommandContext,
  location: string,
  key: Uint8Array | null,
): Promise<void> {
  const archive = await Archive.open(location, key);
  const lines = await verifyArchive(archive).finally(() => archive.close());
  for (const line of lines) context.printer().result(printable(verifiedText(line)), describe(line));
  if (lines.some(({ problems }) => problems.length > 0)) context.exit(EXIT.failed);
}

function verifiedText({ location, cluster, stretches, problems }: VerifiedLine): string {
  const whose = cluster === null ? '' : `, of the cluster ${cluster},`;
  const more = problems.length - MAX_PROBLEMS;
  return [
    `${location}${whose} ${problems.length === 0 ? 'is whole' : 'is not whole'}:`,
    ...stretches.map((stretch, at) => `${at === 0 ? '' : causeOf(stretch)}${describeStretch(stretch)}`),
    ...problems.slice(0, MAX_PROBLEMS),
    ...(more > 0 ? [`and ${more} more problems`] : []),
  ].join('\n  ');
}

function causeOf({ run: { run } }: Stretch): string {
  return run.cause === 'clock' ? 'after the clock went back: ' : 'after a gap: ';
}

function describe({ location, cluster, stretches, problems }: VerifiedLine): object {
  const restorable = stretches.map(({ firstRevision, lastRevision, firstSecond, lastSecond }) => ({
    firstRevision,
    lastRevision,
    ...(firstSecond > lastSecond ? {} : { firstTime: timeText(firstSecond), lastTime: timeText(lastSecond) }),
  }));
  return { line: location, cluster, restorable, problems };
}
