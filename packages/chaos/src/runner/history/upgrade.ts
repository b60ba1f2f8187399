// Converts a run that an earlier release stored into the form that the runner writes today, so that no other file
// needs to know the earlier forms. Every reader of a history passes its events through `upgradeHistory`, and `analyze`
// passes `experiment.json` through `upgradeRecord`. `shrink` passes `results.json` through `upgradeResults`. All three
// leave a run in today's form as it is.
//
// One difference cannot be converted. Release 0.1.0 wrote no notes that describe the run, and its histories lack the
// operations that the rules need. They are judged like any other history without such notes.
import { readFile } from 'node:fs/promises';

import { z } from 'zod';

import { ChaosError } from '../../errors.ts';
import { reachesMajority } from './effects.ts';
import type { FaultFindings, FaultRecord, HistoryEvent, NoteRecord, OperationEvent } from './event.ts';
import { REASON_CODES, type ReasonCode } from './reason.ts';
import { noteOf, PHASES, type RunEnd, type RunStart } from './run-notes.ts';
import type { StoredTroubles } from './troubles.ts';
import { isPoll, USUAL_REFUSALS } from './writes.ts';

/** Converts the events of one history, which must come in their order. */
export function* upgradeHistory(events: Iterable<HistoryEvent>): Generator<HistoryEvent> {
  const faults = new FaultUpgrade();
  let succeeded = 0;
  const polling = new Set<number>();
  for (const event of withExcusedCrashes(events)) {
    if (event.process !== 'nemesis') {
      if (event.type === 'invoke' && isPoll(event)) polling.add(event.process);
      else if (!polling.delete(event.process) && event.type === 'ok') succeeded++;
      yield withSince(event);
      continue;
    }
    const note = noteOf(event);
    if (note?.run !== undefined) faults.statesFindings = 'refusals' in note.run;
    const value =
      note === undefined ? faults.upgrade(event.value as FaultRecord, event) : upgradeNote(note, succeeded);
    yield { ...event, value };
  }
}

/**
 * Up to 0.6.0, a run ended with `needs_operator` if the system took no write after a fault on a majority, and the crashes
 * since that fault were no violation. They become excused exits. Only the closing note tells whether that happened, so
 * the events from such a crash onwards are held back.
 */
function* withExcusedCrashes(events: Iterable<HistoryEvent>): Generator<HistoryEvent> {
  const held: HistoryEvent[] = [];
  let [isEarlier, outageAt] = [false, Infinity];
  const isExcusable = (event: HistoryEvent): boolean => {
    const { kind, at = event.time } = noteOf(event) ?? {};
    return kind === 'crash' && at >= outageAt;
  };
  for (const event of events) {
    const { run, end } = noteOf(event) ?? {};
    if (run !== undefined) isEarlier = !('demandsService' in run);
    if (
      isEarlier &&
      event.process === 'nemesis' &&
      event.f === 'start' &&
      reachesMajority(event.value as FaultRecord)
    ) {
      yield* held.splice(0);
      outageAt = event.time;
    }
    if ((end?.troubleCodes as readonly string[] | undefined)?.includes('needs_operator') === true)
      for (const one of held.splice(0))
        yield isExcusable(one) ? ({ ...one, value: { ...noteOf(one), kind: 'exit' } } as HistoryEvent) : one;
    if (held.length > 0 || isExcusable(event)) held.push(event);
    else yield event;
  }
  yield* held;
}

/** Up to 0.4.0, the revision at which a compacted history begins was only in the text of the server's error. */
function withSince(event: OperationEvent): OperationEvent {
  if (event.since !== undefined || event.error === undefined) return event;
  const [, digits] = /^compacted: .*history begins at (\d+)/.exec(event.error) ?? [];
  return digits === undefined ? event : { ...event, since: Number(digits) };
}

function upgradeNote(note: NoteRecord, succeeded: number): NoteRecord {
  const { kind, description, run, end } = note;
  // Release 0.1.0 named a phase only in the description.
  const { phase = kind === 'phase' ? PHASES.find((name) => description.startsWith(`${name}:`)) : undefined } =
    note;
  return {
    ...note,
    ...(phase && { phase }),
    ...(run && { run: { ...RUN_DEFAULTS, ...run } }),
    // Up to 0.3.0, the closing note did not count the operations.
    ...(end && {
      end: { ...end, ...upgradeTroubles(end), succeeded: (end as Partial<RunEnd>).succeeded ?? succeeded },
    }),
  };
}

/** `refusals` is missing up to 0.3.0, `demandsService` up to 0.6.0, and the other fields up to 0.4.0. */
const RUN_DEFAULTS: Partial<RunStart> = {
  refusals: USUAL_REFUSALS,
  hasOwnGenerator: false,
  electionTimeoutMs: 0,
  demandsService: false,
};

/** A code that runs up to 0.6.0 also had, with the code that has the same effect on a verdict today. */
const FORMER_CODES: ReadonlyMap<string, ReasonCode> = new Map([['needs_operator', 'not_recovered']]);

/** The codes that a stored run may contain. */
export const STORED_REASON_CODES: readonly string[] = [...REASON_CODES, ...FORMER_CODES.keys()];

/** Up to 0.2.0, a problem had no code. Nor has a problem that a program passes to `checkRun`. */
export function upgradeTroubles({
  troubles = [],
  troubleCodes = [],
}: Partial<StoredTroubles>): StoredTroubles {
  const codes = troubles.map((sentence, at) => troubleCodes[at] ?? codeOf(sentence));
  return { troubles, troubleCodes: codes.map((code) => FORMER_CODES.get(code) ?? code) };
}

function codeOf(sentence: string): ReasonCode {
  if (sentence.startsWith('a violation may be due to the set-up: ')) return 'doubtful_start';
  return sentence === 'the run was interrupted' ? 'interrupted' : 'run_failed';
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

const UNIT_NS: Readonly<Record<string, number>> = { ms: 1e6, s: 1e9, min: 60e9, h: 3600e9 };
const STEP = /^at ((?:[\d.]+ (?:ms|s|min|h) )+)(.+)$/;

/** Converts the records of the faults of one history. */
class FaultUpgrade {
  /** Set for a history of 0.4.0 or later, in which the names in `measured` have no meaning to the runner. */
  statesFindings = false;
  /** Where the findings of each fault come from, by its id. */
  readonly #sources = new Map<string, 'stated' | 'measured'>();
  readonly #startTimes = new Map<string, number>();

  upgrade(fault: FaultRecord, { f, time }: HistoryEvent): FaultRecord {
    if (f === 'start') this.#startTimes.set(fault.id, time);
    const found = this.statesFindings ? fault : this.#withFindings(fault);
    return this.#withSteps(found, f === 'stop' ? time : Infinity);
  }

  /** Up to 0.3.0, the findings were in `measured`. The findings of a stop event replace those of the start event. */
  #withFindings(fault: FaultRecord): FaultRecord {
    const { id, findings, measured } = fault;
    if (findings !== undefined) this.#sources.set(id, 'stated');
    if (measured === undefined || this.#sources.get(id) === 'stated') return fault;
    const found = Object.entries(measured).filter(([name]) => FINDINGS.includes(name));
    if (found.length === 0 && !this.#sources.has(id)) return fault;
    this.#sources.set(id, 'measured');
    return { ...fault, findings: Object.fromEntries(found) };
  }

  /** The steps of a sequence used to be only in the text of `evidence`, with rounded times since its start. */
  #withSteps(fault: FaultRecord, endTime: number): FaultRecord {
    const { id, evidence = '', measured } = fault;
    if (fault.steps !== undefined || measured?.['steps'] === undefined) return fault;
    const steps = evidence.split('; ').flatMap((text) => {
      const [, since = '', description] = STEP.exec(text) ?? [];
      if (description === undefined) return [];
      const time = [...since.matchAll(/(\S+) (\S+) /g)].reduce(
        (sum, [, count, unit = '']) => sum + Number(count) * (UNIT_NS[unit] ?? 0),
        this.#startTimes.get(id) ?? 0,
      );
      return [{ time: Math.min(time, endTime), description }];
    });
    return steps.length === 0 ? fault : { ...fault, steps };
  }
}

/** The fields of `experiment.json` whose meaning has changed. */
interface StoredRecord extends Partial<StoredTroubles> {
  readonly nemeses: readonly string[];
  readonly demandsEveryKind?: boolean;
  readonly afterOutage?: string;
  readonly caveats?: readonly string[];
}

/** Converts the contents of `experiment.json`, given the faults and the closing note of the run's history. */
export function upgradeRecord<Stored extends StoredRecord>(
  record: Stored,
  faults: readonly FaultRecord[],
  end: RunEnd | undefined,
): Stored & StoredTroubles {
  const { nemeses, demandsEveryKind = false, afterOutage, caveats = [] } = record;
  const injected = new Set(faults.filter(({ status }) => status !== 'skipped').map(({ kind }) => kind));
  return {
    ...record,
    ...upgradeTroubles(record),
    // Without `demandsEveryKind`, the record lists all planned kinds, whether or not they were requested. Only the
    // injected kinds are then required, or all kinds if none was injected.
    nemeses: demandsEveryKind || injected.size === 0 ? nemeses : [...injected],
    // Up to 0.5.0, the closing note had no `assumptions`, among which it now lists the outage of an earlier run.
    ...(afterOutage !== undefined &&
      end?.assumptions === undefined && { caveats: [afterOutage, ...caveats] }),
  };
}

const verdictOnly = z.object({ verdict: z.string() }).optional();
const storedResults = z.looseObject({
  checks: z.array(z.looseObject({ name: z.string() })).optional(),
  linearizability: verdictOnly,
  invariants: verdictOnly,
  keys: verdictOnly,
});

/**
 * Up to 0.6.0, `results.json` had up to three checks only in fields of their own. This adds their verdicts to `checks`.
 * Their violations are not converted, because `analyze` finds them again.
 */
export function upgradeResults(stored: unknown): object {
  const { checks, linearizability, invariants, keys, ...rest } = storedResults.parse(stored);
  const named = (name: string, check: object | undefined): object[] =>
    check === undefined || checks?.some((each) => each.name === name) === true ? [] : [{ name, ...check }];
  return {
    ...rest,
    checks: [
      ...(checks ?? named('linearizable', linearizability)),
      ...named('invariants', invariants),
      ...named('ordered keys', keys),
    ],
  };
}

const storedChecks = z.object({ checks: z.array(z.object({ name: z.string(), verdict: z.string() })) });

/**
 * Release 0.1.0 recorded a test's own checker as the built-in checker if the two looked alike. This can be detected
 * only when one of the `checks` finds nothing although the stored results have a violation under the same name.
 */
export async function refuseOtherCheckers(
  resultsFile: string,
  checks: readonly { readonly name: string; readonly verdict: string }[],
): Promise<void> {
  const stored = await readFile(resultsFile, 'utf8')
    .then((json) => storedChecks.parse(JSON.parse(json)).checks)
    .catch(() => []);
  const cleared = stored.find(
    ({ name, verdict }) =>
      verdict === 'invalid' && checks.some((check) => check.name === name && check.verdict === 'valid'),
  );
  if (cleared !== undefined)
    throw new ChaosError(
      'bad_arguments',
      `the checker ${cleared.name} of this run found a violation, but the built-in checker of that name finds none, so the run may have had a checker of its own; pass its test file as --test, or remove its results.json`,
    );
}
