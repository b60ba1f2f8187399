import { ChaosError, messageOf } from '../../../../errors.ts';
import { runCommand, runCommandSync } from '../../process/run-command.ts';

/** Large enough for everything that a build prints on standard error. */
const STDERR_LENGTH = 64 * 1024 * 1024;

export interface DockerCallOptions {
  /** Default 30,000. */
  readonly timeoutMs?: number;
  readonly env?: Readonly<Record<string, string>>;
  /** Kills the command. */
  readonly signal?: AbortSignal | undefined;
}

/** The command was ended before the engine had answered, so it may have taken effect. */
export class UnansweredError extends ChaosError {}

/** Runs the docker command and returns its output. Throws `environment_failed` with its error message. */
export async function docker(args: readonly string[], options: DockerCallOptions = {}): Promise<string> {
  const { timeoutMs = 30_000, env = {}, signal } = options;
  const { code, stdout, failure, error } = await runCommand(['docker', ...args], {
    timeoutMs,
    signal,
    env: { ...process.env, ...env },
    // Ctrl-C ends a build or a wait at once.
    detached: false,
    stderrLength: STDERR_LENGTH,
  });
  if (failure === undefined) return stdout.trim();
  const Failure = code === null && error === undefined ? UnansweredError : ChaosError;
  throw new Failure('environment_failed', `docker ${args[0] ?? ''}: ${failure}`, { cause: error });
}

/**
 * Like {@link docker}, but returns an empty string on failure, such as for an object that is already gone.
 */
export async function dockerQuietly(args: readonly string[]): Promise<string> {
  return await docker(args).catch(() => '');
}

/** Runs the docker command for a process that is about to exit, and returns its output whatever its exit code. */
export function dockerNow(args: readonly string[]): string {
  const { stdout, error } = runCommandSync(['docker', ...args], { timeoutMs: 20_000 });
  if (error !== undefined) throw error;
  return stdout;
}

export function isEngineRemote(): boolean {
  return !/^(unix:|npipe:|$)/.test(process.env['DOCKER_HOST'] ?? '');
}

/** Whether the engine behind the docker command is Podman. */
export async function isPodman(): Promise<boolean> {
  return (await dockerQuietly(['version'])).includes('Podman Engine');
}

/**
 * The engine's version. Throws `environment_unavailable` if no engine answers in time. A busy Podman can take seconds
 * to answer.
 */
export async function engineVersion(timeoutMs = 15_000): Promise<string> {
  try {
    return await docker(['info', '--format', '{{.ServerVersion}}'], { timeoutMs }).catch((error: unknown) => {
      // Without an engine, Docker 20's `info` reports only that its template failed. `version` names the cause.
      if (messageOf(error).includes('nil pointer'))
        return docker(['version', '--format', '{{.Server.Version}}'], { timeoutMs });
      // With the package podman-docker, the command is Podman's own.
      if (!messageOf(error).includes("can't evaluate field ServerVersion")) throw error;
      return docker(['info', '--format', '{{.Version.Version}}'], { timeoutMs });
    });
  } catch (cause) {
    const output = cause instanceof Error ? (cause.message.split('\n').pop() ?? '') : '';
    const reason = output.replace(/^docker (info|version): /, '');
    throw new ChaosError('environment_unavailable', `no Docker engine answers (${reason})`, { cause });
  }
}

export function lines(text: string): string[] {
  return text.split('\n').filter((line) => line !== '');
}
