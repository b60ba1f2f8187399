import { spawn } from 'node:child_process';
import { setTimeout as delay } from 'node:timers/promises';

import { ProcessTree } from './process-tree.ts';
import { exitCodeOf } from './signals.ts';

/** A command that was asked to end is given so long. */
const GRACE_MS = 5_000;
const LOOK_MS = 50;

/** The command could not be started. */
export class NotStarted extends Error {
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
export interface HeldCommand {
  /** With the variables that it gets besides those of this process. */
  readonly env: Readonly<Record<string, string | undefined>>;
  /** Otherwise a prompt reads from standard input, and keeps Ctrl-C from reaching the command and what that started. */
  readonly ownsTerminal: boolean;
  /** Ends the command, and what it has started, when aborted. */
  readonly lost: AbortSignal;
  /** Gets the way to pass signals on. */
  readonly onStart: (pass: (signal: NodeJS.Signals) => void) => void;
  readonly graceMs?: number;
}

/** Runs a command to its end; returns its exit code, or what shells put in the place of one. Throws {@link NotStarted}. */
export async function runHeldCommand(
  command: string,
  args: readonly string[],
  { env, ownsTerminal, lost, onStart, graceMs = GRACE_MS }: HeldCommand,
): Promise<number> {
  const child = spawn(command, args, {
    env,
    detached: !ownsTerminal,
    stdio: [ownsTerminal ? 'inherit' : 'ignore', 'inherit', 'inherit'],
  });
  const send = (signal: NodeJS.Signals): void => {
    if (ownsTerminal) child.kill(signal);
    else if (child.pid !== undefined) kill(-child.pid, signal);
  };
  // A shell that is ended leaves its commands running. In a group of their own they would lose the terminal.
  const tree = new ProcessTree(child.pid ?? 0);
  const sendAll = (signal: NodeJS.Signals): void => {
    const ids = tree.look();
    if (ownsTerminal && ids.length > 0) for (const id of ids) kill(id, signal);
    else send(signal);
  };
  let killing: NodeJS.Timeout | undefined;
  const end = (): void => {
    sendAll('SIGTERM');
    killing = setTimeout(() => {
      sendAll('SIGKILL');
      killing = undefined;
    }, graceMs);
  };
  const ended = new Promise<number>((resolve, reject) => {
    child.on('error', (error) => {
      if (child.pid === undefined) reject(new NotStarted(command, error));
    });
    child.once('exit', (code, signal) => {
      resolve(code ?? exitCodeOf(signal as NodeJS.Signals));
    });
  });
  onStart(send);
  lost.addEventListener('abort', end, { once: true });
  if (lost.aborted) end();
  try {
    const code = await ended;
    while (killing !== undefined && tree.look().length > 0) await delay(LOOK_MS);
    return code;
  } finally {
    lost.removeEventListener('abort', end);
    clearTimeout(killing);
  }
}

function kill(id: number, signal: NodeJS.Signals): void {
  try {
    process.kill(id, signal);
  } catch {
    // It has ended already.
  }
}
