import net, { Server, type Socket } from 'node:net';
import { Duplex } from 'node:stream';

import type { ClientLink, Flow, Transmission } from './client-link.ts';
import { EventLoop } from './event-loop.ts';
import { yieldToNode, type Scheduler } from './scheduler.ts';

/** While a link is cut, its data is retransmitted at this interval, as TCP does. */
const RETRY_MS = 50;

export interface ConnectionsOptions {
  readonly scheduler: Scheduler;
  readonly delayMs: () => number;
  /** The extra delay that is caused by the distance between two processes. */
  readonly distanceMs: (from: EventLoop, to: EventLoop) => number;
  /** Whether the link from one process to the other is cut. */
  readonly isCut: (from: EventLoop, to: EventLoop) => boolean;
}

interface Listening {
  readonly server: Server;
  readonly loop: EventLoop;
}

/** Sends bytes to the other end of a connection, or sends an action to be performed on that end. */
type Send = (what: Buffer | ((other: SimulatedSocket) => void)) => void;

/** One end of a connection. It implements the parts of `Socket` that Node's HTTP module and `ws` use. */
class SimulatedSocket extends Duplex {
  readonly loop: EventLoop;
  readonly remoteAddress: string;
  readonly remotePort = 1;
  readonly #send: Send;

  constructor(loop: EventLoop, remoteAddress: string, send: Send) {
    super({ allowHalfOpen: true });
    this.loop = loop;
    this.remoteAddress = remoteAddress;
    this.#send = send;
  }

  override _read(): void {
    // Data is pushed as it arrives.
  }

  /** This must not delegate to `_writev`. The server wraps both methods, and would see the same write twice. */
  override _write(chunk: Buffer, _encoding: string, done: () => void): void {
    this.#send(Buffer.from(chunk));
    done();
  }

  /** Chunks that were written together arrive together, as they would over a real socket. */
  override _writev(chunks: readonly { readonly chunk: Buffer }[], done: () => void): void {
    this.#send(Buffer.concat(chunks.map(({ chunk }) => chunk)));
    done();
  }

  override _final(done: () => void): void {
    this.#send((other) => other.push(null));
    done();
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    this.disconnect();
    done(error);
  }

  fail(code: string): void {
    if (!this.destroyed) this.destroy(Object.assign(new Error(code), { code }));
  }

  /** Resets only the remote end, as when the local process has died. */
  disconnect(): void {
    this.#send((other) => other.fail('ECONNRESET'));
  }

  destroySoon(): void {
    if (this.writable) this.end();
    if (this.writableFinished) this.destroy();
    else this.once('finish', () => this.destroy());
  }

  setTimeout(): this {
    return this;
  }

  setNoDelay(): this {
    return this;
  }

  setKeepAlive(): this {
    return this;
  }

  ref(): this {
    return this;
  }

  unref(): this {
    return this;
  }
}

/**
 * Simulated TCP. While installed, it replaces `net.connect` and `Server.listen` in this process, so that
 * servers and clients run unmodified.
 */
export class Connections {
  readonly #options: ConnectionsOptions;
  readonly #listening = new Map<string, Listening>();
  /** The backends of each load balancer address, in the order of their turns. */
  readonly #balancers = new Map<string, string[]>();
  readonly #links = new Map<EventLoop, ClientLink>();
  readonly #servers: Server[] = [];
  /** Sockets of processes that have died. */
  readonly #abandoned: SimulatedSocket[] = [];
  readonly #ends = new Set<SimulatedSocket>();

  constructor(options: ConnectionsOptions) {
    this.#options = options;
  }

  /** Patches Node's network functions until the returned function is called. */
  install(): () => Promise<void> {
    // oxlint-disable-next-line typescript/unbound-method -- It is put back where it was.
    const before = { connect: net.connect, listen: Server.prototype.listen, setTimeout };
    net.connect = ((options: { host: string; port: number }) => this.connect(options)) as typeof net.connect;
    const listen = (server: Server, at: unknown[]): Server => this.#listen(server, at);
    Server.prototype.listen = function (this: Server, ...at: unknown[]) {
      return listen(this, at);
    } as typeof before.listen;
    // Hono's adapter for Node waits for a timer without a delay before it sends a stream. Simulate such timers, because
    // a real timer would fire at an unpredictable step.
    globalThis.setTimeout = ((run: () => void, ...rest: [delayMs?: number]) =>
      rest.length === 0 && EventLoop.current !== null
        ? EventLoop.current.schedule('timers', 0, run)
        : before.setTimeout(run, ...rest)) as typeof setTimeout;
    return async () => {
      globalThis.setTimeout = before.setTimeout;
      await this.#closeAll();
      net.connect = before.connect;
      Server.prototype.listen = before.listen;
    };
  }

  /**
   * Makes `address` act as a TCP load balancer, which passes each connection to the next of `backends` that is
   * listening.
   */
  balance(address: string, backends: readonly string[]): void {
    this.#balancers.set(address, [...backends]);
  }

  /** Makes all connections that the process of `loop` opens share `link`. */
  route(loop: EventLoop, link: ClientLink): void {
    this.#links.set(loop, link);
  }

  connect({ host, port }: { readonly host: string; readonly port: number }): Socket {
    const from = EventLoop.current ?? new EventLoop(this.#options.scheduler);
    const address = `${host}:${port}`;
    const link = this.#links.get(from);
    const early: Parameters<Send>[0][] = [];
    let send: Send = (what) => early.push(what);
    const near = new SimulatedSocket(from, host, (what) => send(what));
    this.#keep(near);
    if (link === undefined) send = this.#establish(near, address);
    else
      link.handshake(() => {
        if (near.destroyed) return;
        send = this.#establish(near, address, link);
        for (const what of early.splice(0)) send(what);
      });
    return near as unknown as Socket;
  }

  /** Drops the listeners and sockets of a dead process; its peers get a connection reset. */
  end(loop: EventLoop): void {
    for (const [address, { loop: owner }] of this.#listening)
      if (owner === loop) this.#listening.delete(address);
    for (const end of [...this.#ends]) {
      if (end.loop !== loop) continue;
      this.#ends.delete(end);
      this.#abandoned.push(end);
      end.disconnect();
    }
  }

  /** Creates the remote end of `near`, and returns the function that sends to it. */
  #establish(near: SimulatedSocket, address: string, link?: ClientLink): Send {
    const found = this.#find(address);
    const [from, to] = [near.loop, found?.loop ?? near.loop];
    let far: SimulatedSocket | null = null;
    const there = this.#path(from, to, link?.up, () => [near, far]);
    const back = this.#path(to, from, link?.down, () => [far, near]);
    // The server process may die while the first bytes are still on a slow link. It then has no socket that could send
    // a reset, so the reset is simulated here.
    if (link !== undefined)
      from.schedule('connections', link.roundTripMs, () => {
        if (far === null && to.isClosed) near.fail('ECONNRESET');
      });
    there(() => {
      if (found === undefined) return near.fail('ECONNREFUSED');
      far = new SimulatedSocket(to, 'simulated', (what) =>
        back(typeof what === 'function' ? () => what(near) : what),
      );
      this.#keep(far);
      found.server.emit('connection', far as unknown as Socket);
    });
    return (what) => there(typeof what === 'function' ? () => void (far !== null && what(far)) : what);
  }

  /**
   * Creates one direction of a connection. It goes over the client's bandwidth-limited link if there is one, and
   * otherwise over a plain `#lane`.
   */
  #path(
    from: EventLoop,
    to: EventLoop,
    bottleneck: ClientLink['up'] | undefined,
    ends: () => readonly [sender: SimulatedSocket | null, receiver: SimulatedSocket | null],
  ): (transmission: Transmission) => void {
    const arrival = (what: Transmission) => (typeof what === 'function' ? what : () => ends()[1]?.push(what));
    if (bottleneck === undefined) {
      const lane = this.#lane(from, to);
      return (what) => lane(arrival(what));
    }
    const flow: Flow = {
      deliver: (what) => to.dispatch('connections', arrival(what)),
      isReset: () => from.isClosed || ends().some((end) => end?.destroyed === true && !end.writableFinished),
    };
    return (what) => bottleneck.send(flow, what);
  }

  #find(address: string): Listening | undefined {
    const backends = this.#balancers.get(address);
    if (backends === undefined) return this.#listening.get(address);
    const position = backends.findIndex((backend) => this.#listening.has(backend));
    const found = this.#listening.get(backends[position] ?? '');
    backends.push(...backends.splice(0, position + 1));
    return found;
  }

  /**
   * Closes all servers and sockets. Otherwise Node would retain the timers and parsers of open sockets, which keep the
   * whole run in memory.
   */
  async #closeAll(): Promise<void> {
    for (const server of this.#servers) server.close();
    while (this.#ends.size + this.#abandoned.length > 0) {
      for (const end of [...this.#ends, ...this.#abandoned.splice(0)]) end.destroy();
      await yieldToNode();
    }
  }

  #keep(end: SimulatedSocket): void {
    this.#ends.add(end);
    end.once('close', () => this.#ends.delete(end));
    end.on('error', () => undefined);
  }

  /** One direction of a connection: delivers in order, and holds data back while the link is cut. */
  #lane(from: EventLoop, to: EventLoop): (arrive: () => void) => void {
    const { scheduler, delayMs, isCut } = this.#options;
    const distanceMs = this.#options.distanceMs(from, to);
    const queue: (() => void)[] = [];
    // The first byte leaves after the round trip of TCP's handshake.
    let lastMs = scheduler.nowMs + 3 * distanceMs;
    let stuck = 0;
    const again = (): void => {
      if (isCut(from, to)) scheduler.schedule(RETRY_MS, again);
      else for (; stuck > 0; stuck--) scheduler.schedule(0, next);
    };
    const next = (): void => {
      if (!isCut(from, to)) to.dispatch('connections', queue.shift() as () => void);
      else if (stuck++ === 0) scheduler.schedule(RETRY_MS, again);
    };
    return (arrive) => {
      queue.push(arrive);
      lastMs = Math.max(lastMs, scheduler.nowMs + distanceMs + delayMs());
      scheduler.schedule(lastMs - scheduler.nowMs, next);
    };
  }

  #listen(server: Server, at: readonly unknown[]): Server {
    const [given, name] = at as [{ host: string; port: number } | number, string];
    const { host, port } = typeof given === 'object' ? given : { host: name, port: given };
    const onceListening = at.find((one) => typeof one === 'function') as (() => void) | undefined;
    const address = `${host}:${port}`;
    const loop = EventLoop.current;
    if (loop === null) throw new Error('listen() was called outside a simulated process');
    if (onceListening !== undefined) server.once('listening', onceListening);
    this.#listening.set(address, { server, loop });
    this.#servers.push(server);
    const handle = {
      getsockname: (out: Record<string, unknown>) => {
        Object.assign(out, { address: host, port, family: 'IPv4' });
        return 0;
      },
      close: () => {
        if (this.#listening.get(address)?.server === server) this.#listening.delete(address);
      },
      ref: () => undefined,
      unref: () => undefined,
    };
    Object.assign(server, { _handle: handle });
    process.nextTick(() => server.emit('listening'));
    return server;
  }
}
