import type { Member } from '../../admin/members/member.ts';
import type { JoinProgress } from '../../admin/members/membership.ts';
import { isSeaworthyError } from '../../errors.ts';
import { listenForInterrupt } from '../interruption.ts';
import { TerminalLine } from '../output/terminal-line.ts';
import type { CommandContext } from '../context.ts';

/** Progress is told about twice a second. Where no line can be drawn over itself, one in so many is printed. */
const REPORTS_PER_LINE = 20;

/** Waits until a newcomer votes, and shows how far it has come. Null if the user gave up waiting. */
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

/** A newcomer that the leader has not heard from in so many reports may not run any more. */
const SILENT_REPORTS = 10;

/** Tells people on standard error what they wait for; programs get nothing but the result. */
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
    // While a snapshot is sent the count stands still; the time shows that the wait does not.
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
