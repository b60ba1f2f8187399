import { pauseFor } from '../../../../util/pause-for.ts';
import { poll } from '../../../../util/retry.ts';
import { formatDuration } from '../../../../util/temporal.ts';
import type { CrashPoint, InterruptedWrite } from '../../../environment/controls/disk/disks.ts';
import { settleAll } from '../../../environment/controls/network/settle-all.ts';
import type { Link } from '../../../environment/environment.ts';
import { pollRoles } from '../../../environment/role-poller.ts';
import type { Effect } from '../../../history/effects.ts';
import type { FaultStep } from '../../../history/event.ts';
import { awaitWrite } from '../../interface/await-write.ts';
import type { FaultContext, OptionalStep } from '../../interface/fault.ts';
import { indeterminate, type Evidence } from '../../interface/injection.ts';
import { lacking } from '../../interface/lacking.ts';
import { idsOf, refuseIfEnded } from '../../interface/nodes.ts';
import { disksOf } from '../disk/disks-of.ts';
import { Cuts } from '../network/cuts.ts';
import { isolate, oneWay } from '../network/grudge.ts';
import type { Traffic } from '../network/partition-evidence.ts';
import { ProcessWatch } from '../process/process-fault.ts';

const POLL_MS = 30;
/** How long a crash point is awaited. */
const CRASH_POINT_MS = { write: 500, stall: 500, append: 1500, replacement: 2500 };
/** How long a new leader is awaited, in election timeouts. */
const PATIENCE = { elections: 15, mostMs: 30_000 };

/** The steps from which sequences are built. They act on the nodes of one role, and each is recorded with its time. */
export class SequenceSteps {
  readonly nodes: readonly string[];
  /** The node that was last seen to lead. In a system without elections, each round uses the next node instead. */
  leader: string;
  /**
   * Set once a wait for a leader or for a write has failed. Further steps would be pointless, because the cluster is
   * doing nothing.
   */
  isStuck = false;
  readonly context: FaultContext;
  /** Further figures for the evidence. */
  readonly measured: Record<string, number> = {};
  readonly #cuts: Cuts;
  readonly #without: readonly OptionalStep[];
  readonly #begin = performance.now();
  readonly #log: string[] = [];
  readonly #steps: FaultStep[] = [];
  readonly #kills: Evidence[] = [];
  readonly #pauses: Evidence[] = [];
  readonly #down = new Set<string>();
  readonly #stopped = new Map<string, InterruptedWrite>();
  readonly #skewed = new Set<string>();
  #trafficBefore: Traffic | undefined;
  #hasIsolated = false;
  #isDelaying = false;
  #delayedPackets = 0;
  #term = 0;

  constructor(
    context: FaultContext,
    nodes: readonly string[],
    leader: string,
    without: readonly OptionalStep[] = [],
  ) {
    this.context = context;
    this.#without = without;
    this.#cuts = Cuts.of(context.environment);
    this.nodes = nodes;
    this.leader = leader;
  }

  /** The number of nodes that can fail while a majority remains, but at least one. */
  get minority(): number {
    return Math.max(1, Math.floor((this.nodes.length - 1) / 2));
  }

  get hasBegun(): boolean {
    return this.#log.length > 0;
  }

  get electionTimeoutMs(): number {
    return this.context.environment.system.electionTimeoutMs;
  }

  get elects(): boolean {
    return (this.context.environment.system.leadership ?? 'elected') === 'elected';
  }

  get canIsolateMinority(): boolean {
    return (
      this.nodes.length >= 3 &&
      this.has('cuts') &&
      lacking(this.context.environment, 'partition') === undefined
    );
  }

  /** All nodes except the leader, beginning with the one that `draw` picks. */
  followers(draw: number): string[] {
    const all = this.nodes.filter((node) => node !== this.leader);
    const first = Math.floor(draw * all.length);
    return [...all.slice(first), ...all.slice(0, first)];
  }

  endRound(): void {
    if (this.elects) return;
    this.leader = this.nodes[(this.nodes.indexOf(this.leader) + 1) % this.nodes.length] as string;
  }

  async wait(milliseconds: number): Promise<void> {
    await pauseFor(milliseconds, this.context.signal);
    this.context.signal.throwIfAborted();
  }

  /**
   * Waits until the system has acknowledged a write, so that it has data to lose. Clients may need a while to find a
   * new leader. Returns false if no write was acknowledged within `timeoutMs`.
   */
  async awaitWrite(timeoutMs = this.#lengthOf(2)): Promise<boolean> {
    const { run, signal } = this.context;
    const outcome = run && (await awaitWrite(run, timeoutMs));
    signal.throwIfAborted();
    return outcome !== 'failed' && outcome !== 'none';
  }

  /** Reconnects all nodes, and waits until the system works. */
  async recover(): Promise<void> {
    await this.isolate([]);
    this.isStuck ||= !(await this.awaitWrite(this.#patienceMs));
  }

  /** Isolates each of these nodes, and in the same step reconnects all others. */
  async isolate(nodes: readonly string[]): Promise<void> {
    this.#hasIsolated ||= nodes.length > 0;
    await this.cut(this.#linksOf(nodes));
    this.note(nodes.length === 0 ? 'all reconnected' : `only ${nodes.join(', ')} cut off`);
  }

  /** Cuts these nodes off from the others, but not from each other. */
  async separate(group: readonly string[]): Promise<void> {
    await this.cut(isolate(idsOf(this.context.environment), group));
    this.note(`${group.join(', ')} cut off from the others`);
  }

  /** Drops the messages that the node sends (`mute`) or receives (`deaf`). The nodes in `absent` stay cut off. */
  async cutOneWay(node: string, way: 'mute' | 'deaf', absent: readonly string[] = []): Promise<void> {
    if (!this.has('one-way-cuts')) return;
    await this.cut([...oneWay(idsOf(this.context.environment), node, way), ...this.#linksOf(absent)]);
    this.note(`${node} cannot ${way === 'mute' ? 'send' : 'receive'}`);
  }

  /** No client begins an operation while `step` runs. */
  async holdClients(step: () => Promise<void>): Promise<void> {
    await (this.context.run?.clients.holdDuring(step) ?? step());
  }

  /**
   * For a third of an election timeout, the leader receives requests but cannot send, if the environment supports such
   * a cut. The leader then has unreplicated entries from the clients of all nodes, and not only from its own clients.
   * The nodes in `absent` stay cut off. With `holdsClients`, the clients are held back while the cut is being made,
   * because that takes long enough for dozens of writes.
   */
  async withholdEntries(absent: readonly string[], holdsClients: boolean): Promise<void> {
    const { environment } = this.context;
    if (!this.has('one-way-cuts') || lacking(environment, 'one-way-partition') !== undefined) return;
    const mute = (): Promise<void> => this.cutOneWay(this.leader, 'mute', absent);
    await (holdsClients ? this.holdClients(mute) : mute());
    await this.wait(environment.system.electionTimeoutMs / 3);
  }

  /**
   * Delays all packets between the nodes by varying times that are too short to cause an election, if the environment
   * supports it. Without a delay, hardly any request is in flight when a fault begins, and a new leader is established
   * before any client reaches it. `share` is the mean delay in election timeouts.
   */
  async delayLinks(share = 0.01): Promise<void> {
    const {
      id,
      environment: { traffic, system },
    } = this.context;
    const delayMs = Math.ceil(share * system.electionTimeoutMs);
    const shape = { delayMs, jitterMs: delayMs };
    if (!this.has('delays') || traffic === undefined || (await traffic.unsupported(shape)) !== undefined)
      return;
    this.#isDelaying = true;
    await traffic.shape(
      id,
      this.nodes.flatMap((node) => oneWay(this.nodes, node, 'mute')),
      shape,
    );
    this.note(`all links delayed by up to ${2 * delayMs} ms`);
  }

  /** From now on, every packet to the node is delayed. The packets that it sends are not. */
  async delayInbound(node: string, delayMs: number): Promise<void> {
    const { id, environment } = this.context;
    this.#isDelaying = true;
    await environment.traffic?.shape(id, oneWay(this.nodes, node, 'deaf'), { delayMs });
    this.note(`messages to ${node} delayed by ${formatDuration(delayMs)}`);
  }

  async endDelay(): Promise<void> {
    const { id, environment } = this.context;
    if (!this.#isDelaying) return;
    this.#delayedPackets += (await environment.traffic?.measure(id))?.delayed ?? 0;
    await environment.traffic?.unshape(id);
    this.#isDelaying = false;
  }

  /**
   * Tries to stop the node at a crash point, and returns whether it succeeded. If so, the caller must restart the node.
   */
  async stopAt(node: string, point: CrashPoint): Promise<boolean> {
    if (!this.has('crash-points')) return false;
    const write = await disksOf(this.context).stopAt?.(node, point, CRASH_POINT_MS[point]);
    if (write === undefined) return false;
    this.#stopped.set(node, write);
    this.note(`${node} stopped after ${point === 'replacement' ? 'replacing' : 'writing to'} a file`);
    return true;
  }

  /** Kills a node, starts it again at once, and waits until it answers. */
  async restart(node: string, mayLosePower = false): Promise<void> {
    if (!this.has('restarts')) return;
    const losesPower = mayLosePower && this.has('power-losses');
    await this.kill(node, losesPower, `${losesPower ? 'lost power' : 'killed'} and restarted`);
    await this.start(node);
  }

  async kill(node: string, losesPower = false, what = 'killed'): Promise<void> {
    const { environment } = this.context;
    await refuseIfEnded(environment, node);
    const write = this.#stopped.get(node);
    const watch = new ProcessWatch(environment, node, 'kill');
    try {
      await Promise.all([watch.lookBefore(), this.#cuts.any && this.#cuts.saveCounters()]);
      this.#down.add(node);
      await environment.kill(node);
      this.#stopped.delete(node);
      this.note(`${node} ${what}`);
      await watch.lookAtStart();
      this.#kills.push(await watch.evidence());
    } finally {
      watch.close();
    }
    if (losesPower) {
      // If this fails, `undo` must not start the node on the empty mount point.
      this.#down.delete(node);
      await disksOf(this.context).powerCycle(node);
      this.#down.add(node);
      if (await write?.tear()) this.note(`the last write of ${node} torn`);
    }
  }

  /** Starts a node that was killed, and waits until it answers. */
  async start(node: string): Promise<void> {
    await this.launch(node);
    await this.awaitAnswer(node);
  }

  async launch(node: string): Promise<void> {
    await this.context.environment.restart(node);
    this.#down.delete(node);
    if (this.#cuts.any) await this.#cuts.apply();
  }

  /**
   * Resolves to whether the node has answered within that many election timeouts. With Infinity, the wait is as long as
   * the other waits of a sequence. The default is short during a cut, because some servers answer only once they have
   * found a peer.
   */
  async awaitAnswer(node: string, elections: number = this.#cuts.any ? 3 : Infinity): Promise<boolean> {
    const { environment } = this.context;
    return await this.#poll(
      elections === Infinity ? this.#patienceMs : this.#lengthOf(elections),
      async () =>
        (
          await pollRoles(
            environment,
            environment.nodes.filter(({ id }) => id === node),
          )
        ).answering.length > 0,
    );
  }

  /** Pauses a node while `during` runs. */
  async pause(node: string, during: () => Promise<void>): Promise<void> {
    const { environment } = this.context;
    await refuseIfEnded(environment, node);
    const watch = new ProcessWatch(environment, node, 'pause');
    try {
      await watch.lookBefore();
      await environment.pause(node);
      this.note(`${node} paused`);
      await watch.lookAtStart();
      await during();
      this.#pauses.push(await watch.evidence());
    } finally {
      watch.close();
      await environment.resume(node);
    }
    this.note(`${node} resumed`);
  }

  async setClock(node: string, offsetMs: number): Promise<void> {
    if (!this.has('clock-jumps')) return;
    this.#skewed.add(node);
    await this.context.environment.setClock(node, { offsetMs, rate: 1, clocks: 'wall' });
    this.note(
      `wall clock of ${node} set ${formatDuration(Math.abs(offsetMs))} ${offsetMs < 0 ? 'back' : 'ahead'}`,
    );
  }

  async setClockRate(nodes: readonly string[], rate: number): Promise<void> {
    const setting = { offsetMs: 0, rate, clocks: 'wall-and-monotonic' } as const;
    for (const node of nodes) this.#skewed.add(node);
    await settleAll(nodes.map((node) => this.context.environment.setClock(node, setting)));
    this.note(`clocks of ${nodes.join(', ')} run at ${rate} times the normal speed`);
  }

  async resetClocks(): Promise<void> {
    await settleAll([...this.#skewed].map((node) => this.context.environment.resetClock(node)));
    this.#skewed.clear();
  }

  /**
   * Waits until a node that is not in `absent` is the leader. In a system without elections, it waits for one election
   * timeout instead.
   */
  async awaitLeader(absent: readonly string[] = []): Promise<void> {
    const { environment } = this.context;
    if (!this.elects) {
      if (absent.length > 0) await this.wait(environment.system.electionTimeoutMs);
      return;
    }
    const present = environment.nodes.filter(({ id }) => this.nodes.includes(id) && !absent.includes(id));
    const isFound = async (): Promise<boolean> => {
      const { leader } = await pollRoles(environment, present);
      // A former leader that has just been reconnected may not know yet that it was replaced.
      if (leader === undefined || (absent.length > 0 && leader.term < this.#term)) return false;
      [this.leader, this.#term] = [leader.node, leader.term];
      return true;
    };
    if (!this.isStuck) this.isStuck = !(await this.#poll(this.#patienceMs, isFound));
  }

  /**
   * The sequence counts only if its steps had an effect: its kills ended processes, its pauses stopped processes, and
   * its cuts and delays hit the nodes' traffic.
   */
  async evidence(effects: readonly Effect[]): Promise<Evidence> {
    const traffic = this.#trafficBefore && (await this.#cuts.since(this.#trafficBefore));
    const bytesLost = [...(traffic?.values() ?? [])].reduce((total, { lost }) => total + lost, 0);
    const restarts = this.#kills.filter(({ status }) => status === 'installed').length;
    const seen = {
      evidence: this.#log.join('; '),
      ...(this.#steps.length > 0 && { steps: this.#steps }),
      measured: {
        ...this.measured,
        steps: this.#log.length,
        restarts,
        bytesLost,
        ...(effects.includes('degrades-links') && { packets: this.#delayedPackets }),
      },
    };
    if (this.#log.length === 0) return indeterminate('no node was the leader');
    // Where the runner relays all messages, none can bypass a fault.
    const needsTraffic = this.context.environment.relay === undefined;
    if (needsTraffic && effects.includes('degrades-links') && this.#delayedPackets === 0)
      return { ...indeterminate('the nodes sent no traffic over the delayed links'), ...seen };
    const hasCuts =
      effects.includes('cuts-links') && this.has('cuts') && (this.has('one-way-cuts') || this.#hasIsolated);
    if (needsTraffic && hasCuts && bytesLost === 0)
      return { ...indeterminate('the cut links dropped no traffic between the nodes'), ...seen };
    const failed = [this.#kills, this.#pauses].find(
      (all) => all.length > 0 && all.every(({ status }) => status !== 'installed'),
    );
    return { ...(failed?.[0] ?? { status: 'installed' }), ...seen };
  }

  async undo(): Promise<void> {
    const { id, environment } = this.context;
    if (this.#cuts.any) await this.#cuts.set(id, []);
    if (this.#isDelaying) await environment.traffic?.unshape(id);
    await settleAll([...this.#stopped.keys()].map((node) => environment.kill(node)));
    await settleAll(
      [...new Set([...this.#stopped.keys(), ...this.#down])].map((node) => environment.restart(node)),
    );
    await this.resetClocks();
  }

  has(step: OptionalStep): boolean {
    return !this.#without.includes(step);
  }

  #linksOf(nodes: readonly string[]): Link[] {
    return nodes.flatMap((node) => isolate(idsOf(this.context.environment), [node]));
  }

  async cut(links: readonly Link[]): Promise<void> {
    await this.#cuts.set(this.context.id, links);
    this.#trafficBefore ??= this.#cuts.past.before;
  }

  #lengthOf(elections: number): number {
    return Math.min(elections * this.electionTimeoutMs, PATIENCE.mostMs);
  }

  get #patienceMs(): number {
    const { run } = this.context;
    return Math.max(
      this.#lengthOf(PATIENCE.elections),
      run?.view.run?.depth === 'thorough' ? run.recoveryMs : 0,
    );
  }

  async #poll(timeoutMs: number, isDone: () => Promise<boolean>): Promise<boolean> {
    const { signal } = this.context;
    const result = await poll(isDone, { timeoutMs, intervalMs: POLL_MS, signal });
    signal.throwIfAborted();
    return result === true;
  }

  note(step: string): void {
    this.#log.push(`at ${formatDuration(performance.now() - this.#begin)} ${step}`);
    if (this.context.run) this.#steps.push({ time: this.context.run.now(), description: step });
  }
}
