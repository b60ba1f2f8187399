import { spawn, type ChildProcess, type IOType } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { closeSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';

import { exitCodeOf } from '../signals.ts';
import { MARKER_DESCRIPTOR, openMarkerFile } from './marker-file.ts';
import { ProcessTree } from './process-tree.ts';

/** A command that was asked to end is given so long. */
const GRACE_MS = 5_000;
const POLL_MS = 100;
/** Between two looks while the command runs: a process that clears its environment and closes its files is known only by its parent. */
const TRACK_MS = 250;
/** In the environment of the command, and so of all that it starts. */
const OWNER_VARIABLE = 'SEAWORTHY_LOCK_OWNER';

/** The command could not be started. */
export class SpawnError extends Error {
  override readonly name = 'NotStarted';
  /** As shells have it. */
  readonly exitCode: number;

  constructor(command: string, { code, message }: NodeJS.ErrnoException) {
    const isMissing = code === 'ENOENT';
    super(`${command} could not be started: ${isMissing ? 'no such command' : message}`);
    this.exitCode = isMissing ? 127 : 126;
  }
}

/** A command that runs while something is held. */
export interface SuperviseOptions {
  /** With the variables that it gets besides those of this process. */
  readonly env: Readonly<Record<string, string | undefined>>;
  /** Otherwise a prompt reads from standard input, and keeps Ctrl-C from reaching the command and what that started. */
  readonly ownsTerminal: boolean;
  /** Ends the command, and what it has started, when aborted. */
  readonly lost: AbortSignal;
  /** Gets the way to pass signals on. `hasArrived`: the terminal has sent the signal to the command as well. */
  readonly onStart: (forward: (signal: NodeJS.Signals, hasArrived?: boolean) => void) => void;
  readonly graceMs?: number;
}

/**
 * Runs a command until it and all processes that it started have ended; returns its exit code, or what shells put in the place of one.
 * Processes that outlive a command that was signalled are ended, and others are waited for. Throws {@link NotStarted}.
 */
export async function supervise(
  command: string,
  args: readonly string[],
  { env, ownsTerminal, lost, onStart, graceMs = GRACE_MS }: SuperviseOptions,
): Promise<number> {
  const owner = randomUUID();
  const marker = openMarkerFile(`seaworthy-lock-${owner}`);
  const stdio: (IOType | number)[] = [ownsTerminal ? 'inherit' : 'ignore', 'inherit', 'inherit'];
  if (marker !== null)
    stdio.push(...Array<IOType>(MARKER_DESCRIPTOR - stdio.length).fill('ignore'), marker.descriptor);
  let child: ChildProcess;
  try {
    child = spawn(command, args, {
      env: { ...env, [OWNER_VARIABLE]: owner },
      detached: !ownsTerminal,
      stdio,
    });
  } finally {
    if (marker !== null) closeSync(marker.descriptor);
  }
  const send = (signal: NodeJS.Signals): void => {
    if (ownsTerminal) child.kill(signal);
    else if (child.pid !== undefined) kill(-child.pid, signal);
  };
  // A shell that is ended leaves its commands running. In a group of their own they would lose the terminal.
  const tree = new ProcessTree(child.pid ?? 0, `${OWNER_VARIABLE}=${owner}`, marker);
  const sendAll = (signal: NodeJS.Signals): void => {
    const ids = tree.scan();
    if (ids.length > 0) for (const id of ids) kill(id, signal);
    else send(signal);
  };
  let killing: NodeJS.Timeout | undefined;
  const end = (): void => {
    if (killing !== undefined) return;
    sendAll('SIGTERM');
    // Again and again: a process may start another one between the look and the signal.
    killing = setInterval(() => sendAll('SIGKILL'), graceMs);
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
    // Before the signal ends a parent.
    tree.scan();
    if (!hasArrived) send(signal);
  });
  lost.addEventListener('abort', end, { once: true });
  if (lost.aborted) end();
  try {
    const code = await ended;
    while (tree.scan().length > 0) {
      if (wasSignalled) end();
      await delay(POLL_MS);
    }
    return code;
  } finally {
    lost.removeEventListener('abort', end);
    clearInterval(tracking);
    clearInterval(killing);
  }
}

function kill(id: number, signal: NodeJS.Signals): void {
  try {
    process.kill(id, signal);
  } catch {
    // It has ended already.
  }
}
