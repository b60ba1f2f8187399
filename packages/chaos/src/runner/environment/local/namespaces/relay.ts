import { createSocket, type Socket as DatagramSocket } from 'node:dgram';
import { once } from 'node:events';
import { createServer, type Server } from 'node:net';

import type { HostPort } from '../../proxy/forwarder.ts';
import { reset } from '../../proxy/reset.ts';
import type { Shell } from '../../shell.ts';
import type { PortSpec } from '../../system.ts';
import { NamespaceHolder, nodeProgram } from './namespace-holder.ts';
import type { RelayReport, RelayRequest } from './relay-program.ts';

/** A port of this computer's loopback, and where it leads. */
export interface Forwarding extends PortSpec {
  readonly target: HostPort;
}

/** The runner's side of `relay-program.ts`. */
export class Relay {
  readonly holder: NamespaceHolder;
  readonly #waiting: (() => void)[] = [];

  /** `onRefused` is called when a node has refused a client's connection. */
  constructor(inNewNamespace: Shell, onRefused: (node: string) => void) {
    this.holder = new NamespaceHolder(inNewNamespace(nodeProgram('./relay-program', import.meta.url)), 'ipc');
    this.holder.child.process.on('message', (report: RelayReport) => {
      if (report.type === 'refused') onRefused(report.node);
      else this.#waiting.shift()?.();
    });
  }

  /** Resolves when the relay process has started. Call it immediately after the constructor. */
  async started(): Promise<void> {
    await this.#done();
  }

  async open(node: string, { protocol, port, target }: Forwarding): Promise<void> {
    const listener =
      protocol === 'udp'
        ? createSocket('udp4').bind(port, '127.0.0.1')
        : createServer((client) => reset(client.on('error', () => undefined))).listen(port, '127.0.0.1');
    try {
      await once(listener, 'listening');
      await this.#request({ type: 'open', node, target }, listener);
    } finally {
      listener.close();
    }
  }

  async close(node: string): Promise<void> {
    await this.#request({ type: 'close', node });
  }

  async #request(request: RelayRequest, listener?: Server | DatagramSocket): Promise<void> {
    // A failure to send is ignored here, because the request then fails when the holder process exits.
    this.holder.child.process.send(request, listener, () => undefined);
    await this.#done();
  }

  async #done(): Promise<void> {
    await this.holder.expect(new Promise<void>((resolve) => this.#waiting.push(resolve)));
  }
}
