import { once } from 'node:events';
import { closeSync, openSync } from 'node:fs';
import { dirname } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';

import { ChaosError, messageOf } from '../../../errors.ts';
import { keepAliveUntil } from '../../../util/keep-alive.ts';
import { stopSettingsOf, type StopSettings } from '../stop-settings.ts';
import { Child } from './child.ts';
import { removeAtExit } from './cleanup/remove-at-exit.ts';
import type { NodeExit, ProcessCount, Shutdown } from '../environment.ts';
import { LOCAL_SHELL, type Shell } from '../shell.ts';
import type { NodeCommand } from '../system.ts';
import { crashInShutdown, isFatal } from './exits/fatal-exit.ts';
import { LogTail } from './exits/log-tail.ts';
import { newMarker, openMarkerFile, withMarker, type Launch } from './marker.ts';
import { HAS_PROC, isStopped, readProcessTable } from './process-table.ts';
import { ProcessTree, type TreeRecord } from './process-tree.ts';
import { killWindowsTree } from './windows-tree.ts';

/**
 * The timeout for a kill. It is long because a process that is waiting for a disk handles a signal only when that wait
 * ends.
 */
const KILL_MS = 60_000;
const PAUSE_MS = 5000;
/** The time that clients get to resume their writes before a crash. */
const WORK_MS = 100;
/**
 * If several nodes are hit together, all of their processes are signalled within this time. Peers see a connection
 * reset only afterwards.
 */
const TOGETHER_MS = 10;
/** A launcher has started its daemon within this time. */
const LAUNCH_MS = 5000;

/** A command, with how to run it. */
export interface NodeLaunch extends NodeCommand {
  readonly cwd?: string | undefined;
  /** Turns `argv` into what is spawned. */
  readonly wrap?: Shell;
  /**
   * If this is set, the standard input and output are pipes, and only standard error is logged. It is called with each
   * new process.
   */
  readonly attach?: (child: Child) => void;
}

/** One start of a node. */
interface Started {
  /** The process that the command started. It may exit and leave a daemon behind. */
  readonly child: Child;
  readonly exited: Promise<void>;
  readonly tree: ProcessTree;
  /** Set once the runner has signalled a command that still ran. */
  isEnding: boolean;
  /** Set once the runner has signalled processes that had outlived the command. */
  hadSurvivors: boolean;
}

/** How a command ended, and whether it left processes behind. */
export interface CommandExit extends Pick<NodeExit, 'exitCode' | 'signal'> {
  readonly hasSurvivors: boolean;
}

/**
 * One node with all of its processes, which can be started again; what they print is added to one log file. None of them outlives
 * this process.
 */
export class NodeProcess {
  /** What its latest start has printed. */
  readonly logTail: LogTail;
  readonly #id: string;
  readonly #command: () => NodeLaunch;
  readonly #logFile: string;
  readonly #onExit: (exit: CommandExit) => void;
  /** Undefined once all of its processes are known to be gone. */
  #started: Started | undefined;
  #cancelRemoval: (() => void) | undefined;
  #exitCode: number | undefined;
  #paused = false;

  /**
   * If `command` is a function, it is called at each start. `onExit` is called when the command ends by itself,
   * unless it has only launched a daemon.
   */
  constructor(
    id: string,
    command: NodeLaunch | (() => NodeLaunch),
    logFile: string,
    onExit: (exit: CommandExit) => void = () => undefined,
  ) {
    this.#onExit = onExit;
    this.#id = id;
    this.#command = typeof command === 'function' ? command : () => command;
    this.#logFile = logFile;
    this.logTail = new LogTail(logFile);
  }

  /** Whether any of its processes exists. */
  get running(): boolean {
    return this.commandRuns || this.pids().length > 0;
  }

  /** Whether the process that the command started exists. */
  get commandRuns(): boolean {
    return this.#started?.child.hasExited === false;
  }

  get paused(): boolean {
    return this.#paused;
  }

  /**
   * The exit code of the node's command, if it exited by itself. Undefined while the node is running, and if a signal
   * ended the command.
   */
  get exitCode(): number | undefined {
    return this.running ? undefined : this.#exitCode;
  }

  /** The id of its oldest process. */
  get pid(): number | undefined {
    return this.pids()[0];
  }

  /** The ids of all of its processes. */
  pids(): readonly number[] {
    return this.#started?.tree.members().map(({ pid }) => pid) ?? [];
  }

  /** Undefined where processes cannot be listed. */
  count(): ProcessCount | undefined {
    if (!HAS_PROC && readProcessTable() === undefined) return undefined;
    const members = this.#started?.tree.members() ?? [];
    const stopped = members.filter(isStopped).length;
    return { running: members.length - stopped, stopped };
  }

  /** Resolves when the process exists. */
  async start(): Promise<void> {
    if (this.running) return;
    const { argv, env, cwd, attach, wrap = LOCAL_SHELL } = this.#readCommand();
    const marker = newMarker();
    this.logTail.skip();
    this.#exitCode = undefined;
    this.#paused = false;
    // Register the cleanup before spawning, since the runner may be killed right after the spawn.
    this.#removeAtExit({ marker, since: 0, members: [] });
    try {
      const [program = '', ...args] = wrap(argv);
      const child = this.#spawn(
        { program, args, env: { ...process.env, ...env } },
        marker,
        cwd,
        attach !== undefined,
      );
      attach?.(child);
      if (child.pid !== undefined) this.#follow(child, child.pid, marker);
      await once(child.process, 'spawn');
    } catch (cause) {
      this.#forget();
      throw new ChaosError('environment_failed', `${this.#id} did not start: ${messageOf(cause)}`, { cause });
    }
  }

  /** SIGKILL, which ends stopped processes too; resolves when all are gone. */
  async kill(): Promise<void> {
    if (this.#started !== undefined) await this.#kill(this.#started);
  }

  /**
   * Kills the node in the middle of its work. Listing the processes blocks the runner and therefore its clients, and a
   * server that syncs a few times a second would have no unsynced data left by the end of the listing.
   */
  async crash(): Promise<void> {
    const started = this.#started;
    if (started === undefined) return;
    await delay(WORK_MS);
    await stopAtOnce(started);
    await this.#kill(started);
  }

  /** Sends the stop signal, and SIGKILL after the grace period. Resolves when all of the node's processes are gone. */
  async end(
    { stopSignal, stopGraceMs }: StopSettings = stopSettingsOf(),
    signal?: AbortSignal,
  ): Promise<Shutdown> {
    const started = this.#started;
    if (started === undefined) return { wasKilled: false };
    const hasRun = this.commandRuns;
    let wasKilled = true;
    // Windows has no such signals, and finds descendants only while the command runs.
    if (process.platform !== 'win32') {
      markEnding(started);
      started.tree.terminate(stopSignal);
      wasKilled = !(await started.tree.ended(stopGraceMs, signal));
    }
    await this.#kill(started);
    const { exitCode, signalCode } = started.child.process;
    const exit = signalCode === null ? { exitCode: exitCode ?? 0 } : { signal: signalCode };
    if (!hasRun || !isFatal(exit)) return { wasKilled };
    return { wasKilled, crash: crashInShutdown({ ...exit, node: this.#id, log: this.logTail.take() }) };
  }

  /**
   * Resolves when all processes are stopped, or after a timeout. {@link NodeProcess.count} shows whether they have all
   * stopped.
   */
  async pause(): Promise<void> {
    const started = this.#started;
    if (started === undefined) return;
    this.#paused = this.running;
    await stopAtOnce(started);
    await started.tree.pause(PAUSE_MS);
  }

  resume(): void {
    this.#started?.tree.resume();
    this.#paused = false;
  }

  /** Validates the command at run time, since it comes from a test that may be written in plain JavaScript. */
  #readCommand(): NodeLaunch {
    try {
      const command = this.#command();
      if (!Array.isArray(command.argv)) throw new TypeError('it must return { argv }, and not as a promise');
      if (command.argv.length === 0) throw new RangeError('it returned an empty command');
      return command;
    } catch (cause) {
      if (cause instanceof ChaosError && cause.code === 'environment_unavailable') throw cause;
      const text = `system.command() failed for ${this.#id}: ${messageOf(cause)}`;
      throw new ChaosError('bad_arguments', text, { cause });
    }
  }

  #spawn(launch: Launch, marker: number, cwd: string | undefined, isPiped: boolean): Child {
    const { program, args, env } = withMarker(launch, marker);
    const log = openSync(this.#logFile, 'a');
    let markerFile: number | undefined;
    try {
      markerFile = openMarkerFile(dirname(this.#logFile), marker);
      return new Child([program, ...args], {
        stdio: [isPiped ? 'pipe' : 'ignore', isPiped ? 'pipe' : log, log, markerFile],
        env,
        cwd,
      }).unref();
    } finally {
      closeSync(log);
      if (markerFile !== undefined) closeSync(markerFile);
    }
  }

  #follow(child: Child, pid: number, marker: number): void {
    const tree = ProcessTree.of(pid, marker);
    const startMs = performance.now();
    const exited = new Promise<void>((resolve) => {
      child.process.once('exit', (code, signal) => {
        tree.rootEnded(pid);
        // The code of a launcher says nothing about the daemon that it left.
        if (tree.record.members.length === 0 || code !== 0) this.#exitCode = code ?? undefined;
        this.#removeAtExit(tree.record);
        resolve();
        if (started.isEnding) return;
        // A second listing, since the first may miss a daemon while it forks.
        const hasSurvivors = started.hadSurvivors || tree.members().length > 0;
        // Without `/proc`, a daemon in a session of its own is not found.
        const mayHaveLaunched = hasSurvivors || (!HAS_PROC && performance.now() - startMs < LAUNCH_MS);
        if (code === 0 && mayHaveLaunched) return;
        this.#onExit({ hasSurvivors, ...(signal === null ? { exitCode: code ?? 0 } : { signal }) });
      });
    });
    const started: Started = { child, exited, tree, isEnding: false, hadSurvivors: false };
    this.#started = started;
    this.#removeAtExit(tree.record);
  }

  async #kill(started: Started): Promise<void> {
    const { child, tree, exited } = started;
    markEnding(started);
    if (process.platform === 'win32' && child.pid !== undefined && this.commandRuns)
      await killWindowsTree(child.pid);
    if (!(await tree.kill(KILL_MS))) {
      const pids = tree.record.members.map(({ pid }) => pid).join(', ');
      throw new ChaosError('environment_failed', `processes of ${this.#id} survived SIGKILL: ${pids}`);
    }
    await keepAliveUntil(exited);
    if (this.#started === started) this.#forget();
  }

  #removeAtExit(tree: TreeRecord): void {
    const cancelFormer = this.#cancelRemoval;
    this.#cancelRemoval = removeAtExit({ kind: 'processes', tree });
    cancelFormer?.();
  }

  #forget(): void {
    this.#cancelRemoval?.();
    this.#started = this.#cancelRemoval = undefined;
    this.#paused = false;
  }
}

/**
 * Stops the node's known processes, and waits briefly. When several nodes are hit together, all of them thus stop
 * before the next process listing. Otherwise the nodes that are still running would save their data during that
 * listing.
 */
async function stopAtOnce({ tree }: Started): Promise<void> {
  tree.stopKnown();
  await delay(TOGETHER_MS);
}

/**
 * Records what was running when the runner began to end the node. It asks the kernel, since the command may have exited
 * before this process was notified.
 */
function markEnding(started: Started): void {
  const members = started.tree.members();
  started.isEnding ||= members.some(({ pid }) => pid === started.child.pid);
  started.hadSurvivors ||= !started.isEnding && members.length > 0;
}
