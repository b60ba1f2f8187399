import type { Clock } from '@seaworthy/core';
import { LevelMonitor } from '@seaworthy/replica/internal';

import { encodeLevel, NEWEST_LEVEL, SERVING_LEVEL } from '../../machine/entries/level.ts';
import { encodeSettings, sameSettings, type Settings } from '../../machine/entries/settings.ts';
import type { KvStateMachine } from '../../machine/kv-state-machine.ts';

/** Interval for checking whether the members or their memory have changed. */
const REFIT_MS = 1_000;

export interface FeatureLevelMonitorOptions {
  readonly stateMachine: KvStateMachine;
  readonly clock: Clock;
  /** The settings that this node proposes for all replicas whenever it is the leader. */
  readonly settings: Settings;
  /** Fills in the limits that depend on the current members. Default: `settings` apply unchanged. */
  readonly fitSettings?: ((settings: Settings) => Settings) | undefined;
  /** The highest feature level that all members support. */
  readonly memberLevel: () => number;
}

/**
 * Runs on the leader: replicates its settings, and raises the cluster's feature level once all members
 * support it.
 */
export class FeatureLevelMonitor extends LevelMonitor {
  constructor({ stateMachine, clock, settings, fitSettings, memberLevel }: FeatureLevelMonitorOptions) {
    super({
      clock,
      newestLevel: NEWEST_LEVEL,
      level: () => stateMachine.level,
      // A member that is down has reported no level. It must not keep the cluster from serving.
      memberLevel: () => Math.max(SERVING_LEVEL, memberLevel()),
      levelEntry: encodeLevel,
      settingsEntry: () => {
        const wanted = fitSettings?.(settings) ?? settings;
        return sameSettings(stateMachine.settings, wanted) ? null : encodeSettings(wanted);
      },
      recheckMs: fitSettings === undefined ? null : REFIT_MS,
    });
  }
}
