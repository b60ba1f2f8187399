import { spawn, type ChildProcess, type SpawnOptions } from 'node:child_process';

import { until } from './until.ts';
import { withDeadline, type DeadlineOptions } from './with-deadline.ts';

/** How much of a process' output an error message shows. */
const TAIL_CHARACTERS = 5000;

/** A child process whose output is collected. Every wait for it has a deadline, and shows that output when it fails. */
export class TestProcess {
  readonly child: ChildProcess;
  stdout = '';
  stderr = '';
  /** Both streams, in the order of arrival. */
  output = '';
  readonly #name: string;
  readonly #closed: Promise<void>;
  #isClosed = false;

  /** By default the process has no input. */
  constructor(command: string, args: readonly string[] = [], options: SpawnOptions = {}) {
    this.#name = `\`${[command, ...args].join(' ')}\``;
    this.child = spawn(command, args, { stdio: ['ignore', 'pipe', 'pipe'], ...options });
    for (const stream of ['stdout', 'stderr'] as const)
      this.child[stream]?.setEncoding('utf8').on('data', (text: string) => {
        this[stream] += text;
        this.output += text;
      });
    // A program that cannot be started closes with a negative code; the output says why.
    this.child.on('error', (error) => (this.output += `${error.message}\n`));
    this.#closed = new Promise((resolve) =>
      this.child.once('close', () => {
        this.#isClosed = true;
        resolve();
      }),
    );
  }

  get isRunning(): boolean {
    return this.child.exitCode === null && this.child.signalCode === null;
  }

  /** The complete lines of standard output so far. */
  get lines(): string[] {
    return this.stdout.split('\n').slice(0, -1);
  }

  /** Waits until `probe` finds something, usually in the output. Fails at once if the process ends first. */
  until<Value>(
    what: string,
    probe: (process: this) => Value,
  ): Promise<Exclude<Value, undefined | null | false>> {
    const awaited = `${what} from ${this.#name}`;
    const probeWhileOpen = (): Value => {
      const found = probe(this);
      if (this.#isClosed && (found ?? false) === false) {
        const status = this.child.exitCode ?? this.child.signalCode;
        throw new Error(`the process ended with ${status} while waiting for ${awaited}\n${this.#tail()}`);
      }
      return found;
    };
    // Collected output is never discarded, so polling at this interval cannot miss anything.
    return until(awaited, probeWhileOpen, { intervalMs: 10, details: () => this.#tail() });
  }

  /** Waits until either stream has printed a match. */
  printed(pattern: RegExp): Promise<RegExpExecArray> {
    return this.until(String(pattern), ({ output }) => pattern.exec(output));
  }

  /**
   * Waits until the process has ended and its output is read, and kills it at the deadline.
   *
   * @returns the exit code, or null after a signal
   */
  async exited(options: Pick<DeadlineOptions, 'timeoutMs'> = {}): Promise<number | null> {
    try {
      await withDeadline(`${this.#name} to exit`, this.#closed, { ...options, details: () => this.#tail() });
    } catch (error) {
      this.child.kill('SIGKILL');
      throw error;
    }
    return this.child.exitCode;
  }

  /** Sends `signal`, unless the process has ended, and waits as {@link exited} does. */
  stop(signal: NodeJS.Signals = 'SIGTERM'): Promise<number | null> {
    this.child.kill(signal);
    return this.exited();
  }

  #tail(): string {
    return `its output:\n${this.output.slice(-TAIL_CHARACTERS)}`;
  }
}
