import { ask, messageOf } from '@seaworthy/kv-server/live/page';
import { signal } from '@preact/signals';

import type { Verdict } from '../checked-load.ts';
import type { Deed, StormState } from '../manual-nemesis.ts';

export type Weather = StormState & { readonly verdict: Verdict };

/** What is done to the cluster, and what the checker says; null before the first answer. */
export const weather = signal<Weather | null>(null);
/** What is under way, or why it failed. */
export const said = signal('');

const token = document.querySelector('meta[name=storm]')?.getAttribute('content') ?? '';
const LOOK_MS = 500;

async function look(): Promise<void> {
  weather.value = await ask<Weather>('storm');
}

/** Keeps the weather new. */
export function watchWeather(): void {
  window.setInterval(() => void look().catch(() => undefined), LOOK_MS);
}

/** Does something to the cluster; says whether it was done. */
export async function hurt(deed: Deed): Promise<boolean> {
  said.value = '…';
  try {
    await ask('storm', { method: 'POST', headers: { 'x-storm-token': token }, body: JSON.stringify(deed) });
    said.value = '';
  } catch (error) {
    said.value = messageOf(error);
  }
  await look().catch(() => undefined);
  return said.value === '';
}
