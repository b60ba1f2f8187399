import type { FaultRecord } from '../history/event.ts';
import { Recorder } from '../history/recorder.ts';
import type { RunStart } from '../history/run-notes.ts';
import { RunView } from './run-view.ts';

/**
 * Creates a history that is in its main phase, together with its view. The test sets the history's time, in seconds.
 */
export function recordedView(given: Partial<RunStart> = {}): {
  view: RunView;
  run: RunStart;
  at: (seconds: number) => Recorder;
} {
  let nowNs = 0;
  const [recorder, view] = [new Recorder(null, () => BigInt(nowNs)), new RunView()];
  recorder.subscribe((event) => view.observe(event));
  const run: RunStart = {
    workload: 'mine',
    reads: [],
    refusals: {},
    hasOwnGenerator: false,
    demandsService: true,
    electionTimeoutMs: 0,
    nodes: ['n1', 'n2', 'n3'],
    leadership: 'elected',
    recoveryMs: 10_000,
    waived: [],
    ...given,
  };
  recorder.note({ kind: 'phase', description: '', phase: 'set-up', run });
  recorder.note({ kind: 'phase', description: '', phase: 'main' });
  const at = (seconds: number): Recorder => {
    nowNs = Math.round(seconds * 1e9);
    return recorder;
  };
  return { view, run, at };
}

export function faultOf(fields: Partial<FaultRecord>): FaultRecord {
  return { id: 'f1', kind: 'mine', nodes: [], description: 'my fault', status: 'installed', ...fields };
}
