import { spawn } from 'node:child_process';

import { ChaosError } from '../../errors.ts';

/**
 * A place where programs run: this computer, a namespace, a container, another machine. It turns a command into
 * the one that runs it there, with its standard streams connected. The arguments stay text.
 */
export type Shell = (argv: readonly string[]) => readonly string[];

export const LOCAL_SHELL: Shell = (argv) => argv;

export const WINDOWS_REMEDY = 'use containers (--env docker) or run in WSL 2';

/** Where a node runs, as the faults that act from outside it need to know. */
export interface NodeHost {
  readonly id: string;
  /** Its IPv4 addresses, as the other nodes reach it. */
  readonly addresses: readonly string[];
  /** Runs in the node's network namespace, with the right to change it. `ip`, `tc` and `iptables` are on the `PATH`. */
  readonly network: Shell;
  /** Runs on the node's machine, outside any container, as root where the runner may. */
  readonly machine: Shell;
  /** The node's processes, by their ids on that machine. */
  pids(): Promise<readonly number[]>;
}

export interface RunProgramOptions {
  readonly input?: string | undefined;
  /** Default 60,000. */
  readonly timeoutMs?: number;
}

function whyNotStarted(program: string, { code, message }: NodeJS.ErrnoException): string {
  if (
    code !== 'ENOENT' ||
    process.platform !== 'win32' ||
    !['sh', 'env', 'cat', 'perl', 'unshare'].includes(program)
  )
    return message;
  return `this needs Unix tools, which Windows lacks; ${WINDOWS_REMEDY}`;
}

/** Resolves with the standard output. Fails with `environment_failed` and the standard error unless it exits with 0. */
export function runIn(
  shell: Shell,
  argv: readonly string[],
  options: RunProgramOptions = {},
): Promise<string> {
  const { input = '', timeoutMs = 60_000 } = options;
  const [program = '', ...args] = shell(argv);
  return new Promise((resolve, reject) => {
    const fail = (why: string): void => reject(new ChaosError('environment_failed', `${argv[0]}: ${why}`));
    // In a session of its own, so that Ctrl-C in a terminal does not end it while it undoes a fault.
    const child = spawn(program, args, { detached: process.platform !== 'win32', windowsHide: true });
    const timer = setTimeout(() => {
      child.kill('SIGKILL');
      fail(`it did not end within ${timeoutMs} ms`);
    }, timeoutMs);
    let [stdout, stderr] = ['', ''];
    child.stdout.setEncoding('utf8').on('data', (text: string) => (stdout += text));
    child.stderr.setEncoding('utf8').on('data', (text: string) => (stderr = (stderr + text).slice(-2000)));
    // A program may end without reading its input.
    child.stdin.on('error', () => undefined).end(input);
    child.once('error', (error) => fail(whyNotStarted(program, error)));
    child.once('close', (code, signal) => {
      clearTimeout(timer);
      if (code === 0) resolve(stdout);
      else fail(stderr.trim() || `it ended with ${signal ?? `exit code ${code}`}`);
    });
  });
}
