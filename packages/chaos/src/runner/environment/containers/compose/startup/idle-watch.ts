import { dockerQuietly, lines } from '../../docker/docker-cli.ts';

/** A pause in a script, after which the script may start its server. */
const SHORT_SLEEP = /^(\S*\/)?sleep \d{1,2}(\.\d+)?s?$/;

/** The processes of a container as lines of `pid`, `stat`, `time` and `args`. */
async function listProcesses(container: string): Promise<string[]> {
  return lines(await dockerQuietly(['top', container, '-o', 'pid,stat,time,args'])).slice(1);
}

/**
 * Measures how long the processes of a container have been idle. A server that is still starting is not idle: it
 * computes, or runs other programs.
 */
export class IdleWatch {
  readonly #container: string;
  readonly #list: typeof listProcesses;
  #pids: readonly string[] = [];
  #work = '';
  #idleSince = performance.now();

  constructor(container: string, list: typeof listProcesses = listProcesses) {
    this.#container = container;
    this.#list = list;
  }

  /** Samples the processes again, and returns how long they have been idle. */
  async idleMs(): Promise<number> {
    const all = (await this.#list(this.#container)).map((line) => {
      const [pid = '', state = '', time = '', ...words] = line.trim().split(/\s+/);
      return { pid, time, isBusy: /^[RD]/.test(state) || SHORT_SLEEP.test(words.join(' ')) };
    });
    // Ignore a process that appears in only one sample, since it may be a health check.
    const lasting = all.filter(({ pid }) => this.#pids.includes(pid));
    const work = lasting.map(({ pid, time }) => `${pid} ${time}`).join();
    if (work !== this.#work || lasting.some(({ isBusy }) => isBusy)) this.#idleSince = performance.now();
    this.#pids = all.map(({ pid }) => pid);
    this.#work = work;
    return performance.now() - this.#idleSince;
  }
}
