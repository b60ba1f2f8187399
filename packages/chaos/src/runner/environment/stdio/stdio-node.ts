import { mkdirSync } from 'node:fs';
import { join } from 'node:path';

import { awaitWithin } from '../../../util/deadline.ts';
import { quote } from '../../../util/quote.ts';
import type { EnvironmentNode } from '../environment-node.ts';
import type { ProcessCount, Shutdown } from '../environment.ts';
import type { NodeFolders } from '../local/node-folders.ts';
import type { Child, ChildEnd } from '../process/child.ts';
import { NodeProcess } from '../process/node-process.ts';
import { NodeLog } from './node-log.ts';

/**
 * A node that is paused or starting loses the messages beyond this size, as it would if a socket's buffer were full.
 */
const HELD_CHARACTERS = 4 * 1_048_576;
const LAST_OUTPUT_MS = 1000;

export interface NodeEvents {
  /** The node is about to start. Returns the variables that it gets. */
  onStarting(node: StdioNode): Readonly<Record<string, string>>;
  onLines(node: StdioNode, lines: readonly string[]): void;
  /** The runner is about to kill or stop the node. */
  onEnding(node: StdioNode): void;
  /** The node has ended by itself. */
  onExit(node: StdioNode, end: ChildEnd): void;
}

/** A process that reads and prints lines. Its working directory is its data folder. */
export class StdioNode implements EnvironmentNode {
  readonly id: string;
  readonly process: NodeProcess;
  readonly log: NodeLog;
  /** Whether the node is running, and has answered the initial requests that it gets at every start. */
  isReady = false;
  /**
   * `sent` counts the lines that the node has printed to other nodes and to clients. `lastLine` is its last line to any
   * receiver.
   */
  sent = 0;
  lastLine = '';
  /** What it has printed since its last line end. */
  partialLine = '';
  /** The longest time for which the node's input pipe was full, not counting pauses and starts. */
  longestLagMs = 0;
  #lagsSinceMs: number | undefined;
  readonly #dataDir: string;
  readonly #events: NodeEvents;
  #child: Child | undefined;
  #isEnding = false;
  #input = '';
  /** Messages from peers, which are held back while the node may not know its own name yet. */
  #held: string | undefined;

  constructor(id: string, argv: readonly string[], folders: NodeFolders, events: NodeEvents) {
    this.id = id;
    this.#dataDir = join(folders.data, id);
    this.#events = events;
    this.log = new NodeLog(join(folders.logs, `${id}.log`));
    this.process = new NodeProcess(
      id,
      () => ({
        argv,
        env: events.onStarting(this),
        cwd: this.#dataDir,
        attach: (child) => this.#attach(child),
      }),
      this.log.path,
    );
  }

  get runs(): boolean {
    return this.#child !== undefined;
  }

  get logFile(): string {
    return this.log.path;
  }

  /** How much input waits for it. */
  get backlog(): number {
    return (this.#child?.process.stdin?.writableLength ?? 0) + this.#input.length + (this.#held?.length ?? 0);
  }

  sampleLag(nowMs: number): void {
    const isFull =
      this.isReady && !this.process.paused && (this.#child?.process.stdin?.writableLength ?? 0) > 0;
    this.#lagsSinceMs = isFull ? (this.#lagsSinceMs ?? nowMs) : undefined;
    this.longestLagMs = Math.max(this.longestLagMs, nowMs - (this.#lagsSinceMs ?? nowMs));
  }

  async restart(): Promise<void> {
    // Synchronous, so that a kill which follows at once finds the process.
    mkdirSync(this.#dataDir, { recursive: true });
    await this.process.start();
  }

  async kill(): Promise<void> {
    this.#events.onEnding(this);
    this.#isEnding = true;
    await this.process.kill();
    this.#detach();
  }

  async shutDown(signal?: AbortSignal): Promise<Shutdown> {
    this.#events.onEnding(this);
    this.#isEnding = true;
    const shutdown = await this.process.end(undefined, signal);
    this.#detach();
    return shutdown;
  }

  async pause(): Promise<void> {
    await this.process.pause();
  }

  async resume(): Promise<void> {
    this.process.resume();
  }

  async processes(): Promise<ProcessCount | undefined> {
    return this.process.count();
  }

  async listens(): Promise<boolean> {
    return this.isReady;
  }

  /** Returns false if the line is lost. */
  deliver(line: string, isFromPeer: boolean): boolean {
    if (this.#child === undefined) return false;
    if (isFromPeer && (this.process.paused || !this.isReady) && this.backlog > HELD_CHARACTERS) return false;
    if (isFromPeer && this.#held !== undefined) this.#held += line;
    else this.#write(line);
    return true;
  }

  admitPeers(): void {
    if (this.#held) this.#write(this.#held);
    this.#held = undefined;
  }

  /**
   * Explains why no answer has come. To find out, it closes the node's input, which makes most programs exit and flush
   * their output.
   */
  async explainSilence(): Promise<string> {
    const child = this.#child;
    if (this.partialLine !== '')
      return `it printed ${quote(this.partialLine)} without a newline; end each message with one`;
    if (this.lastLine !== '') return `its last line was ${quote(this.lastLine)}`;
    let late = '';
    this.#child = undefined;
    child?.onOutput((text) => (late ||= text));
    if (child !== undefined)
      await awaitWithin(child.close(), { timeoutMs: LAST_OUTPUT_MS, onExpiry: () => undefined });
    const what = late === '' ? 'nothing' : `${quote(late.trim())} only after its input had ended`;
    return `it printed ${what}; read the input line by line, and flush the output after each message`;
  }

  /** Buffers the lines of one turn of the event loop, so that they are written with a single system call. */
  #write(text: string): void {
    if (this.#input === '') setImmediate(() => this.#flush());
    this.#input += text;
  }

  #flush(): void {
    this.#child?.write(this.#input);
    this.#input = '';
  }

  #attach(child: Child): void {
    this.#child = child;
    this.#isEnding = false;
    this.#held = this.#input = this.partialLine = this.lastLine = '';
    child.onOutput((text) => {
      if (this.#child !== child) return;
      const lines = text.split('\n');
      lines[0] = this.partialLine + (lines[0] ?? '');
      this.partialLine = lines.pop() ?? '';
      this.lastLine = lines.at(-1) ?? this.lastLine;
      this.#events.onLines(this, lines);
    });
    void child.ended.then((end) => {
      if (this.#child !== child) return;
      this.#detach();
      if (!this.#isEnding) this.#events.onExit(this, end);
    });
  }

  #detach(): void {
    this.#child?.dropOutput();
    this.#child?.process.stdin?.destroy();
    this.#child = undefined;
    this.isReady = false;
  }
}
