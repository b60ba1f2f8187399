// Lets other processes use a system that this process has started. They send lines of JSON to a loopback port. Each
// line carries the secret from the shared address, so that other users of the computer cannot inject faults.
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type AddressInfo, type Socket } from 'node:net';
import { createInterface } from 'node:readline';
import { setImmediate as nextTurn } from 'node:timers/promises';

import { ChaosError, messageOf, type ChaosErrorCode } from '../../errors.ts';
import type { ClientNetwork } from '../clients/network/client-network.ts';
import { LOOPBACK_ADDRESS, type Endpoint } from '../environment/endpoint.ts';
import type { NodeAddress, Route } from '../environment/environment.ts';
import * as factories from '../nemesis/faults/factories.ts';
import type { ListedFault } from '../nemesis/interface/define-fault.ts';
import type { Recipe } from '../nemesis/interface/recipes.ts';
import type { FaultTarget } from './aim-fault.ts';
import type { InjectedFault, RunningSystem } from './running-system.ts';

/** The name of a built-in fault, a call of `faults`, or the name of a fault of the user's own. */
export type SentFault = string | Recipe | { readonly own: string };

export type SystemCall =
  | { readonly method: 'describe' }
  | { readonly method: 'inject'; readonly fault: SentFault; readonly target: FaultTarget | undefined }
  /** `injection` is the result of `inject`. By default, all injections of this connection are healed. */
  | { readonly method: 'heal'; readonly injection?: number }
  | { readonly method: 'logs'; readonly name: string };

export type SystemRequest = SystemCall & { readonly id: number; readonly secret: string };

export interface SystemResponse {
  readonly id: number;
  readonly result?: unknown;
  readonly error?: { readonly code: ChaosErrorCode; readonly message: string };
  /** The names that the test cannot resolve now. */
  readonly hiddenNames: readonly string[];
}

/** The result of `describe`. */
export interface SystemLayout {
  readonly endpoints: readonly Endpoint[];
  readonly nodes: readonly NodeAddress[];
  readonly routes: readonly Route[];
}

interface ServerParts {
  readonly system: RunningSystem;
  readonly network: ClientNetwork;
  readonly prepared: readonly (string | ListedFault)[];
  heal(faults: readonly InjectedFault[]): Promise<void>;
}

export class SystemServer {
  readonly #parts: ServerParts;
  readonly #secret = randomBytes(16).toString('hex');
  readonly #server = createServer((socket) => this.#serve(socket)).unref();
  readonly #sockets = new Set<Socket>();
  /** Resolves when the faults of all connections that have ended are healed. */
  #healed: Promise<unknown> = Promise.resolve();

  private constructor(parts: ServerParts) {
    this.#parts = parts;
  }

  static async listen(parts: ServerParts): Promise<SystemServer> {
    const server = new SystemServer(parts);
    await once(server.#server.listen(0, LOOPBACK_ADDRESS), 'listening');
    return server;
  }

  get address(): string {
    return `seaworthy://${LOOPBACK_ADDRESS}:${(this.#server.address() as AddressInfo).port}/${this.#secret}`;
  }

  close(): void {
    this.#server.close();
    for (const socket of this.#sockets) socket.destroy();
  }

  #serve(socket: Socket): void {
    const injections = new Map<number, InjectedFault>();
    let queue: Promise<unknown> = Promise.resolve();
    this.#sockets.add(socket.setNoDelay().unref());
    // Heal a connection's faults when it ends, so that the next test file does not find the faults of a file that has
    // crashed.
    const release = (): void => {
      if (!this.#sockets.delete(socket)) return;
      const healed = queue
        .then(async () => injections.size > 0 && (await this.#parts.heal([...injections.values()])))
        .catch(() => undefined);
      this.#healed = this.#healed.then(() => healed);
    };
    // Listen for `end` too, because `close` could come after the first request of the next test file.
    socket.on('error', release).once('end', release).once('close', release);
    createInterface({ input: socket })
      .on('error', () => undefined)
      .on('line', (line) => {
        const request = parseRequest(line);
        if (request?.secret !== this.#secret) return void socket.destroy();
        const answered = this.#answer(request, injections).then((response) =>
          socket.write(`${JSON.stringify(response)}\n`),
        );
        queue = Promise.all([queue, answered]);
      });
  }

  async #answer(request: SystemRequest, injections: Map<number, InjectedFault>): Promise<SystemResponse> {
    const outcome = await this.#call(request, injections).then(
      (result) => ({ result }),
      (error: unknown) => ({
        error: {
          code: error instanceof ChaosError ? error.code : 'environment_failed',
          message: messageOf(error),
        } as const,
      }),
    );
    return { id: request.id, ...outcome, hiddenNames: this.#parts.network.links.hiddenNames.all };
  }

  async #call(request: SystemRequest, injections: Map<number, InjectedFault>): Promise<unknown> {
    const { system, network } = this.#parts;
    switch (request.method) {
      case 'describe':
        // The end of another connection may be among the events of this turn of the event loop.
        await nextTurn();
        await this.#healed;
        return {
          endpoints: system.nodes,
          nodes: network.environment.nodes,
          routes: network.routes,
        } satisfies SystemLayout;
      case 'inject':
        injections.set(request.id, await system.inject(this.#faultOf(request.fault), request.target));
        return request.id;
      case 'heal': {
        const due = [...injections].filter(([id]) => id === (request.injection ?? id));
        await this.#parts.heal(due.map(([, injection]) => injection));
        for (const [id] of due) injections.delete(id);
        return undefined;
      }
      case 'logs':
        return await system.logs(request.name);
    }
  }

  #faultOf(sent: SentFault): string | ListedFault {
    if (typeof sent === 'string') return sent;
    if ('factory' in sent) return factories[sent.factory as keyof typeof factories](sent.options);
    const own = this.#parts.prepared.find((fault) => typeof fault !== 'string' && fault.name === sent.own);
    if (own !== undefined) return own;
    throw new ChaosError(
      'bad_arguments',
      `the fault ${sent.own} runs in the process that started the system: list it there in the option prepare`,
    );
  }
}

function parseRequest(line: string): SystemRequest | undefined {
  try {
    return JSON.parse(line) as SystemRequest;
  } catch {
    return undefined;
  }
}
