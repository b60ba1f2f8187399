import type { DefectName } from '../defects.ts';

/** How soon another node takes over from a lost primary: within a second, after ten seconds, or never. */
export type Failover = 'fast' | 'slow' | 'never';

export interface ClusterSettings {
  /** The node that leads whenever it can. */
  readonly primary: string;
  readonly failover: Failover;
  readonly defect?: { readonly name: DefectName; readonly node: string };
}

export interface NodeSettings extends ClusterSettings {
  readonly id: string;
  readonly peers: readonly string[];
}

/** The period of heartbeats and of all other timed work. */
export const TICK_MS = 100;

export function hasDefect({ id, defect }: NodeSettings, name: DefectName): boolean {
  return defect?.node === id && defect.name === name;
}
