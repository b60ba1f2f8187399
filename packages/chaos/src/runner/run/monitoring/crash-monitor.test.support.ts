import type { Environment } from '../../environment/environment.ts';
import type { NoteRecord } from '../../history/event.ts';
import { Recorder } from '../../history/recorder.ts';
import { CrashMonitor } from './crash-monitor.ts';

export interface Monitored {
  readonly environment: Environment;
  readonly recorder: Recorder;
  /** The notes so far. */
  readonly crashes: readonly NoteRecord[];
  /** Their descriptions. */
  readonly said: () => string[];
}

export function monitored(environment: Environment, recorder: Recorder = new Recorder(null)): Monitored {
  const crashes: NoteRecord[] = [];
  recorder.subscribe((event) => {
    if (event.process === 'nemesis' && event.value.kind === 'crash') crashes.push(event.value as NoteRecord);
  });
  return {
    recorder,
    crashes,
    said: () => crashes.map(({ description }) => description),
    environment: new CrashMonitor({ environment, recorder }).environment,
  };
}
