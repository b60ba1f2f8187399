// An image's `EXPOSE` does not mean that every service with this image listens, because an API and its worker often
// share an image. A port that only the image declares is therefore a guess. The runner waits for that port while the
// service seems to be starting, and then stops waiting.
import type { ComposeModel, Service } from '../model/compose-model.ts';
import { nodeDependencies } from '../model/node-dependencies.ts';
import type { NodePorts } from '../network/choose-ports.ts';

/**
 * The runner stops waiting for a port when its service has been idle for `idleMs`, and at the latest after `mostMs`.
 */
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
  /** The nodes whose port is declared, or that have been seen to listen on their guessed port. */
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

  /**
   * How long to wait for the node's guessed port. Returns undefined while clients can reach no node at all, in which
   * case the runner must keep waiting.
   */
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
    // An API behind a proxy seldom declares its port. So a node without clients also counts as a worker if another
    // service with the same image has only been seen to listen on the port.
    const isWorker = isPortOfOther || (siblings.length > 0 && !this.#clientNodes.includes(node));
    return isWorker ? PATIENCE.worker : PATIENCE.unknown;
  }

  /** Whether another service depends on the node, or uses one of the node's names as a host name in its settings. */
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

/** A fingerprint of the fields that determine which program a service runs, and with which settings. */
function programOf({ image, entrypoint, command, environment }: Service = {}): string {
  return JSON.stringify([[image], entrypoint, command, environment]);
}
