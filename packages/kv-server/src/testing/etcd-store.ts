import { DEFAULT_LIMITS } from '@seaworthy/client/wire';
import { VirtualClock } from '@seaworthy/core/testing';

import { Headroom } from '../admission/headroom.ts';
import { alwaysWritable } from '../admission/semaphore.ts';
import { EtcdStore } from '../api/etcd/store.ts';
import type { CallContext } from '../api/grpc/method.ts';
import { INITIAL_SETTINGS } from '../machine/entries/settings.ts';
import { KvStateMachine } from '../machine/kv-state-machine.ts';
import { KvService } from '../service/kv-service.ts';
import { FakeNode } from './fake-node.ts';

export interface VirtualEtcd {
  readonly clock: VirtualClock;
  readonly node: FakeNode;
  readonly service: KvService;
  readonly store: EtcdStore;
  readonly respond: () => Promise<void>;
  readonly done: <Result>(promise: Promise<Result>) => Promise<Result>;
}

export const ANONYMOUS: CallContext = {
  caller: { door: 'grpc', from: '' },
  needsLeader: false,
  whenWritable: alwaysWritable,
};

/** The store as etcd's methods see it, on a `FakeNode` in virtual time. Its budgets are shares of `usableBytes`. */
export function virtualEtcd(usableBytes = Infinity): VirtualEtcd {
  const clock = new VirtualClock();
  const headroom = new Headroom(clock);
  Object.defineProperty(headroom, 'usableBytes', { value: usableBytes });
  const machine = new KvStateMachine();
  const node = new FakeNode(machine, clock);
  const options = { limits: DEFAULT_LIMITS, settings: INITIAL_SETTINGS, findUrl: () => null };
  const service = new KvService({ stateMachine: machine, clock, headroom, ...options });
  service.attach(node);
  clock.runDeferred();
  const location = () => ({ node: 'n1', cluster: 'c', term: 1 });
  const store = new EtcdStore({ service, machine, clock, location });
  /** Runs all pending work without advancing the clock. */
  const respond = async (): Promise<void> => {
    for (let tick = 0; tick < 100; tick++) {
      await Promise.resolve();
      clock.runDeferred();
    }
  };
  const done = async <Result>(promise: Promise<Result>): Promise<Result> =>
    (await Promise.all([promise, respond()]))[0];
  return { clock, node, service, store, respond, done };
}
