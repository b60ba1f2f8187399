import { ChaosError } from '../../../errors.ts';
import { awaitWithin } from '../../../util/deadline.ts';
import type { Shell } from '../shell.ts';
import { Child } from './child.ts';

/** Long, as `docker exec` and `ssh` take many seconds on a busy computer. */
const ANSWER_MS = 30_000;
const CLOSE_MS = 10_000;
/** The program ends each answer with a line that consists of this word and an exit code. */
export const END_OF_ANSWER = 'seaworthy-end';

interface PendingRequest {
  resolve(output: string): void;
  reject(error: Error): void;
}

/**
 * A program that answers requests in order, and exits when its standard input closes. It saves a `docker exec` or a
 * login per request, and it notices when the runner is killed.
 */
export class LineSession {
  /** Resolves when the program has ended. */
  readonly exited: Promise<void>;
  readonly #name: string;
  readonly #child: Child;
  readonly #pending: PendingRequest[] = [];
  #lines: string[] = [];
  #endReason: string | undefined;

  /** `name`: for error messages. */
  constructor(name: string, shell: Shell, argv: readonly string[]) {
    this.#name = name;
    const child = (this.#child = new Child(shell(argv)).unref());
    child.onLine((line) => this.#read(line));
    this.exited = child.ended.then(({ error }) =>
      this.#end(error?.message ?? (child.stderr || this.#lines.join(' ').trim() || 'it has ended')),
    );
  }

  get ended(): boolean {
    return this.#endReason !== undefined;
  }

  /** Resolves with the output. Fails with `environment_failed` and the output unless the exit code is 0. */
  async request(text: string): Promise<string> {
    if (this.#endReason !== undefined) throw this.#failure(this.#endReason);
    const answer = new Promise<string>((resolve, reject) => this.#pending.push({ resolve, reject }));
    this.#child.write(`${text}\n`);
    const onExpiry = (): never => {
      throw this.#failure(`no answer within ${ANSWER_MS} ms`);
    };
    return await awaitWithin(answer, { timeoutMs: ANSWER_MS, onExpiry });
  }

  /** Resolves when the program has ended. */
  async close(): Promise<void> {
    await this.#child.closeWithin(CLOSE_MS);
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
