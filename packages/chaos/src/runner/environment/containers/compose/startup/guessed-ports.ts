// An image's `EXPOSE` does not say that every service of this image listens: an API and its worker often share one. So a port
// that only the image names is a guess. The runner waits for it while the service seems to be starting, and then gives it up.
import type { ComposeModel, Service } from '../model/compose-model.ts';
import { nodeDependencies } from '../model/node-dependencies.ts';
import type { NodePorts } from '../network/choose-ports.ts';

/** A port is given up when its service has been idle for `idleMs`, and at the latest after `mostMs`. */
export interface Patience {
  readonly idleMs: number;
  readonly mostMs: number;
}

const PATIENCE = {
  worker: { idleMs: 3000, mostMs: 20_000 },
  unknown: { idleMs: 10_000, mostMs: 40_000 },
  server: { idleMs: 30_000, mostMs: 60_000 },
} as const satisfies Record<string, Patience>;

/** Decides during a start which guessed ports are still awaited. */
export class GuessedPorts {
  readonly #model: ComposeModel;
  readonly #ports: ReadonlyMap<string, NodePorts>;
  readonly #clientNodes: readonly string[];
  /** The nodes whose port is declared, or has been seen to listen. */
  readonly #servers: Set<string>;

  /** `clientNodes` are those that clients connect to. */
  constructor(model: ComposeModel, ports: ReadonlyMap<string, NodePorts>, clientNodes: readonly string[]) {
    this.#model = model;
    this.#ports = ports;
    this.#clientNodes = clientNodes;
    this.#servers = new Set(
      [...ports].flatMap(([id, { named, isGuessed }]) => (named.length > 0 && !isGuessed ? id : [])),
    );
  }

  confirm(node: string): void {
    this.#servers.add(node);
  }

  /** Undefined while the port must not be given up, because clients could then reach no node. */
  patienceWith(node: string): Patience | undefined {
    if (!this.#clientNodes.some((id) => this.#servers.has(id))) return undefined;
    const { services } = this.#model;
    const portOf = (id: string): number | undefined => this.#ports.get(id)?.named[0]?.port;
    const siblings = [...this.#servers].filter(
      (id) => services[id]?.image === services[node]?.image && portOf(id) === portOf(node),
    );
    if (siblings.some((id) => programOf(services[id]) === programOf(services[node]))) return PATIENCE.server;
    const isPortOfOther = siblings.some((id) => this.#ports.get(id)?.isGuessed !== true);
    if (this.#isNeeded(node)) return isPortOfOther ? PATIENCE.unknown : PATIENCE.server;
    // An API behind a proxy seldom declares its port, so it is enough that a sibling has been seen to listen on it.
    const isWorker = isPortOfOther || (siblings.length > 0 && !this.#clientNodes.includes(node));
    return isWorker ? PATIENCE.worker : PATIENCE.unknown;
  }

  /** Whether another service depends on the node, or has one of its names as a host in its settings. */
  #isNeeded(node: string): boolean {
    const { services } = this.#model;
    const aliases = Object.values(services[node]?.networks ?? {}).flatMap((one) => one?.aliases ?? []);
    const name = `(${[node, ...aliases].map((each) => each.replaceAll(/[^\w-]/g, '.')).join('|')})`;
    const host = new RegExp(`(//|@)${name}[/:"]|[^\\w.-]${name}:\\d|(":"|,)${name}[,"]`);
    return Object.keys(services).some(
      (other) =>
        programOf(services[other]) !== programOf(services[node]) &&
        (nodeDependencies(this.#model, other, [node]).has(node) || host.test(programOf(services[other]))),
    );
  }
}

/** What decides which program a service runs, and with which settings. */
function programOf({ image, entrypoint, command, environment }: Service = {}): string {
  return JSON.stringify([[image], entrypoint, command, environment]);
}
