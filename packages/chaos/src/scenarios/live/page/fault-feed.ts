import { requestJson, messageOf } from '@seaworthy/kv-server/live/page';
import { signal } from '@preact/signals';

import type { LiveVerdict } from '../checked-load.ts';
import type { FaultCommand, FaultState } from '../manual-nemesis.ts';

export type FaultStatus = FaultState & { readonly verdict: LiveVerdict };

/** The active faults and the checker's verdict; null before the first response. */
export const faultStatus = signal<FaultStatus | null>(null);
/** Shows that a command is pending, or why it failed. */
export const statusMessage = signal('');

const token = document.querySelector('meta[name=storm]')?.getAttribute('content') ?? '';
const POLL_MS = 500;

async function refresh(): Promise<void> {
  faultStatus.value = await requestJson<FaultStatus>('storm');
}

/** Keeps {@link faultStatus} up to date. */
export function pollFaultStatus(): void {
  window.setInterval(() => void refresh().catch(() => undefined), POLL_MS);
}

/** Sends a fault command. Resolves with whether it succeeded. */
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
