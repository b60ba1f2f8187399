import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { appendFileSync, readFileSync } from 'node:fs';
import { createInterface } from 'node:readline';
import type { Readable } from 'node:stream';

import { sum, until } from '@seaworthy/test-support';
import { stop } from '@seaworthy/test-support/servers';

import type { ArchiveCommands } from './commands.ts';
import type { Link } from './link.ts';

/** The revisions between which an archiver has reported a gap. */
export interface Gap {
  readonly after: number;
  readonly before: number;
}

/** One `seaworthy backup --continuous`, across its restarts, and what it has reported. */
export class ArchiverProcess {
  readonly gaps: Gap[] = [];
  /** The exits that no fault explains. */
  readonly crashes: string[] = [];
  readonly toNodes: readonly Link[];
  readonly toStore: Link;
  readonly #commands: ArchiveCommands;
  readonly #logFile: string;
  #running: { readonly child: ChildProcess; readonly closed: Promise<unknown> } | null = null;
  #wasCurrent = false;

  constructor(commands: ArchiveCommands, toNodes: readonly Link[], toStore: Link, logFile: string) {
    this.#commands = commands;
    this.toNodes = toNodes;
    this.toStore = toStore;
    this.#logFile = logFile;
  }

  /** Resolves once the process has read the archive and turns to the nodes, so that a fault may hit it as it catches up. */
  async start(): Promise<void> {
    const attempts = (): number => sum(this.toNodes.map((link) => link.attempts));
    const before = attempts();
    const child = this.#commands.startArchiver(
      this.toNodes.map(({ url }) => url),
      this.toStore.url,
    );
    this.#running = { child, closed: once(child, 'close') };
    this.#wasCurrent = false;
    this.#log(`started as process ${child.pid}`);
    for (const input of [child.stdout, child.stderr] as Readable[])
      createInterface({ input }).on('line', (line) => this.#read(line));
    child.once('exit', (code, signal) => {
      if (this.#running?.child === child)
        this.crashes.push(`an archiver has exited by itself, with ${code ?? signal}; see ${this.#logFile}`);
    });
    await this.#until('connect to a node', () => attempts() > before);
  }

  /** Waits until the process has said, at any time since its start, that the archive is up to date. */
  untilCurrent(): Promise<void> {
    return this.#until('catch up', () => this.#wasCurrent);
  }

  /** Resolves once the kernel shows the process as stopped. */
  async pause(): Promise<void> {
    const child = this.#running?.child;
    child?.kill('SIGSTOP');
    await until('the archiver to be stopped', () =>
      /\) T /.test(readFileSync(`/proc/${child?.pid}/stat`, 'utf8')),
    );
  }

  resume(): void {
    this.#running?.child.kill('SIGCONT');
  }

  /** Returns the exit code, or the signal that has ended the process. Null if it was not started. */
  async stop(signal: 'SIGKILL' | 'SIGTERM'): Promise<number | string | null> {
    if (this.#running === null) return null;
    const { child, closed } = this.#running;
    this.#running = null;
    this.#log(`gets ${signal}`);
    await stop([child], signal);
    await closed;
    return child.exitCode ?? child.signalCode;
  }

  async #until(what: string, isDone: () => boolean): Promise<void> {
    const isOver = (): boolean => isDone() || this.crashes.length > 0;
    await until(`the archiver of ${this.#logFile} to ${what}`, isOver, { intervalMs: 20 });
    if (!isDone()) throw new Error(this.crashes[0]);
  }

  #read(line: string): void {
    this.#log(line);
    if (!line.startsWith('{')) return;
    const event = JSON.parse(line) as { readonly type?: string } & Gap;
    if (event.type === 'gap') this.gaps.push(event);
    if (event.type === 'current') this.#wasCurrent = true;
  }

  #log(text: string): void {
    appendFileSync(this.#logFile, `${new Date().toISOString()} ${text}\n`);
  }
}
