// Child processes whose output, unlike that of a `TestProcess`, is not collected. Reading the output would cost CPU
// time during a measurement.
import { fork, spawn, type ChildProcess, type StdioOptions } from 'node:child_process';
import { once } from 'node:events';

import { withDeadline } from '../with-deadline.ts';

const KILL_AFTER_MS = 10_000;

/** The running processes, for {@link killAll} and {@link stopAll}. */
const started = new Set<ChildProcess>();

/** Starts a Node.js program, and waits for its first message to its parent. */
export async function forkProgram(
  file: string | URL,
  args: readonly string[] = [],
  nodeFlags: readonly string[] = [],
): Promise<{ child: ChildProcess; said: unknown }> {
  const child = remembered(
    fork(file, args, { execArgv: [...nodeFlags], stdio: ['ignore', 'ignore', 'inherit', 'ipc'] }),
  );
  const ended = once(child, 'exit').then(([code, signal]) => {
    throw new Error(`${String(file)} ended with ${String(code ?? signal)} before it was ready`);
  });
  const [said] = await withDeadline<unknown[]>(
    `the first message of ${String(file)}`,
    Promise.race([once(child, 'message'), ended]),
  );
  return { child, said };
}

interface ProgramOptions {
  readonly errors?: boolean;
  readonly stdio?: StdioOptions | undefined;
  /** Default: the environment of this process. */
  readonly env?: NodeJS.ProcessEnv;
}

/** Starts any program. By default its output is dropped; `errors` shows its standard error. */
export function spawnProgram(
  command: string,
  args: readonly string[],
  { errors = false, stdio, env }: ProgramOptions = {},
): ChildProcess {
  return remembered(
    spawn(command, args, { stdio: stdio ?? ['ignore', 'ignore', errors ? 'inherit' : 'ignore'], env }),
  );
}

/** Runs any program to its end and returns all that it printed, whatever its exit code. */
export async function outputOf(command: string, args: readonly string[], timeoutMs: number): Promise<string> {
  const child = spawnProgram(command, args, { stdio: ['ignore', 'pipe', 'pipe'] });
  const chunks: Buffer[] = [];
  for (const stream of [child.stdout, child.stderr])
    stream?.on('data', (chunk: Buffer) => chunks.push(chunk));
  await withDeadline(`${command} to end`, once(child, 'close'), { timeoutMs });
  return Buffer.concat(chunks).toString();
}

/** Kills all started processes, and does not wait for them. */
export function killAll(): void {
  for (const child of started) child.kill('SIGKILL');
}

/** Kills all started processes, and waits until they are gone. */
export function stopAll(): Promise<void> {
  return stop([...started]);
}

/** Sends `signal` to the processes, and waits until they are gone. A process that takes over ten seconds is killed. */
export async function stop(
  processes: readonly ChildProcess[],
  signal: NodeJS.Signals = 'SIGKILL',
): Promise<void> {
  const running = processes.filter(isRunning);
  const ends = running.map((child) => once(child, 'exit'));
  for (const child of running) child.kill(signal);
  const late = setTimeout(() => running.forEach((child) => child.kill('SIGKILL')), KILL_AFTER_MS);
  await withDeadline(`${running.map(({ spawnfile }) => spawnfile).join(', ')} to exit`, Promise.all(ends));
  clearTimeout(late);
}

export function isRunning({ exitCode, signalCode }: ChildProcess): boolean {
  return exitCode === null && signalCode === null;
}

function remembered(child: ChildProcess): ChildProcess {
  started.add(child);
  child.once('exit', () => started.delete(child));
  return child;
}
