import type {
  Bypass,
  Capability,
  LinkTraffic,
  ClockReading,
  ClockSetting,
  Environment,
  FaultClass,
  Link,
  NodeAddress,
} from '../../environment/environment.ts';
import type { SystemUnderTest } from '../../environment/system.ts';

/** A fake environment that only records what was done to it. The test advances its time. */
export class ScriptedEnvironment implements Environment {
  readonly name = 'local';
  readonly description = 'scripted';
  nodes: readonly NodeAddress[] = ['n1', 'n2', 'n3', 'n4', 'n5'].map(addressOf);
  readonly down = new Set<string>();
  readonly paused = new Set<string>();
  readonly skewed = new Map<string, ClockSetting>();
  readonly unavailable = new Set<FaultClass>();
  /** Calls that fail, as `method node`. */
  readonly failing = new Set<string>();
  leader: string | undefined = 'n3';
  links: readonly Link[] = [];
  /** If set, cuts are recorded but let all traffic through. */
  leaky = false;
  /** Whether the nodes currently use a link. Each link in use carries 1,000 bytes between two cuts. */
  sends: (link: Link) => boolean = () => true;
  bypasses?: () => Promise<readonly Bypass[] | undefined>;
  /** Whether a leader that is cut off steps down. */
  feels = true;
  /** How far each node's monotonic clock was moved forward. A monotonic clock never moves back. */
  readonly gained = new Map<string, number>();
  #skewedAtMs = 0;

  system: SystemUnderTest = {
    name: 'scripted',
    electionTimeoutMs: 500,
    runtime: 'node',
    command: () => ({ argv: [] }),
    status: async (clientUrl) => {
      const node = clientUrl.slice('scripted:'.length);
      if (this.down.has(node) || this.paused.has(node)) throw new Error('no answer');
      const leads = node === this.leader && !this.#isAlone(node);
      return { node, role: leads ? 'leader' : 'follower', term: 1 };
    },
  };

  capability(fault: FaultClass): Capability {
    return this.unavailable.has(fault)
      ? { available: false, reason: `no ${fault} here` }
      : { available: true };
  }

  start = (): Promise<void> => Promise.resolve();
  stop = (): Promise<void> => Promise.resolve();
  logFile = (node: string): string => `${node}.log`;

  async kill(node: string): Promise<void> {
    this.#mayFail(`kill ${node}`);
    this.down.add(node);
  }

  async restart(node: string): Promise<void> {
    this.#mayFail(`restart ${node}`);
    this.down.delete(node);
  }

  async pause(node: string): Promise<void> {
    this.paused.add(node);
  }

  async resume(node: string): Promise<void> {
    this.paused.delete(node);
  }

  async cut(links: readonly Link[]): Promise<void> {
    this.#mayFail('cut');
    this.links = links;
  }

  async witness(): Promise<ReadonlyMap<string, LinkTraffic>> {
    const up = this.nodes.map(({ id }) => id).filter((id) => !this.down.has(id));
    const used = up
      .flatMap((from) => up.map((to) => ({ from, to })))
      .filter((link) => link.from !== link.to && this.sends(link));
    const carried = (link: Link): LinkTraffic =>
      this.#passes(link) ? { arrived: 1000, lost: 0 } : { arrived: 0, lost: 1000 };
    return new Map(used.map((link) => [`${link.from}>${link.to}`, carried(link)]));
  }

  async probe(link: Link): Promise<boolean | undefined> {
    if (this.down.has(link.to)) return undefined;
    return this.#passes(link);
  }

  async setClock(node: string, setting: ClockSetting): Promise<void> {
    this.skewed.set(node, setting);
    this.#skewedAtMs = performance.now();
    if (setting.clocks === 'wall') return;
    this.gained.set(node, (this.gained.get(node) ?? 0) + Math.max(0, setting.offsetMs));
  }

  async resetClock(node: string): Promise<void> {
    this.skewed.delete(node);
  }

  async readClock(node: string): Promise<ClockReading> {
    const { offsetMs = 0, rate = 1 } = this.skewed.get(node) ?? {};
    const driftMs = Math.round((rate - 1) * (performance.now() - this.#skewedAtMs));
    const monotonicOffsetMs = (this.gained.get(node) ?? 0) + driftMs;
    return { wallOffsetMs: offsetMs + driftMs, monotonicOffsetMs, uncertaintyMs: 1 };
  }

  get isWhole(): boolean {
    const isUp = this.nodes.every(({ id }) => !this.down.has(id));
    return isUp && this.paused.size + this.skewed.size + this.links.length === 0;
  }

  #passes(link: Link): boolean {
    return this.leaky || !this.links.some(({ from, to }) => from === link.from && to === link.to);
  }

  #isAlone(node: string): boolean {
    if (!this.feels || this.nodes.length < 2) return false;
    return this.nodes.every(
      ({ id }) => id === node || this.links.some(({ from, to }) => from === node && to === id),
    );
  }

  #mayFail(call: string): void {
    if (this.failing.has(call)) throw new Error(`${call} failed`);
  }
}

export function addressOf(id: string): NodeAddress {
  return { id, clientUrl: `scripted:${id}` };
}
