import { existsSync } from 'node:fs';

import {
  awaitSetting,
  checkClockSetting,
  HOST_CLOCK,
  readShimmedClock,
  readTakenSetting,
  shimSetting,
} from '../controls/clock/clock-control.ts';
import type { NodeClocks } from '../controls/clock/node-clocks.ts';
import type { Capability, Caveat, ClockReading, ClockSetting } from '../environment.ts';
import { replaceFile } from './replace-file.ts';

/** What {@link ShimmedClocks} needs of the local environment. */
export interface ShimAccess {
  /** The file that the node's module follows. */
  clockFile(node: string): string;
  /** Whether the node runs and is not paused. */
  isAwake(node: string): boolean;
  askClock(node: string): Promise<ClockReading>;
}

const SETTING_MS = 1000;
const NOT_LOADED = "it is not a Node.js program, or has lost the runner's NODE_OPTIONS";

/** Sets both clocks of a system with `runtime: 'node'`, through the module that each of its nodes is given. */
export class ShimmedClocks implements NodeClocks {
  readonly caveats: readonly Caveat[] = [];
  readonly wasLoaded: boolean = true;
  readonly #access: ShimAccess;
  readonly #prepared = new Set<string>();
  #sequence = 0;

  constructor(access: ShimAccess) {
    this.#access = access;
  }

  /**
   * Such a system may still have a service in another language, such as its database. If no node has confirmed a
   * setting, the nodes may merely lack the right to write the confirmation.
   */
  capability(_: unknown, node?: string): Capability {
    const hasLoaded = (one: string): boolean => existsSync(`${this.#access.clockFile(one)}.taken`);
    return node === undefined || hasLoaded(node) || ![...this.#prepared].some(hasLoaded)
      ? { available: true }
      : { available: false, reason: `the clock of ${node} cannot be set: ${NOT_LOADED}` };
  }

  /** Call it before each start of a node. The module confirms each setting, so this one shows which nodes load it. */
  async prepare(node: string): Promise<void> {
    if (!this.#prepared.has(node)) await this.#write(node, HOST_CLOCK, Date.now());
  }

  async set(node: string, setting: ClockSetting): Promise<void> {
    checkClockSetting(setting);
    const sinceMs = Date.now();
    await this.#write(node, setting, sinceMs);
    if (this.#access.isAwake(node)) await awaitSetting(() => this.read(node), setting, sinceMs, SETTING_MS);
  }

  async read(node: string): Promise<ClockReading> {
    const file = this.#access.clockFile(node);
    return await readShimmedClock(this.#access.askClock(node), () => readTakenSetting(file));
  }

  async #write(node: string, setting: ClockSetting, sinceMs: number): Promise<void> {
    const file = this.#access.clockFile(node);
    this.#prepared.add(node);
    await replaceFile(file, shimSetting(setting, ++this.#sequence, sinceMs));
  }
}
