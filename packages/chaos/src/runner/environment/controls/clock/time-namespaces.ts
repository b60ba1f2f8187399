import { ChaosError, messageOf } from '../../../../errors.ts';
import { runIn, type NodeHost } from '../../shell.ts';

/** Shifts the monotonic clock and the uptime that a node sees. That works for any program, but only when it starts. */
export interface MonotonicControl {
  /** Why it cannot be done; undefined if it can. */
  unsupported(node: string): Promise<string | undefined>;
  /**
   * From its next start on, the node's clock is `seconds` ahead of its machine's. `seconds` is a whole number, and 0
   * ends the shift.
   */
  shift(node: string, seconds: number): Promise<void>;
  /** By how many seconds the kernel shifts the clock of each of the node's processes. */
  offsets(node: string): Promise<readonly number[]>;
}

/**
 * `timens_offsets` describes the time namespace of a process's children, so it is read only if the process itself is in
 * that namespace too.
 */
const OFFSETS = `for pid; do
  own=$(readlink "/proc/$pid/ns/time") && [ "$own" = "$(readlink "/proc/$pid/ns/time_for_children")" ] &&
    grep -s '^monotonic' "/proc/$pid/timens_offsets"
done; true`;

/**
 * Waits until the processes are reaped. Gives up after five seconds, because the first process of a container may never
 * reap its children.
 */
const AWAIT_REAPED = `for attempt in $(seq 100); do
  left=; for pid; do [ -e "/proc/$pid" ] && left=1; done
  [ -z "$left" ] && exit
  sleep 0.05
done`;

/** Starts nodes in time namespaces (Linux 5.6). An environment calls `beforeStart`, and passes each command through `wrap`. */
export class TimeNamespaces implements MonotonicControl {
  readonly isRoot: boolean;
  readonly #hostOf: (node: string) => NodeHost;
  readonly #seconds = new Map<string, number>();
  /** The processes that a node had when its shift was changed. */
  readonly #former = new Map<string, readonly number[]>();

  /**
   * `isRoot`: whether the wrapped command starts as root. For any other user, a user namespace provides the right to
   * create a time namespace.
   */
  constructor(hostOf: (node: string) => NodeHost, isRoot: boolean) {
    this.#hostOf = hostOf;
    this.isRoot = isRoot;
  }

  async unsupported(node: string): Promise<string | undefined> {
    try {
      await runIn(this.#hostOf(node).machine, this.#shifted(1, ['true']));
      return undefined;
    } catch (cause) {
      return `${node} cannot have a time namespace, which needs Linux 5.6, util-linux 2.36, and root or user namespaces (${messageOf(cause)})`;
    }
  }

  async shift(node: string, seconds: number): Promise<void> {
    if (!Number.isSafeInteger(seconds) || seconds < 0)
      throw new ChaosError('bad_arguments', `expected a shift of whole seconds ahead, found ${seconds}`);
    this.#former.set(node, await this.#hostOf(node).pids());
    this.#seconds.set(node, seconds);
  }

  /**
   * Waits until the former processes are reaped. The restart follows the kill at once, and a program with a pid file
   * would mistake a zombie for a running copy of itself.
   */
  async beforeStart(node: string): Promise<void> {
    const pids = this.#former.get(node);
    if (pids === undefined) return;
    this.#former.delete(node);
    await runIn(this.#hostOf(node).machine, ['sh', '-c', AWAIT_REAPED, 'sh', ...pids.map(String)]);
  }

  async offsets(node: string): Promise<readonly number[]> {
    const host = this.#hostOf(node);
    const text = await runIn(host.machine, ['sh', '-c', OFFSETS, 'sh', ...(await host.pids()).map(String)]);
    return [...text.matchAll(/^monotonic +(-?\d+)/gm)].map(([, seconds]) => Number(seconds));
  }

  wrap(node: string, argv: readonly string[]): readonly string[] {
    const seconds = this.#seconds.get(node) ?? 0;
    return seconds === 0 ? argv : this.#shifted(seconds, argv);
  }

  /** With `--fork`, since older kernels move only a child into the namespace. */
  #shifted(seconds: number, argv: readonly string[]): readonly string[] {
    const user = this.isRoot ? [] : ['--user', '--map-current-user'];
    const time = ['--time', '--fork', `--monotonic=${seconds}`, `--boottime=${seconds}`];
    return ['unshare', ...user, ...time, '--', ...argv];
  }
}
