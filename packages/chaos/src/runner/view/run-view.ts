// The single summary of a history, updated event by event. Every wait, rule and figure reads it, both during a run and
// in `analyze`. It keeps no completed operation, so its size does not grow with their number.
import type { Application } from '../history/application.ts';
import {
  isCheckedApart,
  type FaultRecord,
  type HistoryEvent,
  type NemesisEvent,
  type NoteRecord,
  type OperationEvent,
} from '../history/event.ts';
import { phaseOf } from '../history/run-notes.ts';
import type { Phase, RunEnd, RunStart } from '../history/run-notes.ts';
import { RunnerStalls } from '../history/runner-stalls.ts';
import { DEFAULT_READS, isPoll, isWrite } from '../history/writes.ts';
import { Comparison } from './comparison.ts';
import { FaultWindows } from './fault-windows.ts';
import { Hits } from './hits.ts';
import { Outages } from './outages.ts';
import { Refusals } from './refusals.ts';
import { Service } from './service.ts';

export interface Counts {
  readonly ok: number;
  readonly fail: number;
  readonly info: number;
}

/** The period in which a node was leader, as the nodes reported it or as the runner guessed. */
export interface LeaderTerm {
  readonly node: string;
  readonly term: number;
  /** Set if the runner has inferred the leader from the messages of the nodes. */
  readonly isGuess?: boolean;
  /** Nanoseconds since the start of the run. */
  readonly from: number;
  readonly to: number;
}

type Counters = Map<string, Record<keyof Counts, number>>;

/** Errors may contain ids, so only this many different ones are counted for each function. */
const MAX_ERRORS = 200;

/** What a history has shown so far. Times are nanoseconds since the start of the run. */
export class RunView {
  readonly stalls: RunnerStalls = new RunnerStalls();
  readonly faults: FaultWindows = new FaultWindows(this.stalls);
  readonly hits = new Hits();
  readonly service = new Service();
  readonly outages = new Outages();
  readonly comparison = new Comparison();
  readonly notes: (NoteRecord & { readonly time: number })[] = [];
  /** When each phase began. */
  readonly phases = new Map<Phase, number>();
  /** The index and time of the last event. */
  last = { index: -1, time: 0 };
  /** The total number of events, and the number of events that belong in `history.jsonl`. */
  readonly events = { all: 0, main: 0 };
  /** The number of operations that were invoked, including the reads that compare the nodes. */
  invocations = 0;
  /** How long the phase `main` lasted, once it is over, and how many operations began in it. */
  mainPhase = { nanoseconds: 0, invocations: 0 };
  /**
   * The number of operations that succeeded. The polls of a watch are not counted, because they succeed even if the
   * system makes no progress. Neither are the repetitions of a final read.
   */
  succeeded = 0;
  /** How many operations did not succeed while the runner was stalled. None of them counts as the `firstFailure`. */
  stalledFailures = 0;
  firstFailure: Pick<OperationEvent, 'index' | 'f' | 'node' | 'error'> | undefined;
  /** The history's description of its run. It is missing if the history has no such note. */
  run: RunStart | undefined;
  end: RunEnd | undefined;
  /** Missing for a cluster. */
  application: Application | undefined;
  hasFinal = false;
  refusals = new Refusals(undefined);
  readonly #counts: Counters = new Map();
  readonly #errors = new Map<string, Map<string, number>>();
  readonly #open = new Map<number, OperationEvent>();
  readonly #finalReads = new Set<string>();
  #finalNodes: readonly string[] | undefined;

  observe(event: HistoryEvent): void {
    this.last = { index: event.index, time: event.time };
    this.events.all++;
    if (!isCheckedApart(event)) this.events.main++;
    if (event.process === 'nemesis') return this.#observeNemesis(event);
    // A recheck shows neither the availability of the system nor what its nodes hold in the end.
    if (event.comparison === 'recheck') return;
    if (event.type === 'invoke') {
      this.invocations++;
      if (event.final !== true && event.comparison === undefined && this.isWrite(event))
        this.outages.begin(event);
      return void this.#open.set(event.process, event);
    }
    const invocation = this.#open.get(event.process) ?? event;
    this.#open.delete(event.process);
    if (invocation.comparison === undefined) this.#observeOutcome(invocation, event);
    else this.comparison.add(invocation, event, this.run?.options !== undefined);
  }

  /** The terms of the leaders. The last term lasts until the last event. */
  get leaderTerms(): LeaderTerm[] {
    const notes = this.notes.filter(({ kind, node }) => kind === 'leader' && node !== undefined);
    // A guessed leader is recorded some time after the messages behind the guess began, so its term is dated from these
    // messages.
    const starts = notes.map(({ time, at = time }, place) => Math.max(at, notes[place - 1]?.time ?? 0));
    return notes.map(({ node = '', term = 0, isGuess }, place) => {
      const [from = 0, to = this.last.time] = starts.slice(place, place + 2);
      return { node, term, ...(isGuess === true && { isGuess }), from, to };
    });
  }

  /**
   * The outcomes of the workload's operations, in total and by function. An operation that never ended counts as
   * `info`.
   */
  operations(): Counts & { readonly byFunction: Readonly<Record<string, Counts>> } {
    const all = new Map([...this.#counts].map(([f, counts]) => [f, { ...counts }]));
    for (const { f, comparison } of this.#open.values()) if (comparison === undefined) count(all, f, 'info');
    return { ...sumOf(all), byFunction: Object.fromEntries(all) };
  }

  completed(): Counts {
    return sumOf(this.#counts);
  }

  mostCommonError(f: string): string | undefined {
    return [...(this.#errors.get(f) ?? [])].sort(([, a], [, b]) => b - a)[0]?.[0];
  }

  isWrite(invocation: OperationEvent): boolean {
    return isWrite(invocation, this.run?.reads ?? DEFAULT_READS);
  }

  /** The writes of the main workload that are under way. */
  pendingWrites(): OperationEvent[] {
    return [...this.#open.values()].filter((one) => one.request === undefined && this.isWrite(one));
  }

  /**
   * The nodes that must serve reads at the end. None if only one node served reads, since that may depend on its role.
   */
  readers(): string[] {
    const readers = this.service.serving('read');
    return readers.length > 1 ? this.#remaining(readers) : [];
  }

  /** The nodes that must accept writes after a fault. */
  writers(): string[] {
    return this.#remaining(this.service.alike('write'));
  }

  /** The nodes that must serve reads after a fault, and that have answered no comparison of the final reads. */
  silentReaders(): string[] {
    if (this.run?.waived.includes('convergence') === true) return [];
    const { answered } = this.comparison.nodes;
    return this.#remaining(this.service.alike('read')).filter((node) => !answered.includes(node));
  }

  #remaining(nodes: readonly string[]): string[] {
    return nodes.filter((node) => this.#finalNodes?.includes(node) ?? true);
  }

  #observeNemesis(event: NemesisEvent): void {
    const { f, time } = event;
    this.stalls.observe(event);
    const note = f === 'note' ? (event.value as NoteRecord) : undefined;
    if (note === undefined) this.faults.observe(event, event.value as FaultRecord);
    else if (note.topology === undefined) this.notes.push({ ...note, time });
    if (note === undefined || note.topology !== undefined)
      this.outages.change(time, this.run, this.faults.active, note?.topology);
    if (note?.topology !== undefined) this.hits.change(time, note.topology, this.faults.active);
    this.application ??= note?.application;
    const phase = phaseOf(event);
    if (phase === undefined) return;
    const { run = this.run, end = this.end, nodes = this.#finalNodes } = note ?? {};
    if (run !== this.run) this.refusals = new Refusals(run);
    [this.run, this.end, this.#finalNodes] = [run, end, nodes];
    if ([...this.phases.keys()].at(-1) === 'main')
      this.mainPhase = { nanoseconds: time - (this.phases.get('main') ?? 0), invocations: this.invocations };
    this.phases.set(phase, time);
    if (phase !== 'quiet') this.outages.restart(time, run);
  }

  #observeOutcome(invocation: OperationEvent, completion: OperationEvent): void {
    const { f, type, error, final = false } = completion;
    count(this.#counts, f, type as keyof Counts);
    if (error !== undefined) this.#countError(f, error);
    if (type === 'ok')
      this.succeeded += isPoll(invocation) || this.#isRepetition(invocation, completion) ? 0 : 1;
    else if (this.stalls.within(invocation.time, completion.time) > 0) this.stalledFailures++;
    else this.firstFailure ??= { ...completion, index: invocation.index };
    this.hasFinal ||= final;
    const kind = this.isWrite(invocation) ? 'write' : 'read';
    const outcome =
      kind === 'write'
        ? this.refusals.outcomeOf(invocation, completion, this.faults.hasBegun, () => this.pendingWrites())
        : type === 'ok'
          ? 'taken'
          : 'failed';
    if (this.phases.has('main')) this.service.sample(invocation, kind, outcome, this.faults.hasBegun);
    this.service.add(invocation, completion, kind, outcome);
    if (kind === 'write' && !final) this.outages.add(invocation, completion.time, outcome);
    // In a workload that only reads, successful reads are the only sign of a recovery.
    const hasRecovered = outcome === 'taken' && (kind === 'write' || !this.service.hasWrites);
    this.faults.add(invocation, completion, hasRecovered, this.refusals.since(invocation.node));
  }

  #isRepetition(invocation: OperationEvent, { value: result }: OperationEvent): boolean {
    const { f, key, value, final } = invocation;
    // A dequeue that returns nothing is repeated like a read.
    if (final !== true || (this.isWrite(invocation) && result !== null)) return false;
    return this.#finalReads.size === this.#finalReads.add(JSON.stringify([f, key, value])).size;
  }

  #countError(f: string, error: string): void {
    const errors = this.#errors.get(f) ?? new Map<string, number>();
    this.#errors.set(f, errors);
    if (errors.has(error) || errors.size < MAX_ERRORS) errors.set(error, (errors.get(error) ?? 0) + 1);
  }
}

function sumOf(all: Counters): Counts {
  const sum = (type: keyof Counts): number =>
    [...all.values()].reduce((total, counts) => total + counts[type], 0);
  return { ok: sum('ok'), fail: sum('fail'), info: sum('info') };
}

function count(all: Counters, f: string, type: keyof Counts): void {
  const counts = all.get(f) ?? { ok: 0, fail: 0, info: 0 };
  all.set(f, counts);
  counts[type]++;
}
