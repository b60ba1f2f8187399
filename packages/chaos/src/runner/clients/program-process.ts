import { awaitWithin } from '../../util/deadline.ts';
import { poll } from '../../util/retry.ts';
import { Child } from '../environment/process/child.ts';
import { removeAtExit } from '../environment/process/cleanup/remove-at-exit.ts';
import { newMarker, withMarker } from '../environment/process/marker.ts';
import { isBusy } from '../environment/process/process-table.ts';
import { ProcessTree } from '../environment/process/process-tree.ts';

const MAX_LINE_MIB = 64;
const STDERR_CHARACTERS = 1500;
/** Less than the runner's deadline for opening a connection. */
const START_MS = 4000;
const START_POLL_MS = 10;
const KILL_MS = 5000;
/** A process that escaped the kill may keep the pipes open for ever. */
const DRAIN_MS = 1000;

/**
 * A longer line is passed on in pieces, because the log would drop the whole line if it exceeded the space left in the
 * log.
 */
const MAX_STDERR_LINE = 1024 * 1024;

export interface ProgramListener {
  /** A line of standard output that is not blank, trimmed. */
  onLine(line: string): void;
  /** Called if the program violates the protocol. `what` completes the sentence "the client …". */
  onMistake(what: string): void;
  /** Called with complete lines of standard error, and with any unfinished line when the program ends. */
  onStderr(text: string): void;
}

/** One start of a client program, with all processes that it starts. None of them outlives this process. */
export class ProgramProcess {
  /** Resolves, with a phrase such as "exited with code 1", when all processes are gone and all output is read. */
  readonly ended: Promise<string>;
  readonly #child: Child;
  readonly #listener: ProgramListener;
  readonly #tree: ProcessTree | undefined;
  #partialLine = '';
  #partialStderr = '';

  constructor(argv: readonly string[], env: NodeJS.ProcessEnv, listener: ProgramListener) {
    const marker = newMarker();
    const launch = withMarker({ program: argv[0] ?? '', args: argv.slice(1), env }, marker);
    // Register the cleanup before spawning, since the runner may be killed right after the spawn.
    const cancelRemoval = removeAtExit({ kind: 'processes', tree: { marker, since: 0, members: [] } });
    const child = new Child([launch.program, ...launch.args], {
      env: launch.env,
      stderrLength: STDERR_CHARACTERS,
    });
    this.#child = child;
    this.#listener = listener;
    this.#tree = child.pid === undefined ? undefined : ProcessTree.of(child.pid, marker);
    // Also register the process by its id, because the marker cannot be read on a system without `/proc`.
    const cancelRoot = this.#tree && removeAtExit({ kind: 'processes', tree: this.#tree.record });
    child.onOutput((text) => this.#read(text));
    child.process.stderr?.on('data', (text: string) => this.#readStderr(text));
    this.ended = this.#awaitEnd().finally(() => {
      cancelRoot?.();
      cancelRemoval();
    });
  }

  get hasExited(): boolean {
    return this.#child.hasExited;
  }

  /** What it printed after its last newline. */
  get partialLine(): string {
    return this.#partialLine.trim();
  }

  /** The end of its standard error. */
  get stderr(): string {
    return this.#child.stderr;
  }

  /**
   * Resolves when the program first becomes idle, so that its start-up time does not count against the timeout of an
   * operation.
   */
  async started(): Promise<void> {
    let idleLooks = 0;
    const isWaiting = (attempt: number): boolean => {
      // The first check happens before the program has run at all, and a single check may fall between two steps of its
      // start-up.
      idleLooks = attempt === 1 || isBusy(this.#child.pid ?? 0) ? 0 : idleLooks + 1;
      return idleLooks === 2 || this.hasExited;
    };
    await poll(isWaiting, { timeoutMs: START_MS, intervalMs: START_POLL_MS });
  }

  writeLine(line: string): void {
    this.#child.write(`${line}\n`);
  }

  /** Closes its input, and kills it unless it exits within `graceMs`. */
  async stop(graceMs: number): Promise<void> {
    await awaitWithin(this.#child.close(), { timeoutMs: graceMs, onExpiry: () => this.kill() });
    await this.ended;
  }

  kill(): void {
    if (!this.hasExited) this.#tree?.killNow();
  }

  async #awaitEnd(): Promise<string> {
    const child = this.#child;
    const how = await new Promise<string>((resolve) => {
      child.process.once('error', (error) => resolve(`could not be started (${error.message})`));
      child.process.once('exit', (code, signal) => {
        this.#tree?.rootEnded(child.pid as number);
        resolve(signal === null ? `exited with code ${code}` : `was ended by ${signal}`);
      });
    });
    if (this.#tree?.record.members.length) await this.#tree.kill(KILL_MS);
    await awaitWithin(child.ended, { timeoutMs: DRAIN_MS, onExpiry: () => child.dropOutput() });
    if (this.#partialStderr !== '') this.#listener.onStderr(this.#partialStderr);
    return how;
  }

  #readStderr(text: string): void {
    const isTooLong = this.#partialStderr.length > MAX_STDERR_LINE;
    const end = isTooLong ? text.length : text.lastIndexOf('\n') + 1;
    if (end > 0) {
      this.#listener.onStderr(this.#partialStderr + text.slice(0, end));
      this.#partialStderr = '';
    }
    this.#partialStderr += text.slice(end);
  }

  #read(text: string): void {
    const pieces = text.split('\n');
    const rest = pieces.pop() ?? '';
    for (const piece of pieces) {
      // `trim` also removes a carriage return and a byte order mark.
      const line = (this.#partialLine + piece).trim();
      this.#partialLine = '';
      if (line !== '') this.#listener.onLine(line);
    }
    this.#partialLine += rest;
    if (this.#partialLine.length <= MAX_LINE_MIB * 1024 * 1024) return;
    this.#partialLine = '';
    this.#listener.onMistake(`printed a line of more than ${MAX_LINE_MIB} MiB`);
  }
}
