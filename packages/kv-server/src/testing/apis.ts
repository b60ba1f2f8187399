import { connect, type Socket } from 'node:net';

import { DEFAULT_LIMITS } from '@seaworthy/client/wire';
import { nodeId, term } from '@seaworthy/core';
import { VirtualClock } from '@seaworthy/core/testing';
import { given } from '@seaworthy/replica/internal';
import { until } from '@seaworthy/test-support';

import { watchSlots } from '../api/shared/watch-feed.ts';
import type { Semaphore } from '../admission/semaphore.ts';
import { whyUnread } from '../api/http/why-unread.ts';
import {
  listenForClients,
  type ClientListener,
  type ClientListenerOptions,
} from '../api/listener/client-listener.ts';
import { createHttpApi } from '../api/listener/http-api.ts';
import { NativeApi } from '../api/native/native-api.ts';
import { INITIAL_SETTINGS } from '../machine/entries/settings.ts';
import { KvStateMachine } from '../machine/kv-state-machine.ts';
import { KvService } from '../service/kv-service.ts';
import { type KvServiceOptions, OPTION_NAMES } from '../service/service-options.ts';
import { FakeNode } from './fake-node.ts';
import { testClock } from './test-clock.ts';

const cleanUps: (() => Promise<void> | void)[] = [];

export async function closeApis(): Promise<void> {
  for (const cleanUp of cleanUps.splice(0).reverse()) await cleanUp();
}

/** Serves the HTTP and native APIs on a loopback port, backed by a `FakeNode`. */
export async function openApis(
  options: Partial<KvServiceOptions> & Partial<ClientListenerOptions> & { watchers?: Semaphore } = {},
): Promise<OpenApis> {
  const realTime = testClock();
  const machine = new KvStateMachine();
  const node = new FakeNode(machine, realTime);
  const service = new KvService({
    stateMachine: machine,
    clock: realTime,
    limits: DEFAULT_LIMITS,
    settings: INITIAL_SETTINGS,
    findUrl: (id) => `http://${id}:7400`,
    ...given(options, Object.keys(OPTION_NAMES) as (keyof KvServiceOptions)[]),
  });
  service.attach(node);
  const idle = new VirtualClock();
  const native = new NativeApi({
    service,
    clock: realTime,
    welcome: () => ({ node: 'n1', cluster: 'test', leader: null }),
  });
  const operations = {
    status: () => null,
    liveness: () => [],
    readiness: () => [],
    metrics: () => Promise.resolve(''),
  };
  const internal: unknown[] = [];
  const { clock: time = realTime, watchers = watchSlots() } = options;
  const onInternal = (error: unknown): void => void internal.push(error);
  const app = createHttpApi({ service, operations, onInternal, watchers, clock: time });
  const clock = { ...realTime, monotonicNow: () => idle.monotonicNow() };
  const listener = await listenForClients({
    host: '127.0.0.1',
    port: 0,
    fetch: (request, bindings) => app.fetch(request, bindings),
    native,
    maxConnections: 100,
    refuse: (request) => whyUnread(request, service),
    ...options,
    clock,
  });
  cleanUps.push(async () => {
    listener.closeNow();
    await native.close();
    await listener.close();
  });
  const follow = (leader: string): void =>
    node.emit({ type: 'role', role: 'follower', term: term(2), leader: nodeId(leader) });
  return { listener, service, node, machine, internal, follow, idle: (ms) => idle.advance(ms) };
}

export interface OpenApis {
  readonly listener: ClientListener;
  readonly service: KvService;
  readonly node: FakeNode;
  readonly machine: KvStateMachine;
  /** The errors that were not caused by a client. */
  readonly internal: readonly unknown[];
  /** Makes the node a follower of `leader`. */
  follow(leader: string): void;
  /** Advances the clock by which the connection limiter measures idle time. */
  idle(ms: number): void;
}

/** A connection that sends and receives raw text. */
export class Peer {
  readonly socket: Socket;
  text = '';
  hasEnded = false;

  constructor({ listener }: OpenApis) {
    this.socket = connect(listener.address.port, '127.0.0.1');
    this.socket.on('data', (chunk) => {
      this.text += chunk.toString('latin1');
    });
    this.socket.on('error', () => undefined);
    this.socket.on('close', () => {
      this.hasEnded = true;
    });
    cleanUps.push(() => void this.socket.destroy());
  }

  async until(what: string, condition: (peer: this) => boolean): Promise<this> {
    await until(what, () => condition(this), {
      details: () => `received: ${JSON.stringify(this.text.slice(-1000))}`,
    });
    return this;
  }

  received(part: string): Promise<this> {
    return this.until(JSON.stringify(part), ({ text }) => text.includes(part));
  }

  ended(): Promise<this> {
    return this.until('the connection to end', ({ hasEnded }) => hasEnded);
  }

  /** Sends the head of a request, together with the given first part of its body. */
  begin(method: string, path: string, headers: Record<string, string | number> = {}, body = ''): this {
    this.text = '';
    const lines = Object.entries({ host: 'n1:7400', ...headers }).map(
      ([name, value]) => `${name}: ${value}\r\n`,
    );
    this.socket.write(`${method} ${path} HTTP/1.1\r\n${lines.join('')}\r\n${body}`);
    return this;
  }

  /** Waits for the next answer that has a JSON body. */
  async answer(): Promise<string> {
    await this.until(
      'an answer with a JSON body',
      ({ text }) => text.includes('\r\n\r\n') && text.endsWith('}'),
    );
    return this.text;
  }
}
