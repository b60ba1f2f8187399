// All commands that are run to completion go through this file. Neither function throws if a command fails. Callers
// such as `runIn` and `docker` turn the result into their own error.
import { spawnSync } from 'node:child_process';

import { Child, type ChildOptions } from './child.ts';

const TIMEOUT_MS = 60_000;

export interface CommandOptions extends ChildOptions {
  readonly input?: string | undefined;
  /** The command is killed after this time. Default 60,000. */
  readonly timeoutMs?: number | undefined;
  /** Kills the command. */
  readonly signal?: AbortSignal | undefined;
  /** Called with the id of the process as soon as it exists. */
  readonly onSpawn?: (pid: number) => void;
}

export interface CommandResult {
  /** Null if the command did not start, timed out or was ended by a signal. */
  readonly code: number | null;
  readonly stdout: string;
  /** The end of the standard error, trimmed. */
  readonly stderr: string;
  /** Why the command failed, for a message. Undefined if it exited with 0. */
  readonly failure: string | undefined;
  /** Set if the command could not be started. */
  readonly error: NodeJS.ErrnoException | undefined;
}

export async function runCommand(
  argv: readonly string[],
  options: CommandOptions = {},
): Promise<CommandResult> {
  const { input, timeoutMs = TIMEOUT_MS, onSpawn, signal, ...rest } = options;
  const child = new Child(argv, rest);
  if (child.pid !== undefined) onSpawn?.(child.pid);
  let stdout = '';
  child.onOutput((text) => (stdout += text));
  if (input !== undefined) child.write(input);
  const kill = (): void => void child.kill();
  if (signal?.aborted === true) kill();
  signal?.addEventListener('abort', kill);
  const end = await child.closeWithin(timeoutMs);
  signal?.removeEventListener('abort', kill);
  const why = end === undefined ? `it did not end within ${timeoutMs} ms` : child.explain(end);
  const code = end?.code ?? null;
  return { code, stdout, stderr: child.stderr, failure: code === 0 ? undefined : why, error: end?.error };
}

/** Blocks until the command has ended, for callers that cannot wait, such as a process that is about to exit. */
export function runCommandSync(
  [program = '', ...args]: readonly string[],
  { env, timeoutMs = TIMEOUT_MS }: Pick<CommandOptions, 'env' | 'timeoutMs'> = {},
): Pick<CommandResult, 'code' | 'stdout' | 'error'> {
  const settings = { encoding: 'utf8', env, timeout: timeoutMs, windowsHide: true } as const;
  const { status, stdout, error } = spawnSync(program, args, settings);
  // Despite its type, `stdout` is missing if the program did not start.
  return { code: status, stdout: stdout ?? '', error };
}
