import { toCompletion, toStoreOperation, type TestClient } from '../../../runner/clients/client.ts';
import type { NodeAddress } from '../../../runner/environment/environment.ts';
import type { Recorder } from '../../../runner/history/recorder.ts';
import type { Invocation } from '../../../runner/history/recorder.ts';
import { HttpClient } from '../../system/http-client.ts';
import { LibraryClient } from '../../system/library-client.ts';
import { KvWorkload } from '../../../runner/workloads/single-key/kv-workload.ts';
import { Stagger } from '../../../runner/workloads/stagger.ts';
import { SeededRandom } from '@seaworthy/core/testing';
import { EventLoop } from '../../../simulator/engine/world/event-loop.ts';
import { ComputerClock, ProcessClock } from '../../../simulator/engine/world/node-clock.ts';
import type { Load } from '../plan.ts';
import { CLIENT_PORT } from '../store-program.ts';
import { allowanceMs, isDistant, travelMs } from '../site/choose-site.ts';
import type { StoreWorld } from '../store-world.ts';
import { DirectClient, type Schedule } from './direct-client.ts';
import { randomFor, KeysClients, type MakeProcess } from './keys-clients.ts';
import { shorten, withLongValues } from './long-values.ts';
import { RetryCheck } from './retry-check.ts';
import { simulatedAgent } from './simulated-agent.ts';
import { TransactionClients } from './transaction-clients.ts';

const TIMEOUT_MS = 3_000;
const USUAL_LOAD: Load = { pipeline: 1, impatience: 0, valueBytes: 0, operationsPerKey: 40 };
/** On a distant site, this share of the library's clients is in the region of one node, and far from the others. */
const SHARE_IN_REGIONS = 2 / 3;
/** The process number of the client that writes after the cluster is healed. */
const PROBE = 1_000_000;
const PROBE_AGAIN_MS = 200;
/** A client that cancels a call does so within this time. */
const CANCEL_AFTER_MS = 30;
/**
 * A client's additional pipelined calls come in bursts. These constants give the length, the period and the call rate
 * of the bursts.
 */
const BURST_MS = 1_000;
const BURST_EVERY_MS = 15_000;
const BURST_RATE = 20;
/**
 * If the load is throttled (`lulls`), the pipelined calls instead come during every nth burst of the throttle. This is
 * the default for n.
 */
const PEAK_EVERY_BURSTS = 6;

/** A process in Jepsen's sense: one call at a time. Several processes may share a client. */
interface Process {
  readonly number: number;
  readonly client: TestClient;
  readonly loop: EventLoop;
  /** The signal for calls that are not cancelled. */
  readonly signal: AbortSignal;
  readonly pace: Stagger;
  readonly reads: boolean;
  readonly inBursts: boolean;
}

/**
 * The clients of a run. Half of them use the client library and its sessions, and make one or several calls at a time.
 * Each of the others talks to a single node.
 */
export class Clients {
  readonly #world: StoreWorld;
  readonly #recorder: Recorder;
  readonly #workload: KvWorkload;
  readonly #processes: Process[] = [];
  readonly #load: Load;
  readonly #cancelRandom: SeededRandom;
  readonly #keys: KeysClients | null;
  readonly #transactions: TransactionClients | null;
  readonly #retries: RetryCheck | null;
  readonly #timeoutMs: number;
  #stopped = false;
  #open = 0;

  constructor(world: StoreWorld, recorder: Recorder) {
    const { plan } = world;
    this.#world = world;
    this.#recorder = recorder;
    this.#load = plan.load ?? USUAL_LOAD;
    this.#timeoutMs = TIMEOUT_MS + allowanceMs(plan.site) + travelMs(plan.site);
    this.#retries = this.#load.checksRetries === true ? new RetryCheck(world, this.#timeoutMs) : null;
    this.#cancelRandom = new SeededRandom(plan.seed ^ 0x1ea);
    const { operationsPerKey, pipeline } = this.#load;
    this.#workload = new KvWorkload({ seed: plan.seed, keys: plan.keys, operationsPerKey });
    const rate = plan.operationsPerSecond / plan.clients;
    let others = plan.clients;
    for (let number = 0; number < plan.clients; number++) {
      const [client, loop] = this.#makeClient(number);
      // Every fourth client only reads. A client that also writes would get stuck in a write to a partitioned leader,
      // and would send that leader no more reads.
      const begin = (process: number): void => {
        const inBursts = process !== number;
        const pace = new Stagger(plan.seed + process, inBursts ? BURST_RATE : rate, 0);
        const { signal } = new AbortController();
        const reads = number % 4 === 3;
        this.#processes.push({ number: process, client, loop, signal, pace, reads, inBursts });
      };
      begin(number);
      for (let call = 1; call < pipeline && number % 2 === 0; call++) begin(others++);
    }
    const make: MakeProcess = (number) => this.#makeClient(number, randomFor(plan.seed, number));
    this.#keys = plan.keysLoad === undefined ? null : new KeysClients(world, recorder, plan.keysLoad, make);
    this.#transactions =
      plan.transactionLoad === undefined || plan.transactionLoad.clients === 0
        ? null
        : new TransactionClients(world, plan.transactionLoad, (number) =>
            this.#makeLibraryClient(number, randomFor(plan.seed, number)),
          );
  }

  /** The number of operations in flight. */
  get open(): number {
    return this.#open + (this.#keys?.open ?? 0) + (this.#transactions?.open ?? 0);
  }

  start(): void {
    for (const [number, client] of [...new Set(this.#processes.map(({ client }) => client))].entries())
      void client.open({
        process: number,
        nodes: this.#addresses(),
        routing: 'follow',
        timeoutMs: this.#timeoutMs,
      });
    for (const process of this.#processes) this.#next(process);
    const context = { nodes: this.#addresses(), routing: 'follow', timeoutMs: this.#timeoutMs } as const;
    this.#keys?.start(context);
    this.#transactions?.start(context);
  }

  #addresses(): readonly NodeAddress[] {
    const { nodes, connections } = this.#world;
    const port = connections === null ? 1 : CLIENT_PORT;
    return nodes.map(({ host }) => ({ id: host, clientUrl: `http://${host}:${port}` }));
  }

  /** Starts no new operations. */
  stop(): void {
    this.#stopped = true;
    this.#keys?.stop();
    this.#transactions?.stop();
  }

  /**
   * Closes the clients. Otherwise Node would retain the abort signals of open watches, which keep the whole run in
   * memory.
   */
  close(): void {
    this.stop();
    this.#keys?.close();
    this.#transactions?.close();
  }

  /** Checks the isolation of the plan's `transactionLoad`. */
  judgeTransactions(): void {
    this.#transactions?.judge();
  }

  /** Lets leases end and watches catch up. */
  drain(onIdle: () => void): void {
    if (this.#keys === null) onIdle();
    else this.#keys.drain(onIdle);
  }

  /** Writes through a new client until it succeeds, then calls `onWritten`. */
  probe(onWritten: () => void): void {
    const [client, loop] = this.#makeClient(PROBE);
    loop.enter();
    void client.open({
      process: PROBE,
      nodes: this.#addresses(),
      routing: 'follow',
      timeoutMs: 60_000,
    });
    // Retry after a failure: with a low session limit, other clients may evict this client's session.
    const write = (): void => {
      loop.enter();
      const { signal } = new AbortController();
      void client.invoke({ f: 'put', key: 'probe', value: 'written' }, signal).then(({ type }) => {
        if (type === 'ok') onWritten();
        else this.#world.scheduler.schedule(PROBE_AGAIN_MS, write);
      });
    };
    write();
  }

  /** Reads every key that was ever touched, one after the other, over library clients. */
  readAll(onRead: () => void): void {
    const reads = this.#workload.finalReads();
    this.#transactions?.readAll();
    const [process] = this.#processes;
    const next = (): void => {
      const read = reads.pop();
      if (read === undefined || process === undefined) return onRead();
      this.#execute(process, read, next);
    };
    next();
  }

  /** Creates a client and the event loop in which it runs. */
  #makeClient(number: number, random?: SeededRandom): readonly [TestClient, EventLoop] {
    const world = this.#world;
    const { scheduler, nodes } = world;
    // The simulator does not use HTTP for ordered keys.
    const isAlone = number % 2 === 1 && (random === undefined || world.connections === null);
    if (!isAlone) return this.#makeLibraryClient(number, random);
    const loop = new EventLoop(scheduler);
    if (world.connections !== null)
      return [new HttpClient({ agent: simulatedAgent(), clock: scheduler }), loop];
    const node = nodes[number % world.plan.size];
    if (node === undefined) throw new RangeError(`there is no node for process ${number}`);
    const later: Schedule = (delayMs, run) => scheduler.schedule(delayMs, run);
    return [new DirectClient(world.senderTo(node), later, this.#timeoutMs), loop];
  }

  #makeLibraryClient(number: number, random?: SeededRandom): readonly [LibraryClient, EventLoop] {
    const world = this.#world;
    const { scheduler } = world;
    const loop = new EventLoop(scheduler);
    // Some clients stay near every node. They can ask one node before it hears from another, and so find stale reads.
    // The probe and client 0, which reads every key at the end, must not run out of time.
    const place = new SeededRandom((world.plan.seed ^ 0x91ace) + number);
    if (isDistant(world.plan.site) && number !== PROBE && number !== 0 && place.chance(SHARE_IN_REGIONS))
      world.placeBeside(loop, place.pick(world.nodes.slice(0, world.plan.size)));
    const client = new LibraryClient({
      clock: new ProcessClock(new ComputerClock(scheduler, 0), loop),
      random: random ?? new SeededRandom(world.random.uint32()),
      ...(world.connections === null
        ? { connectSocket: (url, handlers) => world.connect(number, loop, url, handlers).socket }
        : {}),
      fetchJson: () => Promise.reject(new Error('there is no HTTP here')),
    });
    return [client, loop];
  }

  #next(process: Process): void {
    const { scheduler, throttle, plan } = this.#world;
    const { nowMs } = scheduler;
    const { pace, inBursts } = process;
    const call = (): void => {
      if (!this.#stopped) this.#execute(process, this.#chooseFor(process), () => this.#next(process));
    };
    if (!inBursts) throttle.after(pace.next(nowMs), call);
    else if ((plan.lulls ?? 1) === 1) {
      const waitMs = Math.max(0, BURST_EVERY_MS - (nowMs % BURST_EVERY_MS) - BURST_MS);
      scheduler.schedule(waitMs + pace.next(nowMs + waitMs), call);
    } else if (throttle.burst !== null && throttle.burst % (this.#load.peakEvery ?? PEAK_EVERY_BURSTS) === 0)
      scheduler.schedule(pace.next(nowMs), call);
    else throttle.onNextBurst(() => this.#next(process));
  }

  #chooseFor({ number, reads }: Process): Invocation {
    let invocation = this.#workload.next(number);
    while (reads && invocation.f !== 'get') invocation = this.#workload.next(number);
    return invocation;
  }

  /** Returns the abort signal for one call. Occasionally this is a signal that aborts the call early. */
  #signalForCall(usual: AbortSignal): AbortSignal {
    if (this.#load.impatience === 0 || !this.#cancelRandom.chance(this.#load.impatience)) return usual;
    const cancellation = new AbortController();
    this.#world.scheduler.schedule(CANCEL_AFTER_MS * this.#cancelRandom.fraction(), () =>
      cancellation.abort(),
    );
    return cancellation.signal;
  }

  #execute({ number, client, loop, signal }: Process, invocation: Invocation, then: () => void): void {
    loop.enter();
    const operation = withLongValues(toStoreOperation(invocation), this.#load.valueBytes);
    const beganMs = this.#world.scheduler.nowMs;
    this.#open++;
    this.#recorder.invoke(number, invocation);
    this.#world.note(
      `client ${number} ${invocation.f} ${invocation.key} ${JSON.stringify(invocation.value)}`,
    );
    void client.invoke(operation, this.#signalForCall(signal)).then((answer) => {
      const completion = toCompletion(invocation, answer, shorten);
      this.#open--;
      this.#recorder.complete(number, completion);
      this.#workload.observe(number, invocation, completion);
      this.#world.note(`client ${number} ${JSON.stringify(completion)}`);
      if (completion.type === 'ok') this.#world.exercised.operations++;
      if (completion.type === 'info') this.#world.exercised.unknownOperations++;
      if (client instanceof LibraryClient) this.#retries?.ended(number, beganMs, answer);
      then();
    });
  }
}
