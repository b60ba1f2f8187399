import { spawn } from 'node:child_process';

export interface RunOptions {
  readonly cwd: string;
  /** Milliseconds without any output after which the program is ended. */
  readonly quietMs: number;
  readonly signal: AbortSignal;
}

/** How a program ended; `quiet` if it had to be ended. */
export interface Ended {
  readonly type: 'ended' | 'quiet';
  readonly exitCode: number | null;
  /** The end of its output. */
  readonly outputTail: string;
}

const OUTPUT_TAIL_LENGTH = 4_000;
const HAS_GROUPS = process.platform !== 'win32';

/** Runs a Node.js program, and ends whatever it has started and left behind. Rejects once `signal` is aborted. */
export async function runProgram(
  args: readonly string[],
  { cwd, quietMs, signal }: RunOptions,
): Promise<Ended> {
  signal.throwIfAborted();
  const child = spawn(process.execPath, args, {
    cwd,
    detached: HAS_GROUPS,
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  const end = (): void => endGroup(child.pid);
  let type: Ended['type'] = 'ended';
  let outputTail = '';
  const timer = setTimeout(() => {
    type = 'quiet';
    end();
  }, quietMs);
  for (const stream of [child.stdout, child.stderr])
    stream.setEncoding('utf8').on('data', (text: string) => {
      outputTail = (outputTail + text).slice(-OUTPUT_TAIL_LENGTH);
      timer.refresh();
    });
  signal.addEventListener('abort', end);
  try {
    const exitCode = await new Promise<number | null>((resolve, reject) => {
      child.on('error', reject);
      child.on('exit', resolve);
    });
    signal.throwIfAborted();
    return { type, exitCode, outputTail };
  } finally {
    clearTimeout(timer);
    signal.removeEventListener('abort', end);
    end();
  }
}

function endGroup(pid: number | undefined): void {
  if (pid === undefined) return;
  try {
    process.kill(HAS_GROUPS ? -pid : pid, 'SIGKILL');
  } catch {
    // The process group is already gone.
  }
}
