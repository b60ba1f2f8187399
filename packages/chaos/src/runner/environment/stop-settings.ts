export const STOP_SIGNALS = [
  'SIGTERM',
  'SIGINT',
  'SIGQUIT',
  'SIGHUP',
  'SIGUSR1',
  'SIGUSR2',
  'SIGWINCH',
] as const;

export interface StopSettings {
  /** The signal that asks a node to shut down. Default `SIGTERM`. A compose service has its `stop_signal` instead. */
  readonly stopSignal: (typeof STOP_SIGNALS)[number];
  /** How long it may then take before it is killed. Default 10,000. A compose service has its `stop_grace_period` instead. */
  readonly stopGraceMs: number;
}

/** The defaults are those of Docker. */
export function stopSettingsOf({
  stopSignal = 'SIGTERM',
  stopGraceMs = 10_000,
}: Partial<StopSettings> = {}): StopSettings {
  return { stopSignal, stopGraceMs };
}
