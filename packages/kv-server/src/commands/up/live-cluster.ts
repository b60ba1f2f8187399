import { readFileSync } from 'node:fs';

import type { Clock } from '@seaworthy/core';

import { EXIT } from '../exit-codes.ts';
import type { ChildNode } from './child-node.ts';
import { ClusterLogs } from './cluster-logs.ts';
import { Display } from './display.ts';
import type { Action } from './keys.ts';
import { LocalCluster } from './local-cluster.ts';
import { LogFormatter } from './log-formatter.ts';
import { Screen } from './screen.ts';
import { describe, leaderAmong, type Row } from './table.ts';
import { Terminal } from './terminal.ts';
import type { Topology } from './topology.ts';

const TERMINAL_MS = 250;
const LINES_MS = 1000;
/** The polling interval until the cluster has its first leader. */
const STARTING_MS = 100;
const INTERRUPTED = 130;

export interface LiveClusterOptions {
  readonly topology: Topology;
  /** The number of nodes to add once there is a leader. */
  readonly missing: number;
  readonly directory: string;
  readonly program: readonly string[];
  readonly nodeFlags: readonly string[];
  readonly clock: Clock;
}

/** Runs a local cluster and displays its state until the user quits. */
export class LiveCluster {
  readonly #options: LiveClusterOptions;
  readonly #cluster: LocalCluster;
  readonly #logs = new ClusterLogs();
  readonly #screen: Screen | null;
  readonly #display = new Display((text) => process.stdout.write(text));
  #missing: number;
  /** Whether any node has reported that it belongs to a cluster. */
  #hasBegun = false;
  /** Whether `#hasBegun` is true and every node has also started listening or has exited. */
  #hasStarted = false;
  #hasHadLeader = false;
  #failed: ChildNode | null = null;
  #interrupted = false;
  #wake: () => void = () => undefined;

  constructor(options: LiveClusterOptions) {
    this.#options = options;
    this.#missing = options.missing;
    this.#cluster = new LocalCluster({ ...options, onStart: (child) => this.#onStart(child) });
    this.#screen = this.#createScreen();
  }

  async run(): Promise<number> {
    for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const)
      process.on(signal, () => this.#interrupt());
    // The terminal or pipe is gone. Every later write reports the same error, which must not count as a second Ctrl-C.
    for (const stream of [process.stdin, process.stdout])
      stream.on('error', () => {
        if (!this.#interrupted) this.#interrupt();
      });
    process.on('exit', () => this.#screen?.close());
    this.#screen?.open();
    // Start the nodes in parallel: they wait for each other anyway.
    for (const name of this.#cluster.names) this.#cluster.start(name);
    const exitCode = await this.#watch();
    const isOrderly = await this.#stop();
    return exitCode === EXIT.ok && !isOrderly ? EXIT.internal : exitCode;
  }

  #createScreen(): Screen | null {
    const { stdin, stdout, env } = process;
    if (!stdout.isTTY || env['TERM'] === 'dumb' || isInBackground()) return null;
    return new Screen({
      terminal: new Terminal(stdout, stdin),
      logs: this.#logs,
      hasKeys: stdin.isTTY,
      perform: (action, node) => this.#perform(action, node),
      describe: (node) => this.#describe(node),
    });
  }

  /** Displays the cluster until the user quits or the nodes have exited. */
  async #watch(): Promise<number> {
    while (!this.#interrupted) {
      const rows = await this.#poll();
      if (!this.#hasBegun && rows.some(({ state }) => state.kind === 'status')) {
        this.#hasBegun = true;
        this.#cluster.remember();
        if (this.#failed !== null) this.#say(whyEnded(this.#failed));
      }
      const hasLeader = leaderAmong(rows) !== null;
      this.#hasHadLeader ||= hasLeader;
      // Wait for all nodes. A majority may already be serving while the node whose address is announced below is not
      // listening yet.
      if (this.#hasBegun && !this.#hasStarted && rows.every(({ state }) => state.kind !== 'starting')) {
        this.#hasStarted = true;
        // Do not announce the address if a node has exited. On a terminal, the address would replace the message that
        // explains the exit.
        if (rows.every(({ state }) => state.kind !== 'ended'))
          this.#say(`In a browser: ${rows[0]?.url ?? ''}`);
      }
      if (hasLeader && this.#hasStarted) await this.#addMissing();
      const isIdle = rows.every(({ state }) => state.kind === 'ended' || state.kind === 'waiting');
      if (this.#failed !== null && !this.#hasBegun && isIdle) return this.#giveUp(this.#failed);
      if (this.#screen === null && rows.every(({ state }) => state.kind === 'ended')) return EXIT.internal;
      await this.#pause();
    }
    return EXIT.ok;
  }

  async #poll(): Promise<readonly Row[]> {
    const rows = await this.#cluster.poll();
    this.#readLogs();
    (this.#screen ?? this.#display).show(rows);
    return rows;
  }

  #readLogs(): void {
    if (this.#screen === null) return;
    for (const name of this.#cluster.names) {
      const child = this.#cluster.child(name);
      if (child !== undefined) this.#logs.follow(name, this.#cluster.logFile(name), child.logStart);
    }
  }

  async #addMissing(): Promise<void> {
    for (; this.#missing > 0; this.#missing--) this.#say(await this.#cluster.add());
  }

  /** A new cluster cannot bootstrap without all of its initial nodes. */
  #giveUp(child: ChildNode): number {
    this.#screen?.close();
    process.stderr.write(`${whyEnded(child)}\n`);
    return child.exitCode !== null && child.exitCode > 0 ? child.exitCode : EXIT.internal;
  }

  async #stop(): Promise<boolean> {
    this.#say('stopping');
    const stopped = this.#cluster.stop();
    let isOver = false;
    void stopped.then(() => {
      isOver = true;
      this.#wake();
    });
    while (this.#screen !== null && !isOver) {
      await this.#poll();
      await this.#pause();
    }
    const isOrderly = await stopped;
    this.#screen?.close();
    this.#display.say('stopped');
    return isOrderly;
  }

  #onStart(child: ChildNode): void {
    void child.serves().then((serves) => {
      if (!serves || this.#screen !== null) return;
      const { id, url, pid } = child;
      this.#say(`${id} runs: ${url}, process ${pid}, log ${this.#cluster.logFile(id)}`);
    });
    void child.ended.then(() => {
      this.#wake();
      if (child.isStopping) return;
      // The removal is stored in the node's data, so it may have happened outside this run of `up`.
      if (/was removed from its cluster/.test(child.logTail())) this.#say(this.#cluster.forget(child));
      else if (this.#hasBegun) this.#say(whyEnded(child));
      else this.#failed ??= child;
    });
  }

  async #perform(action: Action, node: string): Promise<string> {
    switch (action) {
      case 'add':
        return await this.#cluster.add();
      case 'stop/start':
        return await this.#cluster.startOrStop(node);
      case 'kill':
        return await this.#cluster.kill(node);
      case 'lead':
        return await this.#cluster.lead(node);
      case 'remove':
        return await this.#cluster.remove(node);
      case 'empty':
        return await this.#cluster.empty(node);
      case 'quit':
        this.#interrupt();
        return 'stopping';
      case 'log':
      case 'help':
        return '';
    }
  }

  #describe(node: string): string {
    const child = this.#cluster.child(node);
    return child === undefined
      ? ''
      : `${node}: ${child.url}  process ${child.pid}  ${this.#cluster.logFile(node)}`;
  }

  #say(text: string): void {
    (this.#screen ?? this.#display).say(text);
  }

  /** The first interrupt stops the nodes gracefully; the second kills them. */
  #interrupt(): void {
    if (this.#interrupted) {
      this.#cluster.killAll();
      process.exit(INTERRUPTED);
    }
    this.#interrupted = true;
    this.#wake();
  }

  async #pause(): Promise<void> {
    await new Promise<void>((wake) => {
      this.#wake = wake;
      const runningMs = this.#screen === null ? LINES_MS : TERMINAL_MS;
      this.#options.clock.schedule(this.#hasHadLeader ? runningMs : STARTING_MS, wake);
    });
  }
}

/** Explains an exit with the node's last log line, or with the raw tail if that line is not a log record. */
function whyEnded(child: ChildNode): string {
  const { id, exitCode } = child;
  const end = `${id} ${describe({ kind: 'ended', exitCode })}`;
  // Another process stopped or killed the node.
  if (exitCode === null || exitCode === 0) return end;
  const tail = child.logTail();
  const formatted = new LogFormatter().format(id, tail.split('\n').at(-1) ?? '');
  return formatted === null ? `${end}; its log ends with\n${tail}` : `${end}: ${formatted.text}`;
}

/**
 * Whether this process is a background job. Such a job would be stopped with SIGTTOU if it changed the terminal's mode.
 */
function isInBackground(): boolean {
  try {
    // The fields after the program name are: state, parent, process group, session, terminal, and the terminal's
    // foreground process group.
    const [, , group, , , foreground] =
      readFileSync('/proc/self/stat', 'utf8').split(') ').at(-1)?.split(' ') ?? [];
    return Number(foreground) > 0 && group !== foreground;
  } catch {
    return false;
  }
}
