import { containerState, isStopped, type ContainerState } from '../../containers/container-state.ts';
import { dockerQuietly, isPodman, lines } from '../../containers/docker/docker-cli.ts';
import { readLogs } from '../../containers/docker/save-logs.ts';
import type { NodeExit } from '../../environment.ts';
import { describeExit, type ExitReporter } from './exit-reporter.ts';
import { crashInShutdown, isFatal } from './fatal-exit.ts';
import { lastLines, SEARCHED_LINES } from './log-tail.ts';

/** Podman stops reading its past events when the time of `--until` has come. */
const PODMAN_EVENTS_MS = 2000;

type Seen = Pick<ContainerState, 'runs' | 'isRestarting' | 'restarts'> & { readonly startedAt?: string };

/** An exit among the engine's events. */
interface Death {
  readonly epochMs: number;
  readonly exitCode?: number;
}

/** The exits between two inspections of a container. */
interface Unreported {
  readonly count: number;
  /** When the first of these processes started. */
  readonly firstStartMs: number;
  readonly wasKilled: boolean;
}

const JUST_STARTED: Seen = { runs: true, isRestarting: false, restarts: 0 };

/**
 * Reports the exits of one container, even if there were several between two calls. The engine's count of restarts says
 * how many there were. The engine's events give their codes and times, but it keeps only the latest events.
 */
export class ContainerExits {
  readonly #node: string;
  readonly #container: string;
  readonly #exits: ExitReporter;
  #seen = JUST_STARTED;
  /** Every exit before this moment is accounted for. */
  #sinceMs = 0;
  /** When `#seen` was noted. */
  #seenAtMs = 0;
  /** When the runner last started the container. */
  #begunMs = 0;
  /** Output before this moment belongs to an earlier start, or has already been quoted for an exit. */
  #quotedMs = 0;
  #queue: Promise<unknown> = Promise.resolve();

  constructor(node: string, container: string, exits: ExitReporter) {
    this.#node = node;
    this.#container = container;
    this.#exits = exits;
  }

  /** To be called before the runner starts the stopped container, which resets the engine's count. */
  async begin(): Promise<void> {
    await this.#queue;
    this.#seen = JUST_STARTED;
    this.#sinceMs = this.#seenAtMs = this.#begunMs = this.#quotedMs = Date.now();
  }

  /**
   * The log excerpt to quote for an exit at `epochMs`. The exit may be that of the container or of a server inside it.
   */
  async takeLog(epochMs = Date.now()): Promise<readonly string[]> {
    // An exit may be noticed after a later exit. Its excerpt is then taken from the output since the runner last
    // started the container.
    const sinceMs = this.#quotedMs <= epochMs ? this.#quotedMs : this.#begunMs;
    this.#quotedMs = Math.max(this.#quotedMs, epochMs);
    return await readContainerLog(this.#container, sinceMs, epochMs);
  }

  /** The crash with which a container has answered a stop that began at `sinceMs`, if any. */
  async crashOfStop(
    { exitCode, finishedAt }: ContainerState,
    sinceMs: number,
  ): Promise<NodeExit | undefined> {
    if (!isFatal({ exitCode }) || Date.parse(finishedAt) < sinceMs) return undefined;
    return crashInShutdown({ node: this.#node, exitCode, log: await this.takeLog() });
  }

  /** Reports the exits since the last call. `wasKilled`: the runner has just ended the container. */
  async update(known?: ContainerState, wasKilled = false): Promise<void> {
    if (!this.#exits.isWatched) return;
    const nowMs = Date.now();
    const done = this.#queue.then(async () => {
      const state = known ?? (await containerState(this.#container));
      const before = this.#seen;
      // If the last call saw no running process, the first process must have started after that call.
      const firstStartMs = (before.runs && Date.parse(before.startedAt ?? '')) || this.#seenAtMs;
      [this.#seen, this.#seenAtMs] = [state, nowMs];
      const count = wasKilled ? state.restarts - before.restarts : countExits(before, state);
      await this.#report({ count, firstStartMs, wasKilled }, state);
    });
    this.#queue = done.catch(() => undefined);
    await done;
  }

  async #report({ count, firstStartMs, wasKilled }: Unreported, state: ContainerState): Promise<void> {
    if (count <= 0) return;
    const deaths = await this.#readDeaths();
    for (let index = 0; index < count; index++) {
      // After a kill, the state describes that kill and not the last exit.
      const isDown = index === count - 1 && !state.runs && !wasKilled;
      const { epochMs, ...end } = deaths[index] ?? {
        epochMs: Date.parse(state.finishedAt) || Date.now(),
        ...(isDown && { exitCode: state.exitCode }),
      };
      const startMs = isDown ? Date.parse(state.startedAt) : index === 0 ? firstStartMs : this.#sinceMs;
      this.#sinceMs = epochMs + 1;
      const exit = { node: this.#node, ...end };
      const isRestarted = !isDown || state.isRestarting;
      const description = `${describeExit(exit)}${isRestarted ? ', and was restarted by Docker' : ''}`;
      const log = await this.takeLog(epochMs);
      const restart = isRestarted ? { ranMs: Math.max(0, epochMs - startMs) } : {};
      this.#exits.report({ ...exit, ...restart, description, log, agoMs: Date.now() - epochMs });
    }
  }

  async #readDeaths(): Promise<Death[]> {
    const untilMs = ((await isPodman()) ? PODMAN_EVENTS_MS : 0) + Date.now();
    const events = await dockerQuietly([
      ...['events', '--since', seconds(this.#sinceMs), '--until', seconds(untilMs)],
      ...['--filter', `container=${this.#container}`, '--filter', 'event=die'],
      ...['--format', '{{.TimeNano}} {{.Actor.Attributes.exitCode}}'],
    ]);
    return lines(events).map((line) => {
      const [nanoseconds, code] = line.split(' ');
      return { epochMs: Math.ceil(Number(nanoseconds) / 1e6), exitCode: Number(code) };
    });
  }
}

/** An excerpt of what a container printed between two moments. Without `untilMs`, it extends to the present. */
export async function readContainerLog(
  container: string,
  sinceMs = 0,
  untilMs?: number,
): Promise<readonly string[]> {
  // The engine applies `--tail` before `--until`, so the lines of later starts count towards the limit too.
  const flags = ['--tail', String(SEARCHED_LINES)];
  if (sinceMs > 0) flags.push('--since', seconds(sinceMs));
  if (untilMs !== undefined) flags.push('--until', seconds(untilMs));
  return lastLines(await readLogs(container, flags).catch(() => ''));
}

function countExits(before: Seen, now: ContainerState): number {
  const total = (state: Seen): number => state.restarts + (isStopped(state) ? 1 : 0);
  // A `docker restart` by someone else resets the count.
  const hasEnded = before.runs && (!now.runs || now.startedAt !== (before.startedAt ?? now.startedAt));
  return Math.max(total(now) - total(before), hasEnded ? 1 : 0);
}

function seconds(epochMs: number): string {
  return (epochMs / 1000).toFixed(3);
}
