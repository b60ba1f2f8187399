import { ChaosError } from '../../errors.ts';
import { runCommand } from './process/run-command.ts';

/**
 * A place where programs run, such as this computer, a namespace, a container or another machine. The function wraps a
 * command so that it runs in that place, with its standard streams connected. The arguments are passed literally.
 */
export type Shell = (argv: readonly string[]) => readonly string[];

export const LOCAL_SHELL: Shell = (argv) => argv;

export const WINDOWS_REMEDY = 'use containers (--env docker) or run in WSL 2';

/** Where a node runs. Faults that act from outside the node need this information. */
export interface NodeHost {
  readonly id: string;
  /** Its IPv4 addresses, as the other nodes reach it. */
  readonly addresses: readonly string[];
  /** Runs in the node's network namespace, with the right to change it. `ip`, `tc` and `iptables` are on the `PATH`. */
  readonly network: Shell;
  /** Runs a program on the node's machine, outside any container. It runs as root if the runner has that right. */
  readonly machine: Shell;
  /** The node's processes, by their ids on that machine. */
  pids(): Promise<readonly number[]>;
}

export interface RunProgramOptions {
  readonly input?: string | undefined;
  /** Default 60,000. */
  readonly timeoutMs?: number;
}

const UNIX_TOOLS = ['sh', 'env', 'cat', 'perl', 'unshare'];

/** Resolves with the standard output. Fails with `environment_failed` and the standard error unless it exits with 0. */
export async function runIn(
  shell: Shell,
  argv: readonly string[],
  options: RunProgramOptions = {},
): Promise<string> {
  const command = shell(argv);
  const { stdout, failure, error } = await runCommand(command, {
    input: options.input,
    timeoutMs: options.timeoutMs,
  });
  if (failure === undefined) return stdout;
  const lacksUnix =
    process.platform === 'win32' && error?.code === 'ENOENT' && UNIX_TOOLS.includes(command[0] ?? '');
  const why = lacksUnix ? `this needs Unix tools, which Windows lacks; ${WINDOWS_REMEDY}` : failure;
  throw new ChaosError('environment_failed', `${argv[0]}: ${why}`);
}
