import { AssertionWatch } from '../../assertions/assertion-watch.ts';
import type { Environment } from '../../environment/environment.ts';
import { timeOfOffset } from '../../environment/logs/stamps.ts';
import type { Recorder } from '../../history/recorder.ts';
import type { RunFolder } from '../storing/run-folder.ts';

/** Records each assertion that fails in the history, until the watch is finished. */
export function recordAssertions(
  environment: Environment,
  recorder: Recorder,
  folder: RunFolder,
): AssertionWatch {
  return new AssertionWatch(
    environment,
    (failure) => recorder.note(failure),
    (node, offset) => timeOfOffset(folder.logFile(node), offset),
  );
}
