import { isFile, messageOf, moment, requestJson } from '@seaworthy/kv-server/live/page';
import { signal } from '@preact/signals';

import type { LiveVerdict } from '../checked-load.ts';
import type { FaultCommand, FaultState } from '../manual-nemesis.ts';

export type FaultStatus = FaultState & { readonly verdict: LiveVerdict };

/** The active faults and the checker's verdict; null before the first response. */
export const faultStatus = signal<FaultStatus | null>(null);
/** Why the last command failed; empty if it did not. */
export const failure = signal('');
/** The number of commands that wait for their response. */
export const pendingCommands = signal(0);

const token = document.querySelector('meta[name=storm]')?.getAttribute('content') ?? '';
const POLL_MS = 500;

async function refresh(): Promise<void> {
  faultStatus.value = await requestJson<FaultStatus>('storm');
}

/** Keeps {@link faultStatus} up to date. */
export function pollFaultStatus(): void {
  window.setInterval(() => void refresh().catch(() => undefined), POLL_MS);
}

/** Sends a fault command. A failure is shown in {@link failure}. */
export async function injectFault(command: FaultCommand): Promise<void> {
  // Return to the present. A view of the past would not show the effect of the command.
  if (!isFile.value) moment.value = null;
  failure.value = '';
  pendingCommands.value++;
  try {
    await requestJson('storm', {
      method: 'POST',
      headers: { 'x-storm-token': token },
      body: JSON.stringify(command),
    });
  } catch (error) {
    failure.value = messageOf(error);
  }
  await refresh().catch(() => undefined);
  pendingCommands.value--;
}
