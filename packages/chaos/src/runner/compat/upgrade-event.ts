import type { FaultFindings, FaultRecord, HistoryEvent, NoteRecord } from '../history/event.ts';
import { noteOf, PHASES } from '../history/run-notes.ts';

/**
 * Where the findings of each fault come from, by fault id: its record has stated them, or they were derived from its
 * `measured` field.
 */
type Sources = Map<string, 'stated' | 'measured'>;

/** Returns a function that converts each event of one history into the form that this release records. */
export function eventUpgrader(): (event: HistoryEvent) => HistoryEvent {
  const sources: Sources = new Map();
  return (event) => {
    if (event.process !== 'nemesis') return event;
    const note = noteOf(event);
    const value = note === undefined ? withFindings(event.value as FaultRecord, sources) : withPhase(note);
    return value === event.value ? event : { ...event, value };
  };
}

/** Older histories name a phase only in the description of its note. */
function withPhase(note: NoteRecord): NoteRecord {
  if (note.kind !== 'phase' || note.phase !== undefined) return note;
  const phase = PHASES.find((name) => note.description.startsWith(`${name}:`));
  return phase === undefined ? note : { ...note, phase };
}

const FINDINGS: readonly string[] = [
  'goesPast',
  'noTraffic',
  'allSilent',
  'bypassed',
  'mayBeBypassed',
  'successor',
  'keepsRole',
  'leadsAsBefore',
  'killedNodes',
] satisfies (keyof FaultFindings)[];

/**
 * Releases up to 0.3.0 stored the findings of a fault in `measured`. The findings in a stop event replace the findings
 * in the start event.
 */
function withFindings(fault: FaultRecord, sources: Sources): FaultRecord {
  const { id, findings, measured } = fault;
  if (findings !== undefined) sources.set(id, 'stated');
  if (measured === undefined || sources.get(id) === 'stated') return fault;
  const found = Object.entries(measured).filter(([name]) => FINDINGS.includes(name));
  if (found.length === 0 && !sources.has(id)) return fault;
  sources.set(id, 'measured');
  return { ...fault, findings: Object.fromEntries(found) };
}
