// If libfaketime is missing, a module sets the wall clock of programs that turn out to run on Node.js. The runner
// cannot tell that from the command, which may be a script or `npm start`. So it offers the module to every node
// through NODE_OPTIONS, which other programs ignore, and then checks whether the listening process has loaded it.
import { chmod, mkdir, readdir, readFile } from 'node:fs/promises';
import { basename, join } from 'node:path';

import { poll } from '../../../util/retry.ts';
import {
  awaitSetting,
  checkClockSetting,
  readShimmedClock,
  shimSetting,
  WALL_CLOCK_SHIM,
  type TakenSetting,
} from '../controls/clock/clock-control.ts';
import { ClockObstacles } from '../controls/clock/clock-obstacles.ts';
import { programObstacle } from '../controls/clock/faketime-obstacle.ts';
import { INSTALL_LIBFAKETIME } from '../controls/clock/faketime.ts';
import { PORTLESS_START_MS, START_MS, type ClockAccess } from '../controls/clock/native-clocks.ts';
import type { NodeClocks } from '../controls/clock/node-clocks.ts';
import type { Capability, Caveat, ClockReading, ClockSetting, EnvironmentOptions } from '../environment.ts';
import { portsOf } from '../node-context.ts';
import { readEnd } from '../process/exits/log-tail.ts';
import { LOCAL_SHELL } from '../shell.ts';
import type { NodeCommand } from '../system.ts';
import { replaceFile } from './replace-file.ts';
import { restrictingOption } from './restricting-option.ts';

/** What {@link PreloadedClocks} needs of the local environment. */
export interface PreloadAccess extends ClockAccess {
  /** The path of {@link WALL_CLOCK_SHIM} for the nodes. */
  readonly shim: string;
  /** A folder that the nodes can enter. */
  readonly scratch: string;
  logFile(node: string): string;
  /** Whether the node runs and is not paused. */
  isAwake(node: string): boolean;
  /** The processes that do the node's work; undefined if the kernel does not tell. */
  servers(node: string): Promise<readonly number[] | undefined>;
}

interface NodeClock {
  readonly folder: string;
  readonly program: string;
  /** The newest setting that a server of the node is known to have applied. */
  taken?: TakenSetting;
}

const REAL_TIME: ClockSetting = { offsetMs: 0, rate: 1, clocks: 'wall' };
const POLL_MS = 100;
/** A busy process may need this long to record that it has a listening socket. */
const EVIDENCE_MS = 5000;
const SETTING_MS = 1000;
const REMEDY =
  process.platform === 'linux'
    ? `libfaketime is not installed: ${INSTALL_LIBFAKETIME}`
    : `libfaketime needs Linux: run the test there, after ${INSTALL_LIBFAKETIME}`;

const PARTIAL_REMEDY =
  "If the program reads the time only through JavaScript, give the system `runtime: 'node'`. " +
  `Otherwise ${process.platform === 'linux' ? 'run' : 'run the test on Linux, after'} ${INSTALL_LIBFAKETIME}.`;

/** The environment adds `variables` to each command, and calls `verify` once all nodes were started. */
export class PreloadedClocks implements NodeClocks {
  /**
   * Always empty: a system that cannot run with the module just has no clock faults, as it would without the module.
   */
  readonly caveats: readonly Caveat[] = [];
  /** Whether a process has loaded the module. Known once `verify` or `stop` has resolved. */
  wasLoaded = false;
  readonly partialClocks: string = PARTIAL_REMEDY;
  readonly #options: EnvironmentOptions;
  readonly #access: PreloadAccess;
  readonly #clocks = new Map<string, NodeClock>();
  readonly #obstacles: ClockObstacles;
  #sequence = 0;

  constructor(options: EnvironmentOptions, access: PreloadAccess) {
    this.#options = options;
    this.#access = access;
    this.#obstacles = new ClockObstacles(options);
  }

  capability(fault: 'clock-wall' | 'clock-monotonic', node?: string): Capability {
    return this.#obstacles.capability(fault, node);
  }

  /** Call it before each start of a node. */
  async prepare(node: string, command: () => NodeCommand): Promise<void> {
    if (this.#obstacles.of(node) !== undefined || this.#clocks.has(node)) return;
    let own: NodeCommand;
    try {
      own = command();
    } catch {
      // The start of the node reports this mistake.
      return;
    }
    const restriction = restrictingOption(own.argv, nodeOptionsOf(own.env));
    if (restriction !== undefined) {
      this.#obstacles.add(
        node,
        `${restriction} prevents ${node} from loading the runner's clock module, and ${REMEDY}`,
      );
      return;
    }
    const folder = join(this.#access.scratch, `${node}.clock`);
    await mkdir(folder);
    // The node may run as another user, and writes its evidence here.
    await chmod(folder, 0o777);
    await this.#write(folder, REAL_TIME, Date.now());
    this.#clocks.set(node, { folder, program: own.argv[0] ?? '' });
  }

  /**
   * The environment variables that load the module. They keep whatever else is preloaded by the command's `own`
   * variables, or by the runner's environment.
   */
  variables(node: string, own: NodeCommand['env']): Record<string, string> {
    const clock = this.#clocks.get(node);
    if (this.#obstacles.of(node) !== undefined || clock === undefined) return {};
    // Our module comes first, since another preloaded module may save a reference to `Date`.
    const options = `--require ${JSON.stringify(this.#access.shim)} ${nodeOptionsOf(own)}`;
    return { NODE_OPTIONS: options.trimEnd(), CHAOS_CLOCK_FOLDER: clock.folder };
  }

  /**
   * Finds out whether the module works on the nodes. A node that has exited with the module is restarted without it.
   */
  async verify(): Promise<void> {
    await Promise.all([...this.#clocks].map(([node, clock]) => this.#verify(node, clock)));
  }

  /** Sets the wall clock alone, whatever `setting.clocks` says. */
  async set(node: string, { offsetMs, rate }: ClockSetting): Promise<void> {
    const setting: ClockSetting = { offsetMs, rate, clocks: 'wall' };
    checkClockSetting(setting);
    const isReset = offsetMs === 0 && rate === 1;
    // Nothing was set, so there is nothing to reset.
    if (this.#obstacles.of(node) !== undefined && isReset) return;
    const clock = this.#obstacles.usable(node, this.#clocks.get(node));
    const sinceMs = Date.now();
    const written = await this.#write(clock.folder, setting, sinceMs);
    if (this.#access.isAwake(node)) await awaitSetting(() => this.read(node), setting, sinceMs, SETTING_MS);
    // A node that is down cannot confirm the reset. It counts as applied anyway, because the node will read it when it
    // starts.
    if (isReset) clock.taken = written;
  }

  /**
   * Returns the clocks that the node's `status` reports. If it reports none, returns the setting that the node's server
   * has applied.
   */
  async read(node: string): Promise<ClockReading> {
    const ask = this.#access.askClock(node);
    const clock = this.#clocks.get(node);
    return await (clock === undefined ? ask : readShimmedClock(ask, () => this.#taken(node, clock)));
  }

  async stop(): Promise<void> {
    for (const clock of this.#clocks.values()) this.wasLoaded ||= await hasLoaded(clock);
  }

  async #verify(node: string, clock: NodeClock): Promise<void> {
    const host = this.#access.host(node);
    if (portsOf(this.#options.system, node).length === 0)
      await poll(() => hasLoaded(clock), { timeoutMs: PORTLESS_START_MS, intervalMs: POLL_MS });
    const look = async (): Promise<'listens' | 'ended' | undefined> => {
      if (await this.#access.listens(node)) return 'listens';
      return (await host.pids()).length === 0 ? 'ended' : undefined;
    };
    const timeoutMs = this.#options.startTimeoutMs ?? START_MS;
    const outcome = await poll(look, { timeoutMs, intervalMs: POLL_MS });
    const isLoaded = await hasLoaded(clock);
    this.wasLoaded ||= isLoaded;
    if (outcome === 'ended' && (isLoaded || this.#logNamesShim(node))) {
      const obstacle = `${node} exited when it was started with the runner's clock module for Node.js, so it was started again without it, and ${REMEDY}`;
      this.#obstacles.add(node, obstacle);
      return await this.#access.relaunch(node);
    }
    const mayBeLate = isLoaded && (await this.#access.servers(node)) === undefined;
    const waiting = { timeoutMs: mayBeLate ? EVIDENCE_MS : 0, intervalMs: POLL_MS };
    if ((await poll(() => this.#taken(node, clock), waiting)) !== undefined) return;
    // Do not advise installing libfaketime for a program that libfaketime cannot affect.
    const hopeless = await programObstacle(LOCAL_SHELL, clock.program, '').catch(() => undefined);
    const lost = `the server of ${node} is not a Node.js program or has lost the runner's NODE_OPTIONS`;
    this.#obstacles.add(node, hopeless ?? `${lost}, and ${REMEDY}`);
  }

  #logNamesShim(node: string): boolean {
    return readEnd(this.#access.logFile(node), 0).includes(basename(WALL_CLOCK_SHIM));
  }

  async #taken(node: string, clock: NodeClock): Promise<TakenSetting | undefined> {
    for (const witness of (await this.#access.servers(node)) ?? ['server']) {
      const text = await readFile(join(clock.folder, `taken-by-${witness}`), 'utf8').catch(() => undefined);
      const taken = text === undefined ? undefined : (JSON.parse(text) as TakenSetting);
      if (taken !== undefined && taken.sequence > (clock.taken?.sequence ?? 0)) clock.taken = taken;
    }
    return clock.taken;
  }

  async #write(folder: string, setting: ClockSetting, sinceMs: number): Promise<TakenSetting> {
    const sequence = ++this.#sequence;
    await replaceFile(join(folder, 'setting'), shimSetting(setting, sequence, sinceMs));
    return { ...setting, sequence, sinceMs };
  }
}

/** The options that the node would have without the module. */
function nodeOptionsOf(own: NodeCommand['env']): string {
  return own?.['NODE_OPTIONS'] ?? process.env['NODE_OPTIONS'] ?? '';
}

async function hasLoaded({ folder }: NodeClock): Promise<boolean> {
  const names = await readdir(folder).catch(() => []);
  return names.some((name) => name.startsWith('taken-by-'));
}
