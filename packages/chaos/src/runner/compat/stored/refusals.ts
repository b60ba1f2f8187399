// The histories of 0.3.0 and earlier do not declare which results are refusals. Only the names of their functions tell.
import type { RunStart } from '../../history/run-notes.ts';

export function refusalsOf(run: RunStart | undefined): NonNullable<RunStart['refusals']> {
  return run?.refusals ?? { cas: false, acquire: false, dequeue: null };
}
