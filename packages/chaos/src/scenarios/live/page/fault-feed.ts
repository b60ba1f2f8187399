import { requestJson, messageOf } from '@seaworthy/kv-server/live/page';
import { signal } from '@preact/signals';

import type { LiveVerdict } from '../checked-load.ts';
import type { FaultCommand, FaultState } from '../manual-nemesis.ts';

export type FaultStatus = FaultState & { readonly verdict: LiveVerdict };

/** What is done to the cluster, and what the checker says; null before the first answer. */
export const faultStatus = signal<FaultStatus | null>(null);
/** What is under way, or why it failed. */
export const statusMessage = signal('');

const token = document.querySelector('meta[name=storm]')?.getAttribute('content') ?? '';
const POLL_MS = 500;

async function refresh(): Promise<void> {
  faultStatus.value = await requestJson<FaultStatus>('storm');
}

/** Keeps the weather new. */
export function pollFaultStatus(): void {
  window.setInterval(() => void refresh().catch(() => undefined), POLL_MS);
}

/** Does something to the cluster; says whether it was done. */
export async function injectFault(command: FaultCommand): Promise<boolean> {
  statusMessage.value = '…';
  try {
    await requestJson('storm', {
      method: 'POST',
      headers: { 'x-storm-token': token },
      body: JSON.stringify(command),
    });
    statusMessage.value = '';
  } catch (error) {
    statusMessage.value = messageOf(error);
  }
  await refresh().catch(() => undefined);
  return statusMessage.value === '';
}
