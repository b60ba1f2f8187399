import { sameSettings, settingsAt, type Settings } from '../machine/entries/settings.ts';
import type { KvStateMachine } from '../machine/kv-state-machine.ts';

/** The newest feature level that introduced new settings. */
const SETTINGS_LEVEL = 5;

/**
 * Whether the leader is about to raise the feature level, or to activate the newest settings. Activating them takes one
 * more log entry after the level has risen. `possibleLevel` is the highest level that no member has ruled out, and
 * `own` holds this node's settings.
 */
export function isLevelDue(
  { level, settings }: Pick<KvStateMachine, 'level' | 'settings'>,
  possibleLevel: number,
  own: Settings,
): boolean {
  if (level < possibleLevel) return true;
  return level >= SETTINGS_LEVEL && usesNewestSettings(own) && !usesNewestSettings(settings);
}

function usesNewestSettings(settings: Settings): boolean {
  return !sameSettings(settings, settingsAt(SETTINGS_LEVEL - 1, settings));
}
