import { connect, type Socket } from 'node:net';
import { createInterface } from 'node:readline';

import { ChaosError } from '../../errors.ts';
import { showValue } from '../../util/show-value.ts';
import { ClientNetwork } from '../clients/network/client-network.ts';
import { LOOPBACK_ADDRESS, type Endpoint } from '../environment/endpoint.ts';
import type { Environment } from '../environment/environment.ts';
import { defineFault, type FaultDefinition, type ListedFault } from '../nemesis/interface/define-fault.ts';
import { recipeOf } from '../nemesis/interface/recipes.ts';
import { nodesNamed, WHERE_OPTIONS_GO, type FaultTarget } from './aim-fault.ts';
import { bindMethods, warnOfSurplus, type InjectedFault, type RunningSystem } from './running-system.ts';
import type { SentFault, SystemCall, SystemLayout, SystemResponse } from './system-server.ts';

const ADDRESS = /^seaworthy:\/\/127\.0\.0\.1:([1-9]\d{0,4})\/([\da-f]{32})$/;

/**
 * Uses a system that another process has started, such as a global set-up. `address` is the result of its `share()`. Here
 * `heal()` and `stop()` undo only the faults of this connection, and the system keeps running.
 */
export function connectSystem<Port extends string = string>(
  address: string | undefined,
): Promise<RunningSystem<Port>>;
export async function connectSystem(
  address: string | undefined,
  ...surplus: unknown[]
): Promise<RunningSystem> {
  warnOfSurplus('connectSystem', surplus, 'options belong to startSystem');
  const [whole, port, secret] = ADDRESS.exec(String(address)) ?? [];
  if (whole === undefined || secret === undefined || Number(port) > 65_535)
    throw new ChaosError(
      'bad_arguments',
      `connectSystem: expected the result of share(), found ${showValue(address)}`,
    );
  const system = new ConnectedSystem(
    whole,
    connect({ host: LOOPBACK_ADDRESS, port: Number(port), noDelay: true }),
    secret,
  );
  await system.open();
  return system;
}

class ConnectedSystem implements RunningSystem {
  readonly #address: string;
  readonly #socket: Socket;
  readonly #secret: string;
  readonly #pending = new Map<number, (response: SystemResponse | undefined) => void>();
  #layout: SystemLayout = { endpoints: [], nodes: [], routes: [] };
  #network: ClientNetwork | undefined;
  #count = 0;
  #stopping: Promise<void> | undefined;

  constructor(address: string, socket: Socket, secret: string) {
    this.#address = address;
    this.#socket = socket;
    this.#secret = secret;
    bindMethods(this);
    socket
      .on('error', () => undefined)
      .once('close', () => this.#pending.forEach((settle) => settle(undefined)));
    createInterface({ input: socket })
      .on('error', () => undefined)
      .on('line', (line) => {
        try {
          const response = JSON.parse(line) as SystemResponse;
          this.#pending.get(response.id)?.(response);
        } catch {
          // Another program has taken the port of a system that has stopped.
          socket.destroy();
        }
      });
  }

  get nodes(): readonly Endpoint[] {
    return this.#layout.endpoints;
  }

  async open(): Promise<void> {
    this.#layout = (await this.#call({ method: 'describe' })) as SystemLayout;
    const { nodes, routes } = this.#layout;
    // A network without proxies of its own reads only these two fields. It resolves the nodes' own names to their
    // ports.
    this.#network = new ClientNetwork({ nodes, routes } as Environment, false);
    await this.#network.open();
  }

  node(name: string, ...surplus: unknown[]): Endpoint {
    warnOfSurplus('node', surplus);
    const [first] = nodesNamed(this.#layout, name);
    return this.nodes.find(({ id }) => id === first) as Endpoint;
  }

  async inject(
    fault: string | ListedFault,
    target?: FaultTarget,
    ...surplus: unknown[]
  ): Promise<InjectedFault> {
    warnOfSurplus('inject', surplus, WHERE_OPTIONS_GO);
    const injection = (await this.#call({ method: 'inject', fault: toSend(fault), target })) as number;
    const heal = (): Promise<void> => this.#heal({ injection });
    return { heal, [Symbol.asyncDispose]: heal };
  }

  async heal(...surplus: unknown[]): Promise<void> {
    warnOfSurplus('heal', surplus);
    await this.#heal({});
  }

  async logs(name: string, ...surplus: unknown[]): Promise<string> {
    warnOfSurplus('logs', surplus);
    return (await this.#call({ method: 'logs', name })) as string;
  }

  async share(...surplus: unknown[]): Promise<string> {
    warnOfSurplus('share', surplus);
    return this.#address;
  }

  async stop(...surplus: unknown[]): Promise<void> {
    warnOfSurplus('stop', surplus);
    await (this.#stopping ??= this.#heal({}).finally(async () => {
      this.#socket.destroy();
      await this.#network?.close();
    }));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  /** Once the system has stopped, healing does nothing, just as it does for a system that this process has started. */
  async #heal(which: { readonly injection?: number }): Promise<void> {
    await this.#call({ method: 'heal', ...which }).catch((error: unknown) => {
      if (!this.#socket.destroyed) throw error;
    });
  }

  /** Only a call that is under way keeps the process alive. */
  async #call(call: SystemCall): Promise<unknown> {
    const id = ++this.#count;
    const response = await new Promise<SystemResponse | undefined>((resolve) => {
      if (this.#socket.destroyed) return resolve(undefined);
      this.#pending.set(id, resolve);
      this.#socket.ref().write(`${JSON.stringify({ ...call, id, secret: this.#secret })}\n`);
    });
    this.#pending.delete(id);
    if (this.#pending.size === 0) this.#socket.unref();
    if (response === undefined)
      throw this.#stopping === undefined
        ? new ChaosError(
            'environment_unavailable',
            'the shared system is not running; the process that started it must stay alive until the tests have ended',
          )
        : new ChaosError('interrupted', 'the connection to the system was stopped');
    this.#network?.links.hiddenNames.hide('shared', response.hiddenNames);
    if (response.error !== undefined) throw new ChaosError(response.error.code, response.error.message);
    return response.result;
  }
}

function toSend(fault: string | ListedFault): SentFault {
  if (typeof fault === 'string') return fault;
  return recipeOf(fault) ?? { own: defineFault(fault as FaultDefinition).name };
}
