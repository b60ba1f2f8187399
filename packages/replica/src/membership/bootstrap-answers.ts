// The answers that a node collects in one round of its bootstrap, and their summaries.
import type { PeerInfo } from './peer-requests.ts';

export interface Responder {
  readonly address: string;
  readonly who: PeerInfo;
}

export interface Unreachable {
  readonly address: string;
  /** A sentence that names the address. */
  readonly why: string;
}

export function directoryIdsOf(
  { name, directoryId }: { readonly name: string; readonly directoryId: string },
  others: readonly Responder[],
): Readonly<Record<string, string>> {
  const withoutData = others.filter(({ who }) => who.place === null);
  return Object.fromEntries([
    ...withoutData.map(({ who }) => [who.name, who.life] as const),
    [name, directoryId],
  ]);
}

export function sorted(directoryIds: Readonly<Record<string, string>>): string {
  return JSON.stringify(Object.entries(directoryIds).sort(([a], [b]) => (a < b ? -1 : 1)));
}

export function describe(silent: readonly Unreachable[], others: readonly Responder[]): string {
  const empty = others.map(({ address, who }) => `${who.name} at ${address} has no data either`);
  return [...silent.map(({ why }) => why), ...empty].join('; ');
}

export function describeMode(mode: PeerInfo['party']): string {
  if (mode === null) return 'to be added to a cluster';
  if (typeof mode !== 'number') return mode.join(', ');
  return mode === 1 ? '1 node' : `${mode} nodes`;
}
