// The only place where this package starts a process that runs alongside it. A `Child` keeps the last part of the
// standard error for error messages, ignores writes to a process that has exited, and reports a failed start like any
// other exit. `runCommand` builds on it for a command that is awaited until it exits, and `LineSession` for a program
// that answers requests.
import { spawn, type ChildProcess, type SpawnOptions } from 'node:child_process';
import type { Socket } from 'node:net';
import { createInterface } from 'node:readline';

import { awaitWithin } from '../../../util/deadline.ts';
import { keepAliveUntil } from '../../../util/keep-alive.ts';

/** `env` is the whole environment. By default the three standard streams are pipes. */
export interface ChildOptions extends Pick<
  SpawnOptions,
  'cwd' | 'env' | 'stdio' | 'signal' | 'serialization'
> {
  /**
   * By default the process gets a session of its own, except on Windows. Ctrl-C in a terminal then reaches only
   * the runner, which still needs its children to undo the faults.
   */
  readonly detached?: boolean;
  /** How many of the last characters of the standard error are kept. Default 2000. */
  readonly stderrLength?: number;
}

/** How a process ended. */
export interface ChildEnd {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
  /** Set if it could not be started, or was aborted. */
  readonly error?: NodeJS.ErrnoException;
}

export class Child {
  /** The underlying process, for anything that this class does not cover, such as IPC messages. */
  readonly process: ChildProcess;
  /** Resolves when the process has ended and its output is read. Never rejects. */
  readonly ended: Promise<ChildEnd>;
  #stderr = '';

  constructor([program = '', ...args]: readonly string[], options: ChildOptions = {}) {
    const { detached = process.platform !== 'win32', stderrLength = 2000, ...rest } = options;
    this.process = spawn(program, args, { ...rest, detached, killSignal: 'SIGKILL', windowsHide: true });
    // A program may end without reading its input.
    this.process.stdin?.on('error', () => undefined);
    this.process.stderr?.setEncoding('utf8').on('data', (text: string) => {
      this.#stderr = (this.#stderr + text).slice(-stderrLength);
    });
    this.ended = new Promise((resolve) => {
      this.process.on('error', (error) => resolve({ code: null, signal: null, error }));
      this.process.once('close', (code, signal) => resolve({ code, signal }));
    });
  }

  /** Undefined if it could not be started. */
  get pid(): number | undefined {
    return this.process.pid;
  }

  get hasExited(): boolean {
    return this.process.exitCode !== null || this.process.signalCode !== null;
  }

  /** The end of its standard error, trimmed. */
  get stderr(): string {
    return this.#stderr.trim();
  }

  /** Lets the runner exit while this process runs. */
  unref(): this {
    this.process.unref();
    this.process.channel?.unref();
    // Despite its type, `stdio` is missing if the runner had no file descriptor left.
    for (const pipe of this.process.stdio ?? []) (pipe as Socket | null)?.unref();
    return this;
  }

  onOutput(listener: (text: string) => void): void {
    this.process.stdout?.setEncoding('utf8').on('data', listener);
  }

  onLine(listener: (line: string) => void): void {
    if (this.process.stdout) createInterface({ input: this.process.stdout }).on('line', listener);
  }

  write(text: string): void {
    this.process.stdin?.write(text);
  }

  /** Closes the process's input and waits for it to exit, without a deadline. */
  async close(): Promise<ChildEnd> {
    this.process.stdin?.end();
    return await keepAliveUntil(this.ended);
  }

  /**
   * Closes the process's input and waits for it to exit. After `timeoutMs` the process is killed, and the result is
   * undefined.
   */
  async closeWithin(timeoutMs: number): Promise<ChildEnd | undefined> {
    const onExpiry = (): undefined => {
      this.kill();
      this.dropOutput();
    };
    return await awaitWithin(this.close(), { timeoutMs, onExpiry });
  }

  /** SIGKILL for this process, but not for those that it started. */
  kill(): void {
    if (this.pid !== undefined) this.process.kill('SIGKILL');
  }

  /** Stops reading the output, because a process that the child has left behind may keep the pipes open forever. */
  dropOutput(): void {
    this.process.stdout?.destroy();
    this.process.stderr?.destroy();
  }

  /**
   * The best available explanation of the exit. This is the reason why the process did not start, or else its standard
   * error, or else its exit status.
   */
  explain({ code, signal, error }: ChildEnd, subject = 'it'): string {
    return error?.message ?? (this.stderr || `${subject} ended with ${signal ?? `exit code ${code}`}`);
  }
}
