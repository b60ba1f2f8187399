import { NEWEST_LEVEL } from '../machine/entries/level.ts';
import { sameSettings, settingsAt, type Settings } from '../machine/entries/settings.ts';
import type { KvStateMachine } from '../machine/kv-state-machine.ts';

/**
 * Whether the leader is about to raise the feature level, or to put the settings of the newest level in force, which
 * takes one more entry. `possibleLevel`: the highest level that no member has ruled out. `own`: this node's settings.
 */
export function isLevelDue(
  { level, settings }: Pick<KvStateMachine, 'level' | 'settings'>,
  possibleLevel: number,
  own: Settings,
): boolean {
  if (level < NEWEST_LEVEL) return level < possibleLevel;
  return usesNewestLevel(own) && !usesNewestLevel(settings);
}

function usesNewestLevel(settings: Settings): boolean {
  return !sameSettings(settings, settingsAt(NEWEST_LEVEL - 1, settings));
}
