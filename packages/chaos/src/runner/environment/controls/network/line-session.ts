import { spawn, type ChildProcessWithoutNullStreams } from 'node:child_process';
import { createInterface } from 'node:readline';

import { ChaosError } from '../../../../errors.ts';
import type { Shell } from '../../shell.ts';

/** Long, as `docker exec` and `ssh` take many seconds on a busy computer. */
const ANSWER_MS = 30_000;
const CLOSE_MS = 10_000;
/** The program ends each answer with a line of this word and an exit code. */
export const END_OF_ANSWER = 'seaworthy-end';

interface PendingRequest {
  resolve(output: string): void;
  reject(error: Error): void;
}

/**
 * A program that answers requests in order, and ends with its standard input. It saves a `docker exec` or a login
 * per request, and it notices when the runner is killed.
 */
export class LineSession {
  readonly #name: string;
  readonly #child: ChildProcessWithoutNullStreams;
  readonly #pending: PendingRequest[] = [];
  readonly #exited: Promise<void>;
  #lines: string[] = [];
  #endReason: string | undefined;

  /** `name`: for error messages. */
  constructor(name: string, shell: Shell, argv: readonly string[]) {
    this.#name = name;
    const [program = '', ...args] = shell(argv);
    // In a session of its own, so that Ctrl-C in a terminal does not end it before the faults are undone.
    this.#child = spawn(program, args, { detached: process.platform !== 'win32', windowsHide: true });
    let stderr = '';
    this.#child.stdin.on('error', () => undefined);
    this.#child.stderr
      .setEncoding('utf8')
      .on('data', (text: string) => (stderr = (stderr + text).slice(-1000)));
    createInterface({ input: this.#child.stdout }).on('line', (line) => this.#read(line));
    this.#exited = new Promise((resolve) => {
      const end = (reason: string): void => {
        this.#end(reason);
        resolve();
      };
      this.#child.once('error', (error) => end(error.message));
      this.#child.once('close', () => end(stderr.trim() || this.#lines.join(' ').trim() || 'it has ended'));
    });
  }

  get ended(): boolean {
    return this.#endReason !== undefined;
  }

  /** Resolves with the output. Fails with `environment_failed` and the output unless the exit code is 0. */
  request(text: string): Promise<string> {
    if (this.#endReason !== undefined) return Promise.reject(this.#failure(this.#endReason));
    let timer: NodeJS.Timeout;
    return new Promise<string>((resolve, reject) => {
      timer = setTimeout(() => reject(this.#failure(`no answer within ${ANSWER_MS} ms`)), ANSWER_MS);
      this.#pending.push({ resolve, reject });
      this.#child.stdin.write(`${text}\n`);
    }).finally(() => clearTimeout(timer));
  }

  /** Resolves when the program has ended. */
  async close(): Promise<void> {
    this.#child.stdin.end();
    let timer: NodeJS.Timeout | undefined;
    await Promise.race([this.#exited, new Promise((resolve) => (timer = setTimeout(resolve, CLOSE_MS)))]);
    clearTimeout(timer);
    this.#child.kill('SIGKILL');
    this.#end('it was closed');
  }

  #read(line: string): void {
    if (!line.startsWith(`${END_OF_ANSWER} `)) return void this.#lines.push(line);
    const [request, output] = [this.#pending.shift(), this.#lines.join('\n')];
    this.#lines = [];
    if (line === `${END_OF_ANSWER} 0`) request?.resolve(output);
    else request?.reject(this.#failure(output.trim().slice(-500) || 'a command failed'));
  }

  #end(reason: string): void {
    this.#endReason ??= reason;
    for (const request of this.#pending.splice(0)) request.reject(this.#failure(reason));
  }

  #failure(reason: string): ChaosError {
    return new ChaosError('environment_failed', `${this.#name}: ${reason}`);
  }
}
