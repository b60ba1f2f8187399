import { spawn, type ChildProcess } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { createInterface } from 'node:readline';

import { z } from 'zod';

import { ChaosError } from '../../../../errors.ts';
import type { ProcessCount } from '../../environment.ts';

const PROGRAM = readFileSync(
  new URL('../../../../../src/runner/environment/containers/docker/agent-program.cjs', import.meta.url),
  'utf8',
);
/** Long, as `docker exec` and the start of Node.js take many seconds on a busy computer. */
const RESPONSE_TIMEOUT_MS = 30_000;

const answerSchema = z.object({
  id: z.number(),
  value: z.unknown().optional(),
  error: z.string().optional(),
});

const processesSchema = z.object({ running: z.int(), stopped: z.int() });

interface PendingCall {
  resolve(value: unknown): void;
  reject(error: Error): void;
}

/**
 * A helper process inside a container, which pauses its processes and sets its clocks for as long as the container
 * runs.
 */
export class Agent {
  readonly #container: string;
  readonly #child: ChildProcess;
  readonly #waiting = new Map<number, PendingCall>();
  #last = 0;
  #stderrTail = '';
  #ended = false;

  private constructor(container: string) {
    this.#container = container;
    const clean = ['-e', 'LD_PRELOAD=', '-e', 'NODE_OPTIONS='];
    const program = ['node', '-e', PROGRAM];
    // In a group of its own, so that Ctrl-C in a terminal does not end it before the faults are undone.
    this.#child = spawn('docker', ['exec', '-i', '-u', '0:0', ...clean, container, ...program], {
      stdio: 'pipe',
      detached: process.platform !== 'win32',
    });
    this.#child.stdin?.on('error', () => undefined);
    this.#child.stderr?.on('data', (chunk: Buffer) => {
      this.#stderrTail = `${this.#stderrTail}${chunk.toString()}`.slice(-1000);
    });
    this.#child.once('error', (error) => this.#end(error.message));
    this.#child.once('close', () => this.#end(this.#stderrTail.trim() || 'it has ended'));
    if (this.#child.stdout !== null) {
      createInterface({ input: this.#child.stdout }).on('line', (line) => this.#answer(line));
    }
  }

  /** The agent exits with its container. */
  get ended(): boolean {
    return this.#ended;
  }

  /** Resolves when the helper is ready. */
  static async start(container: string): Promise<Agent> {
    const agent = new Agent(container);
    await agent.#wait(0);
    return agent;
  }

  /** Stops every process of the node under test. */
  async pause(): Promise<void> {
    await this.#call({ op: 'pause' });
  }

  async resume(): Promise<void> {
    await this.#call({ op: 'resume' });
  }

  async processes(): Promise<ProcessCount> {
    return processesSchema.parse(await this.#call({ op: 'processes' }));
  }

  /** The ids of the node's processes inside the container. */
  async pids(): Promise<readonly number[]> {
    return z.array(z.int()).parse(await this.#call({ op: 'pids' }));
  }

  /** Calls `listener` when the helper has exited. */
  onExit(listener: () => void): void {
    this.#child.once('close', listener);
  }

  async write(path: string, text: string): Promise<void> {
    await this.#call({ op: 'write', path, text });
  }

  async exists(paths: readonly string[]): Promise<boolean> {
    return (await this.#call({ op: 'exists', paths })) === true;
  }

  close(): void {
    this.#child.stdin?.end();
    this.#end('it was ended');
  }

  async #call(request: Readonly<Record<string, unknown>>): Promise<unknown> {
    if (this.#ended) throw this.#failure(this.#stderrTail || 'it has ended');
    const id = ++this.#last;
    const answer = this.#wait(id);
    this.#child.stdin?.write(`${JSON.stringify({ id, ...request })}\n`);
    return await answer;
  }

  async #wait(id: number): Promise<unknown> {
    let timer: NodeJS.Timeout | undefined;
    try {
      return await new Promise((resolve, reject) => {
        this.#waiting.set(id, { resolve, reject });
        timer = setTimeout(() => reject(this.#failure('it does not answer')), RESPONSE_TIMEOUT_MS);
      });
    } finally {
      clearTimeout(timer);
      this.#waiting.delete(id);
    }
  }

  #answer(line: string): void {
    const answer = readAnswer(line);
    if (answer === undefined) return this.#end(`it said ${line.slice(0, 200)}`);
    const { id, value, error } = answer;
    const waiting = this.#waiting.get(id);
    if (error === undefined) waiting?.resolve(value);
    else waiting?.reject(this.#failure(error));
  }

  #end(reason: string): void {
    this.#ended = true;
    for (const waiting of this.#waiting.values()) waiting.reject(this.#failure(reason));
  }

  #failure(reason: string): ChaosError {
    return new ChaosError('environment_failed', `the helper in ${this.#container}: ${reason}`);
  }
}

function readAnswer(line: string): z.infer<typeof answerSchema> | undefined {
  try {
    return answerSchema.parse(JSON.parse(line));
  } catch {
    return undefined;
  }
}
