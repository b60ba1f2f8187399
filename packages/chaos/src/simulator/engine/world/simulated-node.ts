import type { NodeId, NodeEvent, NodeInspection, PeerFacts, StepWatch, Transport } from '@seaworthy/core';
import { SeededRandom } from '@seaworthy/core/testing';
import { StepModel } from '@seaworthy/core/internal/testing';
import { MembershipError } from '@seaworthy/replica/internal';
import { openStorage, type Storage } from '@seaworthy/storage-fs';
import { SimulatedFileSystem } from '@seaworthy/storage-fs/testing';
import type { PeerHooks } from '@seaworthy/transport-ws';
import type { MemoryNetwork } from '@seaworthy/transport-ws/testing';

import type { Moment, ClusterPlan } from '../plan.ts';
import type { KnownConfiguration } from './disk-quorum.ts';
import { EventLoop } from './event-loop.ts';
import { addressOf, launchOptions, raftOptions, type LaunchMode } from './launch-options.ts';
import { ComputerClock, ProcessClock } from './node-clock.ts';
import { PausableTransport } from './pausable-transport.ts';
import type { ProcessContext, Program, SimulatedProcess } from './program.ts';
import type { Scheduler } from './scheduler.ts';
import { syncDelayMs } from './site.ts';

/** Log segments are small, so that a run of one minute fills many of them. */
const SEGMENT_BYTES = 32 * 1024;
/** For each disk operation, the trigger point that a node reaches by performing it. */
const MOMENT_OF: Readonly<Record<string, Moment>> = { write: 'write', datasync: 'sync', rename: 'rename' };
/** The duration of a disk operation other than a sync. A slow disk multiplies it. */
const OPERATION_MS = 0.05;
export const DIRECTORY = '/data';
/** How long a supervisor waits before it restarts a process that has exited. */
const SUPERVISOR_MS = 1_000;

/**
 * `lost`: the disk is damaged beyond what the server can repair. `refused`: the server exited with a
 * membership error, or the cluster has removed it.
 */
export type NodeState = 'down' | 'starting' | 'up' | 'stopping' | 'lost' | 'refused';

export interface SimulatedNodeOptions<Process extends SimulatedProcess> {
  readonly number: number;
  readonly host: NodeId;
  /** The server's node name. Default: the host name. */
  readonly name?: NodeId;
  readonly launch: LaunchMode | null;
  readonly program: Program<Process>;
  readonly plan: ClusterPlan;
  readonly scheduler: Scheduler;
  readonly network: MemoryNetwork;
  readonly random: SeededRandom;
  /** Whether the server opens its real listeners and peer connections, over simulated TCP. */
  readonly hasConnections: boolean;
  /** Called when the node reaches a trigger point that a fault may wait for. */
  readonly onMoment: (moment: Moment) => void;
  /** Called when the node violates a property. */
  readonly onViolation: (property: string, message: string) => void;
  /** Called after each event that the node has handled. */
  readonly onStep: () => void;
  /** Called with the last durable entry of a server that already takes part in Raft while it is still starting. */
  readonly onStoredWhileStarting: (index: number, term: number) => void;
  readonly onEvent: (event: NodeEvent) => void;
  /** Called with the server's warnings. */
  readonly onWarning: (message: string) => void;
  /** Called when the process fails or does not start, and no injected fault explains why. */
  readonly onUnexpected: (error: Error) => void;
  /** Called when the server has exited with a membership error, or with null when the cluster has removed it. */
  readonly onRefused: (error: MembershipError | null) => void;
  /** The disk is damaged beyond repair. */
  readonly onLost: () => void;
  /**
   * Called right before the process ends, which may be in the middle of a step whose messages were already
   * sent.
   */
  readonly onEnding: () => void;
  /** Called when the process has ended, so that its client connections can be closed. */
  readonly onDown: () => void;
  /** Called when the server has started without the data that its damaged disk lost. */
  readonly onRepaired: () => void;
}

/** A computer with its disk and clocks, and the server process that currently runs on it, if any. */
export class SimulatedNode<Process extends SimulatedProcess = SimulatedProcess> {
  readonly number: number;
  readonly host: NodeId;
  readonly computer: ComputerClock;
  /** The bootstrap flags for the next start; null while the node is not to be started. */
  launch: LaunchMode | null;
  /** The bootstrap flags of the latest start. */
  #launched: LaunchMode | null = null;
  readonly #name: NodeId;
  #disk: SimulatedFileSystem;
  readonly #options: SimulatedNodeOptions<Process>;
  #loop: EventLoop;
  #transport: PausableTransport | null = null;
  #id: NodeId;
  #process: Process | null = null;
  #state: NodeState = 'down';
  #incarnation = 0;
  /** How much slower than usual the disk is. */
  diskFactor = 1;
  /** Whether the disk was damaged, so that the server may refuse to start. */
  damaged = false;
  /** Whether the disk was copied or is an old copy, so that peers may reject the node. */
  isSuspect = false;
  /** Whether the disk is suspect and no leader has accepted the node since. */
  awaitsAdmission = false;
  /** Whether the storage has reported a damaged log since the server was last started. */
  hasRepairedLog = false;
  /** Whether a sync was made to fail, so that the server must end. */
  #expectsFailure = false;
  /** Whether the server found damage when it started, and is fetching the lost data from its peers. */
  #isRepaired = false;
  /**
   * Whether a damaged snapshot has been set aside since the last successful start. This must be remembered, because the
   * next process will find no damage.
   */
  #hasLostSnapshot = false;
  #isPaused = false;
  /** Whether the last process ended by itself. */
  #hasEnded = false;
  #configuration: KnownConfiguration | null = null;
  #isEmptied = false;
  /** The durable index and the term that the node had when its process last ended. */
  #before: { readonly durable: number; readonly term: number } = { durable: 0, term: 0 };

  constructor(options: SimulatedNodeOptions<Process>) {
    const { number, host, name = host, launch, scheduler, random } = options;
    this.#options = options;
    this.number = number;
    this.host = host;
    this.launch = launch;
    this.#name = name;
    this.#id = name;
    this.computer = new ComputerClock(scheduler, 1_700_000_000_000 + random.below(2_000) - 1_000);
    this.#disk = this.#emptyDisk();
    this.#loop = new EventLoop(scheduler);
    this.#loop.close();
  }

  /** The id of the member whose data is on the disk, as last reported. */
  get id(): NodeId {
    // A server uses its name as its id until it has read its member id from disk.
    const reported = this.#transport?.id ?? this.#process?.node?.id ?? this.#name;
    return reported === this.#name ? this.#id : reported;
  }

  /** Whether the disk holds everything that the member has acknowledged. */
  get hasIntactDisk(): boolean {
    const hasData = !this.#isEmptied || this.configuration !== null;
    return hasData && !this.damaged && !this.isSuspect && this.#state !== 'lost';
  }

  /**
   * Whether damage may have hit data that cannot be repaired from another copy. Bit rot that is aimed at a specific
   * part of the disk never hits such data, and is not listed in `disk.damage`.
   */
  get mayBeBeyondRepair(): boolean {
    return this.damaged && this.disk.damage.length > 0;
  }

  /** The configuration that the member uses, or used last. */
  get configuration(): KnownConfiguration | null {
    const view = this.#process?.node?.inspect().view;
    if (view === undefined) return this.#configuration;
    const { configuration, configurationIndex: index, commit } = view;
    return { configuration, index, isCommitted: index <= commit };
  }

  get launched(): LaunchMode | null {
    return this.#launched;
  }

  get disk(): SimulatedFileSystem {
    return this.#disk;
  }

  /** The facts that the server advertises to its peers. */
  get facts(): PeerFacts {
    return this.#transport?.facts ?? {};
  }

  get state(): NodeState {
    return this.#state;
  }

  get incarnation(): number {
    return this.#incarnation;
  }

  get isPaused(): boolean {
    return this.#isPaused;
  }

  get loop(): EventLoop {
    return this.#loop;
  }

  /** The running server, or null. */
  get process(): Process | null {
    return this.#state === 'up' || this.#state === 'stopping' ? this.#process : null;
  }

  /**
   * A digest of the node's state, which is equal on members that hold the same state. Undefined if no digest is
   * available.
   */
  digest(): string | undefined {
    const { process } = this;
    return process === null ? undefined : this.#options.program.digest(process);
  }

  start(): void {
    const { launch } = this;
    if (this.#state !== 'down' || launch === null) return;
    this.#state = 'starting';
    this.#launched = launch;
    // A process that has exited may not have finished closing its locks and files, so they are released now.
    if (this.#hasEnded) this.disk.restart();
    this.#hasEnded = false;
    this.#incarnation++;
    this.#isRepaired = false;
    this.hasRepairedLog = false;
    const { program, scheduler, random, onStep, onRepaired } = this.#options;
    const loop = new EventLoop(scheduler, () => onStep());
    this.#loop = loop;
    const clock = new ProcessClock(this.computer, loop);
    const chance = new SeededRandom(random.uint32());
    const begin = (): Promise<Process> => program.start(this.#context(launch, loop, clock, chance));
    // A listener belongs to the event loop that is current when it is opened. Several nodes may start at once, so each
    // starts in a task of its own loop.
    const started = this.#options.hasConnections
      ? new Promise<void>((resolve) => loop.schedule('start', 0, resolve)).then(begin)
      : begin();
    started.then(
      (process) => {
        if (loop.isClosed) return;
        this.#process = process;
        this.#state = 'up';
        if (this.#isRepaired) onRepaired();
        else if (this.#hasLostLogTail()) this.#onShorterLog();
        else if (this.#hasLostSnapshot) onRepaired();
        this.#hasLostSnapshot = false;
        onStep();
      },
      (error: unknown) => {
        if (!loop.isClosed) this.#onFailure(error as Error);
      },
    );
  }

  #context(launch: LaunchMode, loop: EventLoop, clock: ProcessClock, random: SeededRandom): ProcessContext {
    const { plan, hasConnections, onEvent, onWarning } = this.#options;
    const [name, { host }] = [this.#name, this];
    const options: ProcessContext['options'] = {
      nodeId: name,
      ...launchOptions(launch, name),
      ...raftOptions(plan),
      dataDirectory: DIRECTORY,
      listenPeers: { host, port: 1 },
      watchSteps: (begin) => this.#follow(begin),
      clock,
      random,
      openStorage: () => this.#openStorage(name, clock, random),
      // The process may have ended within the step that emitted this event.
      onEvent: (event) => {
        if (!loop.isClosed) onEvent(event);
      },
      onFailure: (error) => {
        if (!loop.isClosed) this.#onFailure(error);
      },
      // As the daemon does, a process ends when its cluster removes it.
      ...(plan.changedBy === 'operators' ? { onRemoved: () => this.#onRemoved(loop) } : {}),
    };
    const inMemory = (hooks: PeerHooks | null): Transport => this.#createTransport(loop, hooks);
    return {
      name,
      host,
      launch,
      loop,
      options,
      onWarning,
      createTransport: hasConnections ? null : inMemory,
    };
  }

  #createTransport(loop: EventLoop, hooks: PeerHooks | null): Transport {
    const { network, onMoment } = this.#options;
    const [id, { host }] = [this.#name, this];
    const address = addressOf(host);
    this.#transport = new PausableTransport({ id, host, address, hooks, network, loop, onMoment });
    return this.#transport;
  }

  async #openStorage(name: NodeId, clock: ProcessClock, random: SeededRandom): Promise<Storage> {
    return await openStorage({
      directory: DIRECTORY,
      clusterId: 'seaworthy',
      nodeId: name,
      fileSystem: this.disk,
      random,
      clock,
      repair: this.#options.plan.size > 1,
      onWarning: ({ code, message }) => {
        if (code !== 'log_damaged' && code !== 'snapshot_damaged') return;
        this.#isRepaired = true;
        this.hasRepairedLog ||= code === 'log_damaged';
        this.#hasLostSnapshot ||= code === 'snapshot_damaged';
        if (!this.damaged)
          this.#options.onViolation(
            'false-damage',
            `${this.id} found damage on a disk without an injected fault: ${message}`,
          );
      },
      segmentBytes: this.#options.plan.limits?.segmentBytes ?? SEGMENT_BYTES,
    });
  }

  /** Checks every step of the Raft core against a model of the allowed transitions. */
  #follow(begin: NodeInspection): StepWatch {
    const { plan, onViolation, onStoredWhileStarting } = this.#options;
    const model = new StepModel({ ...begin, hasLeases: plan.leaseDrift !== null });
    return (input, effects, view) => {
      if (this.#state === 'starting') onStoredWhileStarting(view.durable, Number(begin.termAt(view.durable)));
      try {
        model.look(input, effects, view);
      } catch (error) {
        onViolation('known-steps', String((error as Error).message));
      }
    };
  }

  /**
   * Whether damage has removed the end of the log. The log format cannot distinguish a corrupted last write from a
   * write that a power loss tore. The log then lacks entries that the node had acknowledged, and the node would vote as
   * if it had never had them.
   */
  #hasLostLogTail(): boolean {
    const { last = 0, term = 0 } = this.#process?.node?.status() ?? {};
    return this.damaged && (last < this.#before.durable || term < this.#before.term);
  }

  /**
   * A node whose log has become shorter may continue only if it knows of the loss. It does know if an earlier process
   * repaired the log and then died while starting.
   */
  #onShorterLog(): void {
    if ((this.#process?.node?.inspect().view.lost ?? null) === null) this.#markLost();
    else this.#options.onRepaired();
  }

  #markLost(): void {
    this.#end('lost');
    this.#options.onLost();
  }

  /** The operators have corrected the cause of a refusal; the node can be started again. */
  correct(launch: LaunchMode | null = this.launch): void {
    this.launch = launch;
    if (this.#state === 'refused') this.#state = 'down';
  }

  /**
   * Replaces the node's disk with a copy of `disk`, or with an empty disk if `disk` is null. The server must not be
   * running.
   */
  replaceDisk(disk: SimulatedFileSystem | null): void {
    if (!this.#loop.isClosed) throw new Error(`${this.host} still runs`);
    this.#disk = disk?.copy({ before: (operation) => this.#delay(operation) }) ?? this.#emptyDisk();
    this.#state = 'down';
    this.damaged = false;
    this.#before = { durable: 0, term: 0 };
    if (disk !== null) return;
    this.#isEmptied = true;
    this.isSuspect = false;
    this.awaitsAdmission = false;
    this.#configuration = null;
    this.#id = this.#name;
  }

  #emptyDisk(): SimulatedFileSystem {
    const disk = new SimulatedFileSystem({ before: (operation) => this.#delay(operation) });
    disk.put('/.root', new Uint8Array(0));
    return disk;
  }

  /**
   * Kills the process. If `survival` is given, the host also loses power, and each unsynced write survives with the
   * given chance.
   */
  crash(survival: { readonly random: SeededRandom; readonly chance: number } | null): void {
    if (this.#state === 'lost' || this.#state === 'refused') return;
    this.#before = this.#process?.node?.inspect().view ?? this.#before;
    this.#end();
    if (survival === null) this.disk.restart();
    else this.disk.crash(survival);
  }

  /** Stops the process as an operator would. */
  stop(): void {
    const process = this.process;
    const loop = this.#loop;
    if (process === null || this.#isPaused || this.#state === 'stopping') return;
    // A shutdown eventually gives up on a slow disk, so the process may end while it still holds the lock.
    this.#hasEnded = true;
    this.#state = 'stopping';
    void process.stop().then(() => {
      if (!loop.isClosed) this.#end();
    });
  }

  pause(): void {
    if (this.#loop.isClosed) return;
    this.#isPaused = true;
    this.#loop.pause();
  }

  resume(): void {
    this.#isPaused = false;
    this.#loop.resume(this.#options.random);
  }

  failNextSync(): void {
    this.#expectsFailure = true;
    this.disk.fail({ operation: 'datasync', code: 'EIO' });
  }

  /** Limits the capacity of the disk. A full disk may make the process exit, and the process is then restarted. */
  limitDisk(capacityBytes: number): void {
    this.#expectsFailure ||= capacityBytes !== Infinity;
    this.disk.capacityBytes = capacityBytes;
  }

  #end(becomes: 'down' | 'lost' | 'refused' = 'down'): void {
    // A disk that is beyond repair is not checked any more.
    if (becomes !== 'lost') this.#options.onEnding();
    this.#isPaused = false;
    this.#loop.close();
    this.#state = becomes;
    this.#configuration = this.configuration;
    this.#id = this.id;
    this.#process = null;
    void this.#transport?.close();
    this.#transport = null;
    this.#options.onDown();
  }

  #onRemoved(loop: EventLoop): void {
    const process = this.#process;
    if (loop.isClosed || process === null) return;
    this.#hasEnded = true;
    this.#state = 'stopping';
    void process.stop().then(() => {
      if (!loop.isClosed) this.#refuse(null);
    });
  }

  #refuse(error: MembershipError | null): void {
    this.#end('refused');
    this.#options.onRefused(error);
  }

  #onFailure(error: Error): void {
    this.#hasEnded = true;
    // A damaged disk may have lost the last acknowledged entry. Only the leader can detect that loss.
    if (error instanceof MembershipError)
      return error.code === 'outdated' && this.damaged && !this.isSuspect
        ? this.#markLost()
        : this.#refuse(error);
    const expected = this.mayBeBeyondRepair || this.#expectsFailure;
    this.#end();
    if (!expected) {
      this.#options.onUnexpected(error);
      return;
    }
    if (this.damaged) {
      this.#markLost();
      return;
    }
    this.#expectsFailure = this.disk.capacityBytes !== Infinity;
    this.#options.scheduler.schedule(SUPERVISOR_MS, () => this.start());
  }

  /** Simulates the latency of a disk operation. Never resolves for a process that has ended. */
  #delay(operation: string): Promise<void> {
    const loop = this.#loop;
    const moment = MOMENT_OF[operation];
    if (moment !== undefined && !loop.isClosed) this.#options.onMoment(moment);
    if (loop.isClosed) return new Promise(() => undefined);
    const { plan, scheduler, random } = this.#options;
    if (operation === 'read' && plan.diskReadMs !== undefined && scheduler.nowMs < plan.durationMs) {
      const delayMs = plan.diskReadMs * random.fraction() + OPERATION_MS * this.diskFactor;
      return new Promise((resolve) => loop.schedule('disk', delayMs, resolve));
    }
    const slow = operation === 'datasync' || operation === 'syncDirectory';
    if (!slow && this.diskFactor === 1) return Promise.resolve();
    const delayMs = slow
      ? syncDelayMs(plan.site, random.fraction(), this.diskFactor)
      : OPERATION_MS * this.diskFactor;
    return new Promise((resolve) => loop.schedule('disk', delayMs, resolve));
  }
}
