import type { Cancel, Clock } from '@seaworthy/core';

import { encodeLevel, NEWEST_LEVEL } from '../../machine/entries/level.ts';
import { encodeSettings, sameSettings, settingsAt, type Settings } from '../../machine/entries/settings.ts';
import type { KvStateMachine } from '../../machine/kv-state-machine.ts';
import type { KvNode } from '../kv-node.ts';

/** Interval for checking the members' feature levels. */
const CHECK_MS = 200;
/** Interval for checking whether the members or their memory have changed. */
const REFIT_MS = 1_000;
/** Delay before a retry after `busy`. */
const RETRY_MS = 1_000;

export interface FeatureLevelMonitorOptions {
  readonly stateMachine: KvStateMachine;
  readonly clock: Clock;
  /** What this node proposes for all replicas whenever it leads. */
  readonly settings: Settings;
  /** Fills in the limits that depend on the current members. Default: `settings` apply unchanged. */
  readonly fitSettings?: ((settings: Settings) => Settings) | undefined;
  /** The feature level that all members know. */
  readonly memberLevel: () => number;
}

/**
 * Runs on the leader: replicates its settings, and raises the cluster's feature level once all members
 * support it. This version gate keeps a rolling upgrade from writing entries that an old member cannot read.
 */
export class FeatureLevelMonitor {
  readonly #options: FeatureLevelMonitorOptions;
  /** The node, as long as it leads. */
  #node: KvNode | null = null;
  #cancel: Cancel = () => undefined;
  #isPending = false;

  constructor(options: FeatureLevelMonitorOptions) {
    this.#options = options;
  }

  /** Whether a previous leader's settings may still be in force. */
  get isPending(): boolean {
    return this.#isPending;
  }

  /** Call when this node becomes leader. */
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

  /** Starts with a read barrier, so that the comparison sees all committed settings. */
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
      // Any other error means that this node lost leadership; the next leader takes over.
      if (outcome.ok) this.#check(node);
      else if (outcome.error.code === 'busy') this.#later(RETRY_MS, () => this.#check(node));
    });
  }

  #later(delayMs: number, run: () => void): void {
    this.#cancel = this.#options.clock.schedule(delayMs, run);
  }
}
