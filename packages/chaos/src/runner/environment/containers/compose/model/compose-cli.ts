import { createInterface } from 'node:readline';
import { stripVTControlCharacters } from 'node:util';

import { ChaosError } from '../../../../../errors.ts';
import { Child } from '../../../process/child.ts';
import { removeAtExit } from '../../../process/cleanup/remove-at-exit.ts';
import { ProcessTree } from '../../../process/process-tree.ts';
import { LOCAL_SHELL, runIn } from '../../../shell.ts';

const PLUGIN = ['docker', 'compose'];
/** The standalone program, which may be version 1 or 2. */
const SEPARATE_PROGRAM = ['docker-compose'];
const ERROR_LINES = 6;
/** Progress and warnings, which would hide the cause of a failure. */
const NOISE =
  /level=warning|^(Creating|Starting|Building) |^(Container|Network|Volume|Image) \S+ +(Creat|Start|Wait|Health|Build|Runn)/;

export interface ComposeCallOptions {
  /** Added to the environment of this process. */
  readonly env?: Readonly<Record<string, string>>;
  /** Gets each line of both outputs as it is printed. */
  readonly onLine?: (line: string) => void;
}

/** The `docker compose` command. */
export class ComposeCli {
  readonly #command: readonly string[];
  readonly #running = new Set<ProcessTree>();

  private constructor(command: readonly string[]) {
    this.#command = command;
  }

  /**
   * Prefers the plugin, and falls back on the standalone program. This method does not check that the standalone
   * program works, because version 1 takes a second to start.
   */
  static async find(): Promise<ComposeCli> {
    return new ComposeCli((await works(PLUGIN)) ? PLUGIN : SEPARATE_PROGRAM);
  }

  /** Throws `environment_unavailable` if Compose is not installed. To be called when the first command has failed. */
  async expectInstalled(): Promise<void> {
    if (await works(this.#command)) return;
    throw new ChaosError(
      'environment_unavailable',
      'neither `docker compose` nor `docker-compose` is installed; on Debian: apt-get install docker-compose',
    );
  }

  /** Resolves with the standard output; rejects with the end of the standard error. */
  async run(args: readonly string[], { env, onLine }: ComposeCallOptions = {}): Promise<string> {
    const child = new Child([...this.#command, ...args], {
      env: { ...process.env, COMPOSE_HTTP_TIMEOUT: '300', ...env },
      detached: false,
      stderrLength: 8000,
    });
    const release = child.pid === undefined ? undefined : this.#track(child.pid);
    let stdout = '';
    child.onOutput((text) => (stdout += text));
    for (const input of [child.process.stdout, child.process.stderr])
      if (input && onLine) createInterface({ input }).on('line', onLine);
    const end = await child.close();
    release?.();
    if (end.code === 0) return stdout;
    const [{ code }, failure] = [end, child.explain(end)];
    // The classic builder prints the output of the failed step on the standard output.
    throw new Error(
      causeIn(args.includes('build') ? stripVTControlCharacters(`${stdout}\n${failure}`) : failure) ||
        `Compose ended with ${code === null ? 'a signal' : `exit code ${code}`}`,
    );
  }

  /** Kills the commands that still run. */
  abort(): void {
    for (const tree of this.#running) tree.killNow();
  }

  /**
   * Tracks a Compose process so that it can be killed. Otherwise it would keep creating containers after the runner has
   * removed them.
   */
  #track(pid: number): () => void {
    const tree = ProcessTree.of(pid);
    const cancelRemoval = removeAtExit({ kind: 'processes', tree: tree.record });
    this.#running.add(tree);
    return () => {
      this.#running.delete(tree);
      cancelRemoval();
    };
  }
}

async function works(command: readonly string[]): Promise<boolean> {
  return (await runIn(LOCAL_SHELL, [...command, 'version', '--short']).catch(() => undefined)) !== undefined;
}

function causeIn(stderr: string): string {
  const lines = stderr.split(/[\r\n]+/).map((line) => line.trim());
  return [...new Set(lines.filter((line) => line !== '' && !NOISE.test(line)))]
    .slice(-ERROR_LINES)
    .join('; ');
}
