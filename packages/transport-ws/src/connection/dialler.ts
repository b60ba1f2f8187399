import type { IncomingMessage } from 'node:http';
import type { TcpNetConnectOpts } from 'node:net';

import type { Clock, NodeId, Random } from '@seaworthy/core';
import type { ClientOptions, WebSocket } from 'ws';

import { CHECKSUM_BYTES } from '../codec/checksum.ts';
import { TransportError } from '../errors.ts';
import type { TransportLimits } from '../limits.ts';
import { admit, type Admission } from './admission.ts';
import { Connection, refuseFrame } from './connection.ts';
import { DiallerHandshake, type Channel, type Identity, type Introduction } from './handshake.ts';
import { CHANNEL_PATH } from './paths.ts';
import { VerifiedSockets, type TransportTls } from './tls.ts';
import { openWebSocket } from './web-sockets.ts';

export interface DiallerOptions {
  readonly me: Identity;
  readonly clock: Clock;
  readonly random: Random;
  readonly limits: TransportLimits;
  readonly tls: TransportTls | null;
  readonly admission: Admission;
}

/** Opens connections to other nodes, and performs the handshake on them. */
export class Dialler {
  readonly #options: DiallerOptions;
  #tls: TransportTls | null;
  readonly #verified = new VerifiedSockets();
  /** If TLS is optional, the addresses that did not answer over TLS. */
  readonly #plain = new Set<string>();

  constructor(options: DiallerOptions) {
    this.#options = options;
    this.#tls = options.tls;
  }

  /** Uses the new certificates from now on. */
  renewTls(tls: TransportTls): void {
    this.#tls = tls;
    this.#verified.closeUntrusted(tls);
  }

  /** Begins to connect to a peer, and resolves its host name anew. `address` must already be validated. */
  connect(to: NodeId, address: string, channel: 'messages' | 'snapshot'): Connection {
    // On a connection that this node opened, the peer sends only small frames, which `maxHeaderBytes` limits.
    const socket = this.#open(address, channel, this.#options.limits.maxHeaderBytes + 1);
    return this.#wrap(socket, `${to} at ${address}`);
  }

  /** Begins to connect to whichever node listens at `address`, for a question. */
  connectToAsk(address: string): Connection {
    const { maxHeaderBytes, maxQuestionBytes } = this.#options.limits;
    const socket = this.#open(address, 'question', Math.max(maxHeaderBytes, maxQuestionBytes) + 1);
    const connection = this.#wrap(socket, address);
    socket.on('unexpected-response', (_request, response) => connection.fail(refusedBy(address, response)));
    return connection;
  }

  /**
   * Performs the handshake on a connection that this node opened. `to` is null if any node that answers will do.
   * Rejects with the reason for which the connection ends.
   */
  async introduce(connection: Connection, to: NodeId | null, channel: Channel): Promise<Introduction> {
    await connection.opened;
    const { me, random, limits, admission } = this.#options;
    return new Promise<Introduction>((resolve, reject) => {
      void connection.ended.then(reject);
      let handshake: DiallerHandshake;
      try {
        handshake = new DiallerHandshake(me, to, channel, random, limits.maxHeaderBytes);
      } catch (error) {
        // The program's `facts` function has thrown an error, or has returned invalid facts.
        connection.fail(error as TransportError);
        return;
      }
      connection.onFrame = (frame) => {
        const { send, done } = handshake.receive(frame);
        if (send !== null) connection.send(send);
        if (done === null) return;
        connection.useChecksums();
        connection.onFrame = refuseFrame;
        connection.keepAlive();
        const objection = channel === 'question' ? null : admit(connection, done.from, done.facts, admission);
        if (objection === null) resolve(done);
      };
      connection.send(handshake.greeting());
    });
  }

  #open(address: string, channel: Channel, maxPayload: number): WebSocket {
    const tls = this.#plain.has(address) ? null : this.#tls;
    const scheme = tls === null ? 'ws' : 'wss';
    const options: ClientOptions & Pick<TcpNetConnectOpts, 'autoSelectFamilyAttemptTimeout'> = {
      // By default, Node.js moves on to the next address of a host name after 250 ms, which is too soon for a distant
      // peer.
      autoSelectFamilyAttemptTimeout: Math.ceil(this.#options.limits.handshakeTimeoutMs / 6),
      ...(tls?.client as ClientOptions | undefined),
      perMessageDeflate: false,
      followRedirects: false,
      maxPayload: maxPayload + CHECKSUM_BYTES,
      // Masking protects proxies from scripts in browsers (RFC 6455 §10.3), so it is pointless between peers. With a
      // mask of zero, `ws` skips the work.
      generateMask: (mask) => void mask.fill(0),
    };
    const socket = openWebSocket(`${scheme}://${address}${CHANNEL_PATH[channel]}`, options);
    socket.once('upgrade', (response) => this.#verified.add(response.socket));
    if (this.#tls?.isOptional === true) this.#tryOtherWayNext(socket, address, tls !== null);
    return socket;
  }

  #tryOtherWayNext(socket: WebSocket, address: string, wasEncrypted: boolean): void {
    const change = (): void => void (wasEncrypted ? this.#plain.add(address) : this.#plain.delete(address));
    socket.once('close', change).once('open', () => socket.off('close', change));
  }

  #wrap(socket: WebSocket, remote: string): Connection {
    const { clock, limits } = this.#options;
    return new Connection(socket, remote, clock, limits);
  }
}

/** The error for an HTTP response that came instead of the WebSocket upgrade. */
function refusedBy(address: string, { statusCode = 0 }: IncomingMessage): TransportError {
  switch (statusCode) {
    case 404:
      return new TransportError(
        'unsupported',
        `${address} answers no questions: it is not a peer port, or its release is too old for a rolling upgrade`,
      );
    case 503:
      return new TransportError('busy', `${address} has too many open requests`);
    default:
      return new TransportError('unreachable', `${address} answers with HTTP status ${statusCode}`);
  }
}
