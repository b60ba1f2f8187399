import type { Member } from '../../admin/members/member.ts';
import type { JoinProgress } from '../../admin/members/membership.ts';
import { isSeaworthyError } from '../../errors.ts';
import { listenForInterrupt } from '../interruption.ts';
import { TerminalLine } from '../output/terminal-line.ts';
import type { CommandContext } from '../context.ts';

/**
 * Progress is reported about twice a second. Without a terminal, only one report in this many is
 * printed.
 */
const REPORTS_PER_LINE = 20;

/**
 * Waits until a new member votes, and shows its progress. Null if the user interrupted the wait.
 */
export async function waitForVote(context: CommandContext, { id }: Member): Promise<Member | null> {
  const { signal, stop } = listenForInterrupt(context);
  const reporter = new Reporter(context, id);
  try {
    const onProgress = reporter.show.bind(reporter);
    return await context
      .client()
      .members.untilVoter(id, { signal, timeoutMs: context.timeoutMs(), onProgress });
  } catch (error) {
    if (isSeaworthyError(error) && error.code === 'aborted') return null;
    throw error;
  } finally {
    reporter.clear();
    stop();
  }
}

/** A new member that is inactive in this many reports has probably stopped. */
const SILENT_REPORTS = 10;

/** Shows progress on standard error; with `--json` it prints nothing. */
class Reporter {
  readonly #context: CommandContext;
  readonly #id: string;
  readonly #line: TerminalLine;
  readonly #began = performance.now();
  #reports = 0;
  #silent = 0;

  constructor(context: CommandContext, id: string) {
    this.#context = context;
    this.#id = id;
    this.#line = new TerminalLine(context.stderr);
  }

  show(progress: JoinProgress): void {
    const { printer, stderr } = this.#context;
    if (printer().json) return;
    this.#silent = progress.member?.active === false ? this.#silent + 1 : 0;
    const isSilent = this.#silent >= SILENT_REPORTS;
    const text = `${this.#id} ${isSilent ? 'does not respond to the leader; is it running?' : format(progress)}`;
    const seconds = Math.floor((performance.now() - this.#began) / 1000);
    // Show the elapsed time too. The entry count does not change during a snapshot transfer, so the time shows that the
    // command is still alive.
    if (stderr.isTTY === true) this.#line.show(seconds === 0 ? text : `${text}, ${seconds} s`);
    else if (this.#reports++ % REPORTS_PER_LINE === 0) stderr.write(`${text}\n`);
  }

  clear(): void {
    this.#line.clear();
  }
}

function format({ failure, member }: JoinProgress): string {
  if (failure !== null || member === null) return 'is catching up; its progress is currently unknown';
  const { behind, last, match } = member;
  if (behind === 0) return 'has all data and is about to vote';
  const share = match === null || last === 0 ? 0 : Math.floor((100 * match) / last);
  return `is catching up: ${(match ?? 0).toLocaleString('en-US')} of ${last.toLocaleString('en-US')} log entries (${share} %)`;
}
