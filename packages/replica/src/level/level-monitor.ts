import type { Cancel, Clock, ProposalOutcome, ReadOutcome } from '@seaworthy/core';

import { alignedDelay } from '../util/every.ts';

/** Interval for checking the members' levels. */
const CHECK_MS = 200;
/** Delay before a retry after `busy`. */
const RETRY_MS = 1_000;

interface Leader {
  propose(command: Uint8Array, settle: (outcome: ProposalOutcome<unknown>) => void): void;
  read(settle: (outcome: ReadOutcome) => void): void;
}

export interface LevelMonitorOptions {
  readonly clock: Clock;
  /** The newest level that this release knows. */
  readonly newestLevel: number;
  /** The level of the cluster, according to the entries that this member has applied. */
  readonly level: () => number;
  /** The level that all members know. */
  readonly memberLevel: () => number;
  /** The entry that raises the level. */
  readonly levelEntry: (level: number) => Uint8Array;
  /**
   * Creates the entry that puts this leader's settings into effect. It is proposed before the level is raised. Returns
   * null if the settings are already in effect.
   */
  readonly settingsEntry?: () => Uint8Array | null;
  /** Interval for checking the settings once the newest level is reached. Default: they are not checked again. */
  readonly recheckMs?: number | null;
}

/**
 * Runs on the leader, and raises the cluster's level once all members support it. This version gate keeps a rolling
 * upgrade from writing entries that an old member cannot read.
 */
export class LevelMonitor {
  readonly #options: LevelMonitorOptions;
  /** The node while it is the leader; otherwise null. */
  #node: Leader | null = null;
  #cancel: Cancel = () => undefined;
  #isPending = false;

  constructor(options: LevelMonitorOptions) {
    this.#options = options;
  }

  /** Whether a previous leader's settings may still be in force. */
  get isPending(): boolean {
    return this.#isPending;
  }

  /** Call when this node becomes leader. */
  start(node: Leader): void {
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
  #begin(node: Leader): void {
    node.read((outcome) => {
      if (this.#node !== node) return;
      if (outcome.ok) this.#check(node);
      else if (outcome.error.code === 'busy') this.#later(RETRY_MS, () => this.#begin(node));
    });
  }

  #check(node: Leader): void {
    const { newestLevel, memberLevel, levelEntry, settingsEntry, recheckMs = null } = this.#options;
    const level = this.#options.level();
    const settings = settingsEntry?.() ?? null;
    if (settings !== null) return this.#propose(node, settings);
    this.#isPending = false;
    const known = Math.min(newestLevel, memberLevel());
    if (known > level) this.#propose(node, levelEntry(known));
    else if (level < newestLevel) this.#later(CHECK_MS, () => this.#check(node));
    else if (recheckMs !== null)
      this.#later(alignedDelay(this.#options.clock, recheckMs), () => this.#check(node));
  }

  #propose(node: Leader, entry: Uint8Array): void {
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
