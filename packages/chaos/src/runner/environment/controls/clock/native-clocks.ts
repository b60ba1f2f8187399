import { setTimeout as delay } from 'node:timers/promises';

import { ChaosError, messageOf } from '../../../../errors.ts';
import { poll } from '../../../../util/retry.ts';
import type {
  Capability,
  Caveat,
  ClockReading,
  ClockSetting,
  EnvironmentOptions,
} from '../../environment.ts';
import { portsOf } from '../../node-context.ts';
import { LOCAL_SHELL, runIn, type NodeHost } from '../../shell.ts';
import type { NodeCommand } from '../../system.ts';
import { checkClockSetting } from './clock-control.ts';
import { ClockObstacles } from './clock-obstacles.ts';
import { FaketimeFile } from './faketime-file.ts';
import { needsCopy, processObstacle, programObstacle, seemsDeadlocked } from './faketime-obstacle.ts';
import {
  FAKETIME_CACHE_MS,
  faketimeVariables,
  INSTALL_LIBFAKETIME,
  LIBFAKETIME_PATTERNS,
} from './faketime.ts';
import type { NodeClocks } from './node-clocks.ts';
import { runtimeCaveat, type RuntimeClockReading } from './runtime-caveat.ts';

/** What {@link NativeClocks} needs of its environment. */
export interface ClockAccess {
  host(node: string): NodeHost;
  listens(node: string): Promise<boolean>;
  /** Kills the node and starts it again. */
  relaunch(node: string): Promise<void>;
  /** The clocks as the node's `status` reports them. Throws `fault_unsupported` if it reports none. */
  askClock(node: string): Promise<ClockReading>;
}

interface NodeClock {
  readonly file: FaketimeFile;
  /** Returns the environment variables, as `NAME=value`, that load the library from the given path. */
  readonly variables: (library: string) => readonly string[];
  /** The installed library, or a copy of it. */
  library: string;
  rate: number;
  /** Ends a drift. */
  drift?: AbortController;
  /**
   * The difference between the clock of the node's machine and the clock of this computer, taken from the first
   * reading.
   */
  skewMs?: number;
  caveat?: string | undefined;
}

const FIND_LIBRARY = `for file in ${LIBFAKETIME_PATTERNS}; do [ -r "$file" ] && printf %s "$file" && break; done; true`;
/** The default time for a node's start. A node that does not listen by then is assumed to hang in libfaketime. */
export const START_MS = 15_000;
const NOT_ASKED_FOR =
  'libfaketime is loaded only for the default faults, or if a clock fault is asked for by name';
/** A node without ports gives no sign that it has started, so it gets this long to load what sets its clock. */
export const PORTLESS_START_MS = 3000;
const POLL_MS = 100;
/** A node counts as deadlocked once two checks in a row, this far apart, suggest it. */
const DEADLOCK_CHECK_MS = 2000;
/** libfaketime cannot change the rate of a running program without a jump, so a drift is a series of offsets. */
const DRIFT_STEP_MS = 250;

/** Whether libfaketime is installed on this computer. */
export async function hasLibfaketime(): Promise<boolean> {
  return (await runIn(LOCAL_SHELL, ['sh', '-c', FIND_LIBRARY]).catch(() => '')) !== '';
}

/**
 * Uses libfaketime to set the wall clock of programs that get the time from the C library. An environment passes each
 * command through `wrap`, and calls `verify` once all nodes have been started.
 */
export class NativeClocks implements NodeClocks {
  /** Has a caveat if a node was restarted without the library. */
  caveats: readonly Caveat[] = [];
  readonly #options: EnvironmentOptions;
  readonly #access: ClockAccess;
  readonly #clocks = new Map<string, NodeClock>();
  readonly #obstacles: ClockObstacles;
  /**
   * Set once a node has needed the library's copy for Python. Nodes that are added later are assumed to need it too.
   */
  #hasPython = false;

  constructor(options: EnvironmentOptions, access: ClockAccess) {
    this.#options = options;
    this.#access = access;
    const unasked = options.facilities?.includes('clock') === true ? undefined : NOT_ASKED_FOR;
    this.#obstacles = new ClockObstacles(options, unasked);
  }

  get wasLoaded(): boolean {
    return this.#clocks.size > 0;
  }

  capability(fault: 'clock-wall' | 'clock-monotonic', node?: string): Capability {
    return this.#obstacles.capability(fault, node);
  }

  /** Call it before each start of a node. A failure becomes the reason why clock faults are skipped. */
  async prepare(node: string, command: () => NodeCommand): Promise<void> {
    if (this.#obstacles.of(node) !== undefined || this.#clocks.has(node)) return;
    this.#obstacles.add(node, await this.#prepare(node, command).catch(messageOf));
  }

  /**
   * Call it when a stopped node gets another program. `prepare` then looks at the node again, because the new program
   * may have other variables, or may not work with the library.
   */
  async forget(node: string): Promise<void> {
    const clock = this.#clocks.get(node);
    this.#clocks.delete(node);
    clock?.drift?.abort();
    await clock?.file.remove();
  }

  /**
   * Returns the command with libfaketime preloaded, or unchanged if the library cannot be used. Only the system's own
   * program loads the library.
   */
  wrap(node: string, argv: readonly string[]): readonly string[] {
    const clock = this.#clocks.get(node);
    if (this.#obstacles.of(node) !== undefined || clock === undefined) return argv;
    return clock.file.track(['/usr/bin/env', ...clock.variables(clock.library), ...argv]);
  }

  /**
   * Finds out whether the library works on the nodes. A node that cannot run with the library is restarted without it.
   */
  async verify(): Promise<void> {
    const verifyNode = async ([node, clock]: [string, NodeClock]): Promise<void> => {
      let failure = await this.#startFailure(node);
      if (failure === undefined && (await this.#switchToCopy(node, clock)))
        failure = await this.#startFailure(node);
      if (failure === undefined) {
        this.#obstacles.add(node, await processObstacle(this.#access.host(node)));
        clock.caveat = await runtimeCaveat(this.#access.host(node));
        return;
      }
      const obstacle = `${node} ${failure} with libfaketime, and was started again without it`;
      this.#obstacles.add(node, obstacle);
      this.caveats = [
        { text: `${obstacle}, so clock faults are untested`, doubts: 'nothing', without: 'clock' },
      ];
      await this.#access.relaunch(node);
    };
    await Promise.all([...this.#clocks].map(verifyNode));
  }

  /** Sets the wall clock alone, whatever `setting.clocks` says. */
  async set(node: string, setting: ClockSetting): Promise<void> {
    checkClockSetting(setting);
    const { offsetMs, rate } = setting;
    const since = performance.now();
    // Nothing was set, so there is nothing to reset.
    if (this.#obstacles.of(node) !== undefined && offsetMs === 0 && rate === 1) return;
    const clock = this.#obstacles.usable(node, this.#clocks.get(node));
    clock.drift?.abort();
    clock.rate = rate;
    await clock.file.write(offsetMs);
    if (rate !== 1) {
      clock.drift = new AbortController();
      void drift(clock.file, () => offsetMs + (rate - 1) * (performance.now() - since), clock.drift.signal);
    } else if (offsetMs === 0) await delay(FAKETIME_CACHE_MS);
    else {
      const isTaken = async (): Promise<boolean> => (await clock.file.takenMs()) === offsetMs;
      await poll(isTaken, { timeoutMs: FAKETIME_CACHE_MS, intervalMs: POLL_MS });
    }
  }

  /**
   * Returns the clocks that the node's `status` reports. If it reports none, returns the offset that the node's
   * processes have applied.
   */
  async read(node: string): Promise<RuntimeClockReading> {
    const clock = this.#clocks.get(node);
    if (clock === undefined) return await this.#access.askClock(node);
    const { caveat } = clock;
    const lagMs = Math.round(Math.abs(clock.rate - 1) * (FAKETIME_CACHE_MS + DRIFT_STEP_MS));
    try {
      const reading = await this.#access.askClock(node);
      clock.skewMs ??= reading.wallOffsetMs;
      const wallOffsetMs = reading.wallOffsetMs - clock.skewMs;
      return { ...reading, wallOffsetMs, uncertaintyMs: reading.uncertaintyMs + lagMs, caveat };
    } catch (cause) {
      if (!(cause instanceof ChaosError && cause.code === 'fault_unsupported')) throw cause;
      const wallOffsetMs = Math.round(await clock.file.takenMs());
      return { wallOffsetMs, monotonicOffsetMs: 0, uncertaintyMs: lagMs, source: 'libfaketime', caveat };
    }
  }

  async stop(): Promise<void> {
    for (const clock of this.#clocks.values()) clock.drift?.abort();
    await Promise.allSettled([...this.#clocks.values()].map(({ file }) => file.remove()));
  }

  /** Resolves with the reason why libfaketime cannot be used for the node, if there is one. */
  async #prepare(node: string, command: () => NodeCommand): Promise<string | undefined> {
    const { argv, env } = command();
    const { machine } = this.#access.host(node);
    const library = await runIn(machine, ['sh', '-c', FIND_LIBRARY]);
    const obstacle = await programObstacle(machine, argv[0] ?? '', library);
    if (obstacle !== undefined) return obstacle;
    if (library === '') return `libfaketime is not installed where ${node} runs: ${INSTALL_LIBFAKETIME}`;
    const file = new FaketimeFile(machine);
    await file.create();
    const copy = await file.copy(library, this.#hasPython);
    const own = { ...(machine === LOCAL_SHELL && process.env), ...env };
    const variables = (loaded: string): string[] =>
      Object.entries({
        // Set these again, because an intermediate shell drops variables with names such as `node.name`.
        ...Object.fromEntries(Object.entries(env ?? {}).filter(([name]) => /\W/.test(name))),
        ...faketimeVariables([loaded, own['LD_PRELOAD']].filter(Boolean).join(' '), file.path),
        PYTHONPATH: [file.folder, own['PYTHONPATH']].filter(Boolean).join(':'),
      }).map((pair) => pair.join('='));
    this.#clocks.set(node, { file, variables, library: copy ?? library, rate: 1 });
    return undefined;
  }

  /** If the node needs the library's copy for Python, restarts it with that copy. Resolves with whether it did. */
  async #switchToCopy(node: string, clock: NodeClock): Promise<boolean> {
    const host = this.#access.host(node);
    if (!(await needsCopy(host.machine, clock.file.folder, await host.pids()))) return false;
    const copy = await clock.file.copy(clock.library, true);
    if (copy === undefined) return false;
    clock.library = copy;
    this.#hasPython = true;
    await this.#access.relaunch(node);
    return true;
  }

  /** Resolves with undefined once the node listens. */
  async #startFailure(node: string): Promise<'did not start' | 'deadlocked' | undefined> {
    const host = this.#access.host(node);
    if (portsOf(this.#options.system, node).length === 0) await delay(PORTLESS_START_MS);
    let last = { at: performance.now(), isSuspect: false };
    const look = async (): Promise<'listens' | 'did not start' | 'deadlocked' | undefined> => {
      if (await this.#access.listens(node)) return 'listens';
      if ((await host.pids()).length === 0) return 'did not start';
      if (performance.now() < last.at + DEADLOCK_CHECK_MS) return undefined;
      const isSuspect = await seemsDeadlocked(host);
      if (isSuspect && last.isSuspect) return 'deadlocked';
      last = { at: performance.now(), isSuspect };
      return undefined;
    };
    const timeoutMs = this.#options.startTimeoutMs ?? START_MS;
    const outcome = (await poll(look, { timeoutMs, intervalMs: POLL_MS })) ?? 'did not start';
    return outcome === 'listens' ? undefined : outcome;
  }
}

/**
 * Writes a new offset at each step. A failed write is ignored here, since it shows up in the fault's evidence as a
 * clock that lags.
 */
async function drift(file: FaketimeFile, offsetMs: () => number, signal: AbortSignal): Promise<void> {
  const pause = (): Promise<void> => delay(DRIFT_STEP_MS, undefined, { ref: false });
  for (await pause(); !signal.aborted; await pause()) await file.write(offsetMs()).catch(() => undefined);
}
