import { messageOf } from '../../errors.ts';
import type { Operation, Outcome } from '../history/operation.ts';
import { pauseFor } from '../../util/pause-for.ts';
import type { Connection } from './connection.ts';
import { quote } from '../../util/quote.ts';
import { parseAnswer, type ProgramRequest } from './program-answer.ts';
import type { ProgramHealth } from './program-health.ts';
import { ProgramProcess } from './program-process.ts';

/** The time that a program has to exit after the end of its input. */
const EXIT_MS = 1000;
/** Keeps a program that always crashes from being started at the rate of the workload. */
const CRASH_PAUSE_MS = 200;

export interface ProgramLaunch {
  readonly argv: readonly string[];
  readonly env: NodeJS.ProcessEnv;
  readonly onStderr?: (text: string) => void;
}

export interface ProgramConnectionOptions extends ProgramLaunch {
  readonly health: ProgramHealth;
  readonly log: (text: string) => void;
}

/**
 * The connection of one client process: a program that reads one line for each operation, and prints one line in reply.
 */
export class ProgramConnection implements Connection {
  readonly #options: ProgramConnectionOptions;
  #program: ProgramProcess;
  #pending: { readonly request: ProgramRequest; settle(outcome: Outcome | undefined): void } | undefined;
  #requests = 0;
  /** Set once the program is killed, after which its output means nothing. */
  #isAbandoned = false;

  private constructor(options: ProgramConnectionOptions) {
    this.#options = options;
    this.#program = this.#start();
  }

  static async open(options: ProgramConnectionOptions): Promise<ProgramConnection> {
    const connection = new ProgramConnection(options);
    await connection.#program.started();
    return connection;
  }

  async invoke(operation: Operation, signal: AbortSignal): Promise<Outcome> {
    const { health, log } = this.#options;
    // A program may exit between two operations. This operation has not been sent yet, so a new program can take it.
    if (this.#program.hasExited && this.#requests > 0) {
      await this.#program.ended;
      health.throwIfBroken();
      signal.throwIfAborted();
      this.#program = this.#start();
    }
    health.throwIfBroken();
    signal.throwIfAborted();
    const program = this.#program;
    const { f, key, value } = operation;
    const request = { id: ++this.#requests, f, key, value } as ProgramRequest;
    const outcome = await this.#exchange(request, signal);
    health.throwIfBroken();
    if (outcome !== undefined) return outcome;

    const isCrash = !signal.aborted;
    const how = isCrash ? `${await program.ended} without an answer to` : 'gave no answer in time to';
    const partial =
      program.partialLine && `, after it printed ${quote(program.partialLine)} without a newline`;
    const what = `${how} ${quote(JSON.stringify(request))}${partial}`;
    this.#abandon();
    // The end of the run also aborts an operation, and says nothing about the client.
    if (isCrash || (signal.reason as Error | undefined)?.name === 'TimeoutError') {
      log(`the program ${what}`);
      health.noteSilence({ f, isCrash, what, stderr: program.stderr }, performance.now());
      health.throwIfBroken();
    }
    signal.throwIfAborted();
    await pauseFor(CRASH_PAUSE_MS, signal);
    throw new Error(`the client program ${await program.ended}`);
  }

  teardown(): void {
    this.#options.health.noteEnd();
    this.#options.health.throwIfBroken();
  }

  /**
   * Reads the program's output to its end, because an extra line means that answers were matched to the wrong
   * operations.
   */
  async close(): Promise<void> {
    if (this.#pending !== undefined) this.#abandon();
    await this.#program.stop(EXIT_MS);
    this.#options.health.throwIfBroken();
  }

  #start(): ProgramProcess {
    const { argv, env, log, onStderr } = this.#options;
    this.#isAbandoned = false;
    const program = new ProgramProcess(argv, env, {
      onLine: (line) => this.#receive(line),
      onMistake: (what) => this.#refuse(what),
      onStderr: (text) => {
        log(text);
        onStderr?.(text);
      },
    });
    void program.ended.then(() => this.#pending?.settle(undefined));
    return program;
  }

  /** Undefined if the program ends, makes a mistake, or has not answered when `signal` is aborted. */
  #exchange(request: ProgramRequest, signal: AbortSignal): Promise<Outcome | undefined> {
    return new Promise((resolve) => {
      const giveUp = (): void => settle(undefined);
      const settle = (outcome: Outcome | undefined): void => {
        if (this.#pending?.request === request) this.#pending = undefined;
        signal.removeEventListener('abort', giveUp);
        resolve(outcome);
      };
      this.#pending = { request, settle };
      signal.addEventListener('abort', giveUp, { once: true });
      if (this.#program.hasExited) void this.#program.ended.then(giveUp);
      this.#program.writeLine(JSON.stringify(request));
    });
  }

  #receive(line: string): void {
    const pending = this.#pending;
    if (this.#isAbandoned) return;
    if (pending === undefined)
      return this.#refuse(
        `printed ${quote(line)} while no operation was open; it must print exactly one line for each operation, and anything else to standard error`,
        true,
      );
    try {
      pending.settle(parseAnswer(line, pending.request));
      this.#options.health.noteAnswer(pending.request.f);
    } catch (error) {
      this.#refuse(messageOf(error));
    }
  }

  #refuse(what: string, hasMixedUp = false): void {
    if (this.#isAbandoned) return;
    this.#options.health.noteMistake(what, this.#program.stderr, hasMixedUp);
    this.#abandon();
  }

  #abandon(): void {
    this.#isAbandoned = true;
    this.#program.kill();
    this.#pending?.settle(undefined);
  }
}
