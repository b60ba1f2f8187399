import { spawn, type ChildProcess, type IOType } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { closeSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';

import { onAbort } from '../../util/abort.ts';
import { exitCodeOf } from '../signals.ts';
import { GRACE_MS } from './lease-deadlines.ts';
import { MARKER_DESCRIPTOR, openMarkerFile } from './marker-file.ts';
import { ProcessTree } from './process-tree.ts';
import { killWindowsTree, windowsLaunch, type Launch } from './windows.ts';

const POLL_MS = 100;
/** SIGKILL is repeated at this interval, because a process may fork between the scan and the signal. */
const KILL_AGAIN_MS = 10;
/**
 * The scan interval while the command runs: a process that clears its environment and closes its
 * files can be found only through a living parent.
 */
const TRACK_MS = 250;
/** Set in the command's environment, and so inherited by its descendants. */
const OWNER_VARIABLE = 'SEAWORTHY_LOCK_OWNER';

/** The command could not be started. */
export class SpawnError extends Error {
  override readonly name = 'NotStarted';
  /** 127 or 126, as in shells. */
  readonly exitCode: number;

  constructor(command: string, { code, message }: NodeJS.ErrnoException) {
    const isMissing = code === 'ENOENT';
    super(`${command} could not be started: ${isMissing ? 'no such command' : message}`);
    this.exitCode = isMissing ? 127 : 126;
  }
}

/** How to run a command while a lock is held. */
export interface SuperviseOptions {
  /** The command's environment. */
  readonly env: Readonly<Record<string, string | undefined>>;
  /**
   * If false, the REPL reads standard input and keeps Ctrl-C from reaching the command and its
   * descendants.
   */
  readonly ownsTerminal: boolean;
  /** When aborted, the command and its descendants get SIGTERM, and after `graceMs` SIGKILL. */
  readonly lost: AbortSignal;
  /** When aborted, they get SIGKILL at once. */
  readonly overdue?: AbortSignal;
  /**
   * Receives a function that forwards signals to the command. `hasArrived` means that the terminal has already sent the
   * signal to the command.
   */
  readonly onStart: (forward: (signal: NodeJS.Signals, hasArrived?: boolean) => void) => void;
  readonly graceMs?: number;
}

/**
 * Process supervision for `seaworthy lock`: no descendant of the command may still run when the lock is released.
 *
 * Runs the command until it and all its descendants have exited, and returns its exit code (128 + the signal's number
 * if a signal killed it). If the command was sent a signal, descendants that outlive it are terminated. Otherwise this
 * function waits for them. Throws {@link SpawnError}.
 */
export async function supervise(
  command: string,
  args: readonly string[],
  { env, ownsTerminal, lost, overdue, onStart, graceMs = GRACE_MS }: SuperviseOptions,
): Promise<number> {
  const owner = randomUUID();
  const marker = openMarkerFile(`seaworthy-lock-${owner}`);
  const stdio: (IOType | number)[] = [ownsTerminal ? 'inherit' : 'ignore', 'inherit', 'inherit'];
  if (marker !== null)
    stdio.push(...Array<IOType>(MARKER_DESCRIPTOR - stdio.length).fill('ignore'), marker.descriptor);
  const isWindows = process.platform === 'win32';
  let child: ChildProcess;
  try {
    const plain: Launch = { command, args, env: { ...env, [OWNER_VARIABLE]: owner } };
    const { command: program, args: words, ...options } = isWindows ? windowsLaunch(plain) : plain;
    // On Windows, a detached command would lose the console.
    child = spawn(program, words, { ...options, detached: !ownsTerminal && !isWindows, stdio });
  } catch (error) {
    throw new SpawnError(command, error as NodeJS.ErrnoException);
  } finally {
    if (marker !== null) closeSync(marker.descriptor);
  }
  const send = (signal: NodeJS.Signals): void => {
    if (isWindows) {
      // Once the command has ended, its process id may belong to another program.
      if (child.pid !== undefined && child.exitCode === null && child.signalCode === null)
        killWindowsTree(child.pid);
      child.kill();
    } else if (ownsTerminal) child.kill(signal);
    else if (child.pid !== undefined) kill(-child.pid, signal);
  };
  // Killing a shell leaves its children running. A separate process group could be killed as a whole, but it would lose
  // the terminal. So the descendants are tracked individually.
  const tree = new ProcessTree(child.pid ?? 0, `${OWNER_VARIABLE}=${owner}`, marker);
  const sendAll = (signal: NodeJS.Signals): void => {
    const ids = tree.scan();
    if (ids.length > 0) for (const id of ids) kill(id, signal);
    else send(signal);
  };
  let grace: NodeJS.Timeout | undefined;
  let killing: NodeJS.Timeout | undefined;
  const killAll = (): void => {
    if (killing !== undefined) return;
    killing = setInterval(() => sendAll('SIGKILL'), KILL_AGAIN_MS);
    sendAll('SIGKILL');
  };
  const end = (): void => {
    if (grace !== undefined) return;
    grace = setTimeout(killAll, graceMs);
    sendAll('SIGTERM');
  };
  const ended = new Promise<number>((resolve, reject) => {
    child.on('error', (error) => {
      if (child.pid === undefined) reject(new SpawnError(command, error));
    });
    child.once('exit', (code, signal) => {
      resolve(code ?? exitCodeOf(signal as NodeJS.Signals));
    });
  });
  const tracking = setInterval(() => tree.scan(), TRACK_MS);
  let wasSignalled = false;
  onStart((signal, hasArrived = false) => {
    wasSignalled = true;
    // Record the descendants before the signal kills their parent.
    tree.scan();
    if (!hasArrived) send(signal);
  });
  const unlinks = [onAbort(lost, end), overdue && onAbort(overdue, killAll)];
  if (lost.aborted) end();
  if (overdue?.aborted === true) killAll();
  try {
    const code = await ended;
    while (tree.scan().length > 0) {
      if (wasSignalled) end();
      await delay(POLL_MS);
    }
    return code;
  } finally {
    for (const unlink of unlinks) unlink?.();
    clearTimeout(grace);
    clearInterval(tracking);
    clearInterval(killing);
  }
}

function kill(id: number, signal: NodeJS.Signals): void {
  try {
    process.kill(id, signal);
  } catch {
    // The process has already ended.
  }
}
