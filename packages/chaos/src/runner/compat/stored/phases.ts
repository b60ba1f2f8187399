// A note of a phase has the phase as a field. Those of older histories name it only in their description.
import type { HistoryEvent } from '../../history/event.ts';
import { noteOf, type Phase, PHASES } from '../../history/run-notes.ts';

/** The phase that begins with the event, if one does. */
export function phaseOf(event: HistoryEvent): Phase | undefined {
  const note = noteOf(event);
  if (note?.kind !== 'phase') return undefined;
  return note.phase ?? PHASES.find((phase) => note.description.startsWith(`${phase}:`));
}
