import { isFile, messageOf, moment, requestJson } from '@seaworthy/kv-server/live/page';
import { signal } from '@preact/signals';

import type { LiveVerdict } from '../checked-load.ts';
import type { FaultCommand, FaultState } from '../manual-nemesis.ts';

export type FaultStatus = FaultState & {
  readonly verdict: LiveVerdict;
  /** Authorizes fault commands. Each start of the server has a new one. */
  readonly token: string;
};

/** The active faults and the checker's verdict; null while the server does not answer. */
export const faultStatus = signal<FaultStatus | null>(null);
/** Why the last command failed; empty if it did not. */
export const failure = signal('');
/** The number of commands that wait for their response. */
export const pendingCommands = signal(0);

const POLL_MS = 500;
const TIMEOUT_MS = 10_000;

async function refresh(): Promise<void> {
  faultStatus.value = await requestJson<FaultStatus>('storm', {
    signal: AbortSignal.timeout(TIMEOUT_MS),
  }).catch(() => null);
}

/** Keeps {@link faultStatus} up to date. */
export function pollFaultStatus(): void {
  void refresh().then(() => window.setTimeout(pollFaultStatus, POLL_MS));
}

/** Sends a fault command. A failure is shown in {@link failure}. */
export async function injectFault(command: FaultCommand): Promise<void> {
  // The controls are hidden beside a recording, but a step of the lesson may still be under way.
  if (isFile.value) {
    failure.value = 'A fault was left out, because a recording was open.';
    return;
  }
  // Return to the present. A view of the past would not show the effect of the command.
  moment.value = null;
  failure.value = '';
  pendingCommands.value++;
  try {
    await requestJson('storm', {
      method: 'POST',
      headers: { 'x-storm-token': faultStatus.value?.token ?? '' },
      body: JSON.stringify(command),
    });
  } catch (error) {
    failure.value = messageOf(error);
  }
  await refresh();
  pendingCommands.value--;
}
