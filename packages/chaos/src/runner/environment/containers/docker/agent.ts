import { readFileSync } from 'node:fs';

import { z } from 'zod';

import type { ProcessCount } from '../../environment.ts';
import { END_OF_ANSWER, LineSession } from '../../process/line-session.ts';
import type { Shell } from '../../shell.ts';

const PROGRAM = readFileSync(
  new URL('../../../../../src/runner/environment/containers/docker/agent-program.cjs', import.meta.url),
  'utf8',
);

const processesSchema = z.object({ running: z.int(), stopped: z.int() });

/**
 * A helper process inside a container, which pauses its processes and sets its clocks for as long as the container
 * runs.
 */
export class Agent {
  readonly #session: LineSession;

  private constructor(session: LineSession) {
    this.#session = session;
  }

  /** The agent exits with its container. */
  get ended(): boolean {
    return this.#session.ended;
  }

  /** Resolves when the helper is ready. `asRoot` runs a program in the container. */
  static async start(container: string, asRoot: Shell): Promise<Agent> {
    const argv = ['node', '-e', PROGRAM, END_OF_ANSWER];
    const agent = new Agent(new LineSession(`the helper in ${container}`, asRoot, argv));
    await agent.#call({ op: 'ping' });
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
    void this.#session.exited.then(listener);
  }

  async write(path: string, text: string): Promise<void> {
    await this.#call({ op: 'write', path, text });
  }

  async exists(paths: readonly string[]): Promise<boolean> {
    return (await this.#call({ op: 'exists', paths })) === true;
  }

  /** Does not wait for the end of the helper, which would delay the kill of its container. */
  close(): void {
    void this.#session.close();
  }

  async #call(request: Readonly<Record<string, unknown>>): Promise<unknown> {
    return JSON.parse(await this.#session.request(JSON.stringify(request))) as unknown;
  }
}
