import { SeededRandom } from '@seaworthy/core/testing';

import type { KeysCompletion, TestClient } from '../../../runner/clients/client.ts';
import type { KeysInvocation, Recorder } from '../../../runner/history/recorder.ts';
import type { EventLoop } from '../../../simulator/engine/world/event-loop.ts';
import { completionOf } from '../../ordered-keys/keys-generator.ts';
import { KeysWorkload } from '../../ordered-keys/keys-workload.ts';
import { Stagger } from '../../../runner/workloads/stagger.ts';
import type { OrderedKeysWorkloadName } from '../../../runner/workloads/workload.ts';
import type { KeysLoad } from '../plan.ts';
import type { StoreWorld } from '../store-world.ts';

/**
 * The workload of each client. Clients at odd positions talk to one node, leader or not; the others use the
 * client library.
 */
const ROLES: readonly OrderedKeysWorkloadName[] = [
  'watch',
  'txn',
  'txn',
  'watch',
  'lease',
  'txn',
  'lock',
  'watch',
  'lock',
  'lease',
];
/** The first process number of these clients. */
const FIRST = 10_000;
/** The pause between rounds of `drain`. */
const DRAIN_MS = 100;

interface Process {
  readonly number: number;
  readonly client: TestClient;
  readonly loop: EventLoop;
  readonly signal: AbortSignal;
}

/** Creates a client and the event loop in which it runs; see `Clients`. */
export type MakeProcess = (number: number) => readonly [TestClient, EventLoop];

/** Clients of a run that use ordered keys. */
export class KeysClients {
  readonly #world: StoreWorld;
  readonly #recorder: Recorder;
  readonly #load: KeysLoad;
  readonly #workload: KeysWorkload;
  readonly #processes: readonly Process[];
  #stopped = false;
  #open = 0;

  constructor(world: StoreWorld, recorder: Recorder, load: KeysLoad, make: MakeProcess) {
    this.#world = world;
    this.#recorder = recorder;
    this.#load = load;
    const roles = Array.from(
      { length: load.clients },
      (_, position) => ROLES[position % ROLES.length] ?? 'txn',
    );
    this.#workload = new KeysWorkload({ ...load, seed: world.plan.seed, roles, first: FIRST });
    this.#processes = roles.map((_, position) => {
      const [client, loop] = make(FIRST + position);
      return { number: FIRST + position, client, loop, signal: new AbortController().signal };
    });
  }

  get open(): number {
    return this.#open;
  }

  start(context: Omit<Parameters<TestClient['open']>[0], 'process'>): void {
    const { plan, scheduler, throttle } = this.#world;
    const rate = this.#load.operationsPerSecond / this.#load.clients;
    for (const process of this.#processes) {
      void process.client.open({ ...context, process: process.number });
      const pace = new Stagger(plan.seed + process.number, rate, 0);
      const next = (): void => {
        throttle.after(pace.next(scheduler.nowMs), () => {
          if (!this.#stopped) this.#execute(process, this.#workload.next(process.number), next);
        });
      };
      next();
    }
  }

  /** Starts no new operations. */
  stop(): void {
    this.#stopped = true;
  }

  close(): void {
    for (const { client } of this.#processes) void client.close();
  }

  /** Lets leases end and watches catch up. */
  drain(onIdle: () => void): void {
    let left = 1;
    const done = (): void => {
      if (--left === 0) this.#world.scheduler.schedule(DRAIN_MS, () => this.drain(onIdle));
    };
    for (const process of this.#processes) {
      const invocation = this.#workload.last(process.number);
      if (invocation === null) continue;
      left++;
      this.#execute(process, invocation, done);
    }
    if (left === 1) onIdle();
    else done();
  }

  #execute({ number, client, loop, signal }: Process, invocation: KeysInvocation, then: () => void): void {
    loop.enter();
    this.#open++;
    this.#recorder.invoke(number, invocation);
    this.#world.note(`client ${number} ${invocation.f} ${invocation.key} ${invocation.value as string}`);
    const end = (completion: KeysCompletion): void => {
      this.#open--;
      this.#recorder.complete(number, completionOf(completion));
      this.#workload.observe(number, invocation, completion);
      this.#world.note(`client ${number} ${JSON.stringify(completion)}`);
      if (completion.type === 'ok') this.#world.exercised.keysOperations++;
      then();
    };
    const call = client.call?.(invocation.request, signal) ?? Promise.reject(new Error('no transactions'));
    void call.then(end, (error: unknown) => end({ type: 'info', error: String(error) }));
  }
}

/** A random source for one client, independent of what other clients draw. */
export function randomFor(seed: number, number: number): SeededRandom {
  return new SeededRandom((seed ^ 0x6b65) + number);
}
