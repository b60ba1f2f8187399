import type { Cancel, Clock } from '@seaworthy/core';

import { encodeLevel, NEWEST_LEVEL } from '../../machine/entries/level.ts';
import { encodeSettings, sameSettings, settingsAt, type Settings } from '../../machine/entries/settings.ts';
import type { KvStateMachine } from '../../machine/kv-state-machine.ts';
import type { KvNode } from '../kv-node.ts';

/** Between two looks at what the members know. */
const CHECK_MS = 200;
/** Between two looks at whether the members have changed, or their memory. */
const REFIT_MS = 1_000;
/** After something else was in the way. */
const RETRY_MS = 1_000;

export interface FeatureLevelMonitorOptions {
  readonly stateMachine: KvStateMachine;
  readonly clock: Clock;
  /** What this node proposes for all replicas whenever it leads. */
  readonly settings: Settings;
  /** Fills in the limits that follow from the members as they are now. Default: `settings` hold as they are. */
  readonly fitSettings?: ((settings: Settings) => Settings) | undefined;
  /** The feature level that all members know. */
  readonly memberLevel: () => number;
}

/** What a leader sees to: that its settings hold for all replicas, and that the cluster uses what all members know. */
export class FeatureLevelMonitor {
  readonly #options: FeatureLevelMonitorOptions;
  /** The node, as long as it leads. */
  #node: KvNode | null = null;
  #cancel: Cancel = () => undefined;
  #isPending = false;

  constructor(options: FeatureLevelMonitorOptions) {
    this.#options = options;
  }

  /** Whether the settings of another leader may still hold. */
  get isPending(): boolean {
    return this.#isPending;
  }

  /** This node leads. */
  start(node: KvNode): void {
    this.stop();
    this.#node = node;
    this.#isPending = true;
    this.#begin(node);
  }

  stop(): void {
    this.#node = null;
    this.#isPending = false;
    this.#cancel();
  }

  /** Everything that was committed before is applied here first. */
  #begin(node: KvNode): void {
    node.read((outcome) => {
      if (this.#node !== node) return;
      if (outcome.ok) this.#check(node);
      else if (outcome.error.code === 'busy') this.#later(RETRY_MS, () => this.#begin(node));
    });
  }

  #check(node: KvNode): void {
    const { stateMachine, settings, fitSettings, memberLevel } = this.#options;
    const { level } = stateMachine;
    const wanted = settingsAt(level, fitSettings?.(settings) ?? settings);
    if (!sameSettings(stateMachine.settings, wanted)) return this.#propose(node, encodeSettings(wanted));
    this.#isPending = false;
    const known = Math.min(NEWEST_LEVEL, memberLevel());
    if (known > level) this.#propose(node, encodeLevel(known));
    else if (level < NEWEST_LEVEL) this.#later(CHECK_MS, () => this.#check(node));
    else if (fitSettings !== undefined) this.#later(REFIT_MS, () => this.#check(node));
  }

  #propose(node: KvNode, entry: Uint8Array): void {
    node.propose(entry, (outcome) => {
      if (this.#node !== node) return;
      // With any other error this node leads no more, and its successor sees to it.
      if (outcome.ok) this.#check(node);
      else if (outcome.error.code === 'busy') this.#later(RETRY_MS, () => this.#check(node));
    });
  }

  #later(delayMs: number, run: () => void): void {
    this.#cancel = this.#options.clock.schedule(delayMs, run);
  }
}
