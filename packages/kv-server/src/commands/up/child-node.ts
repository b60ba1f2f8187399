import { type ChildProcess, spawn } from 'node:child_process';
import { closeSync, fstatSync, openSync } from 'node:fs';

import type { Clock } from '@seaworthy/core';
import { within } from '@seaworthy/replica/internal';
import { PRIVATE_FILE } from '@seaworthy/storage-fs/internal';

import type { ServerStatus } from '../../health/status.ts';
import { readFrom } from './log-file.ts';

const REQUEST_TIMEOUT_MS = 500;
const TAIL_LINES = 5;

export interface ChildNodeOptions {
  readonly id: string;
  readonly url: string;
  readonly logFile: string;
  /** The Node.js arguments that start a server. */
  readonly program: readonly string[];
  readonly flags: readonly string[];
  readonly clock: Clock;
}

/** What is known about a node at one moment. */
export type NodeState =
  | { readonly kind: 'status'; readonly status: ServerStatus }
  /** The node is not listening yet. */
  | { readonly kind: 'starting' }
  /** The node has no data and is waiting to create or join a cluster. */
  | { readonly kind: 'waiting' }
  | { readonly kind: 'silent' }
  | { readonly kind: 'stopping' }
  /** `exitCode` is null if a signal ended the process. */
  | { readonly kind: 'ended'; readonly exitCode: number | null };

/** A process that runs one node of a local cluster. */
export class ChildNode {
  readonly id: string;
  readonly url: string;
  /** Resolves with the exit code of the process, or with null if a signal ended it. */
  readonly ended: Promise<number | null>;
  /** The size of the log file when the process started. */
  readonly logStart: number;
  readonly #options: ChildNodeOptions;
  readonly #process: ChildProcess;
  #exitCode: number | null | undefined;
  #isServing = false;
  #isStopping = false;

  constructor(options: ChildNodeOptions) {
    this.id = options.id;
    this.url = options.url;
    this.#options = options;
    const log = openSync(options.logFile, 'a', PRIVATE_FILE);
    this.logStart = fstatSync(log).size;
    // Detached, so that Ctrl-C reaches only this process, which then stops the nodes gracefully. The IPC
    // channel lets the node notice when this process dies.
    this.#process = spawn(process.execPath, [...options.program, 'run', ...options.flags], {
      detached: true,
      windowsHide: true,
      stdio: ['ignore', log, log, 'ipc'],
      env: withoutOptions(process.env),
    });
    closeSync(log);
    this.#process.once('message', () => (this.#isServing = true));
    this.ended = new Promise((resolve) => {
      const end = (code: number | null): void => {
        this.#exitCode = code;
        resolve(code);
      };
      this.#process.once('exit', end);
      this.#process.once('error', () => end(-1));
    });
  }

  get pid(): number | undefined {
    return this.#process.pid;
  }

  get hasEnded(): boolean {
    return this.#exitCode !== undefined;
  }

  /** Null while the process runs, or if a signal ended it. */
  get exitCode(): number | null {
    return this.#exitCode ?? null;
  }

  /** Whether `stop` or `kill` was called. */
  get isStopping(): boolean {
    return this.#isStopping;
  }

  /** Resolves with true once the node is serving, or with false if its process ends first. */
  async serves(): Promise<boolean> {
    // Wait for the IPC message instead of probing the port, where another program might answer.
    const serving = new Promise<true>((resolve) => this.#process.once('message', () => resolve(true)));
    return this.#isServing || (await Promise.race([serving, this.ended.then(() => false)]));
  }

  async poll(): Promise<NodeState> {
    const answer = this.hasEnded || !this.#isServing ? null : await this.#request('/v1/status');
    if (this.#exitCode !== undefined) return { kind: 'ended', exitCode: this.#exitCode };
    if (this.#isStopping) return { kind: 'stopping' };
    if (!this.#isServing) return { kind: 'starting' };
    if (answer === null) return { kind: 'silent' };
    return answer.ok ? { kind: 'status', status: answer.body as ServerStatus } : { kind: 'waiting' };
  }

  /** Asks the node to stop, and sends SIGKILL after `timeoutMs`. Resolves with the exit code. */
  async stop(timeoutMs: number): Promise<number | null> {
    this.#isStopping = true;
    // On Windows every signal kills at once. A node also stops gracefully when its IPC channel closes.
    if (process.platform === 'win32') {
      if (this.#process.connected) this.#process.disconnect();
    } else if (!this.hasEnded) this.#process.kill('SIGTERM');
    if (!(await within(this.#options.clock, timeoutMs, this.ended))) this.kill();
    return await this.ended;
  }

  kill(): void {
    this.#isStopping = true;
    if (!this.hasEnded) this.#process.kill('SIGKILL');
  }

  /** The last lines of the node's log, to explain an exit. */
  logTail(): string {
    const text = readFrom(this.#options.logFile, this.logStart).text.trimEnd();
    return text.split('\n').slice(-TAIL_LINES).join('\n');
  }

  async #request(path: string): Promise<{ readonly ok: boolean; readonly body: unknown } | null> {
    try {
      const response = await fetch(this.url + path, { signal: AbortSignal.timeout(REQUEST_TIMEOUT_MS) });
      return { ok: response.ok, body: await response.json() };
    } catch {
      return null;
    }
  }
}

/** Nodes are configured only by flags and must not inherit `SEAWORTHY_*` variables. */
function withoutOptions(env: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  return Object.fromEntries(Object.entries(env).filter(([name]) => !name.startsWith('SEAWORTHY_')));
}
