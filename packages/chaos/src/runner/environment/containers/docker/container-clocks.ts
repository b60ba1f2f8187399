import { awaitSetting, checkClockSetting } from '../../controls/clock/clock-control.ts';
import type { NodeClocks } from '../../controls/clock/node-clocks.ts';
import type { Capability, ClockReading, ClockSetting } from '../../environment.ts';
import type { ContainerSpec, SystemUnderTest } from '../../system.ts';
import { clockFiles, type ClockFiles } from './clock-files.ts';
import type { ContainerNode } from './container-node.ts';

/** What {@link ContainerClocks} needs of its environment. */
export interface ContainerAccess {
  node(id: string): ContainerNode;
  askClock(id: string): Promise<ClockReading>;
}

/** Sets the clocks of containers through a file in each. Only a node's `status` shows whether that has worked. */
export class ContainerClocks implements NodeClocks {
  readonly files: ClockFiles;
  readonly #system: SystemUnderTest;
  readonly #access: ContainerAccess;
  #obstacle: string | undefined;
  #sequence = 0;

  constructor(system: SystemUnderTest, { keepsClocks = false }: ContainerSpec, access: ContainerAccess) {
    this.files = clockFiles(system.runtime, keepsClocks);
    this.#system = system;
    this.#access = access;
    if (keepsClocks) this.#obstacle = `the runner does not control the clocks of ${system.name}`;
  }

  capability(fault: 'clock-wall' | 'clock-monotonic'): Capability {
    if (fault === 'clock-monotonic' && !this.files.setsMonotonic)
      return { available: false, reason: `the monotonic clock of ${this.#system.name} cannot be set` };
    return this.#obstacle === undefined ? { available: true } : { available: false, reason: this.#obstacle };
  }

  /** Finds out whether the running nodes have libfaketime, and which copy of it they need. */
  async verify(
    nodes: readonly ContainerNode[],
    awaitStart: (node: ContainerNode) => Promise<void>,
  ): Promise<void> {
    const { needs } = this.files;
    if (needs.length === 0) return;
    const found = await Promise.all(nodes.map((node) => node.hasAny(needs)));
    if (found.includes(false)) this.#obstacle = 'the image has no libfaketime';
    else await Promise.all(nodes.map((node) => node.chooseLibrary(() => awaitStart(node))));
  }

  async set(id: string, setting: ClockSetting): Promise<void> {
    checkClockSetting(setting);
    const node = this.#access.node(id);
    const sinceMs = Date.now();
    const { path, text } = this.files.file(setting, ++this.#sequence, sinceMs);
    await node.write(path, text);
    if (node.isResponsive) await awaitSetting(() => this.read(id), setting, sinceMs, this.files.settleMs);
  }

  async read(id: string): Promise<ClockReading> {
    return await this.#access.askClock(id);
  }
}
