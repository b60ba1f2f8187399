import { formatDuration } from '../../../util/temporal.ts';
import type { CheckerViolation } from '../../checkers/checker.ts';
import { effectsOf } from '../../compat/stored/fault-names.ts';
import { isTolerated } from '../../history/effects.ts';
import type { FaultRecord, OperationEvent } from '../../history/event.ts';
import type { RunStart } from '../../history/run-notes.ts';
import type { Counts, Results } from '../results.ts';

/** So many writes through nodes that a fault spares must fail before the system is said not to serve. */
const ENOUGH_FAILURES = 3;

/** What the clients got during one fault. Times are nanoseconds. */
interface Service {
  readonly nodes: readonly string[];
  operations: number;
  ok: number;
  isOverlapped: boolean;
  /** When the last write succeeded, or else the fault began, and how many have failed since. */
  servedAt: number;
  failures: number;
  /** The longest time in which writes were tried, and none succeeded. */
  outage: number;
  /** Whether that time lasted until the fault's end. */
  isUnrecovered: boolean;
}

/** Tallies which operations succeeded during each fault. */
export class Availability {
  /** By the id of the fault. */
  readonly byFault = new Map<string, Service>();
  /** When the latest write began that succeeded, and the latest that has ended at all. */
  servedAt = -1;
  triedAt = -1;
  /** The first operation that did not succeed. */
  firstFailure: Pick<OperationEvent, 'index' | 'f' | 'node' | 'error'> | undefined;
  readonly #active = new Map<string, Service>();
  /** By process: the faults that its operation has met. */
  readonly #pending = new Map<number, Service[]>();

  startFault({ id, nodes }: FaultRecord, time: number): void {
    const service = {
      nodes,
      operations: 0,
      ok: 0,
      isOverlapped: false,
      servedAt: time,
      failures: 0,
      outage: 0,
      isUnrecovered: false,
    };
    this.byFault.set(id, service);
    this.#active.set(id, service);
    // A pause may hold up every client in an operation that began before it.
    for (const met of this.#pending.values()) met.push(service);
    if (this.#active.size > 1) for (const each of this.#active.values()) each.isOverlapped = true;
  }

  stopFault({ id }: FaultRecord, time: number): void {
    const service = this.#active.get(id);
    this.#active.delete(id);
    if (service !== undefined) service.isUnrecovered = endOutage(service, time);
  }

  invoke({ process }: OperationEvent): void {
    this.#pending.set(process, [...this.#active.values()]);
  }

  complete(
    { process, node = '', time, index }: OperationEvent,
    completion: OperationEvent,
    isWrite: boolean,
  ): void {
    const isOk = completion.type === 'ok';
    if (!isOk) this.firstFailure ??= { ...completion, index };
    for (const service of this.#pending.get(process) ?? []) {
      service.operations++;
      if (isOk) service.ok++;
    }
    this.#pending.delete(process);
    if (!isWrite) return;
    this.triedAt = Math.max(this.triedAt, time);
    if (isOk) this.servedAt = Math.max(this.servedAt, time);
    for (const service of this.#active.values())
      if (isOk) endOutage(service, completion.time);
      else if (!service.nodes.includes(node)) service.failures++;
  }

  /** The faults that by themselves took at most so many nodes away, each with its outage; the longest first. */
  outages(
    windows: Results['faults']['windows'],
    failures: number,
  ): (Service & { readonly description: string })[] {
    return windows
      .filter(
        (fault) =>
          fault.status === 'installed' && isTolerated({ ...fault, effects: effectsOf(fault) }, failures),
      )
      .flatMap(({ id, description }) => {
        const service = this.byFault.get(id);
        return service === undefined || service.isOverlapped ? [] : [{ ...service, description }];
      })
      .sort((a, b) => b.outage - a.outage);
  }
}

/** Returns whether that was the longest outage so far. */
function endOutage(service: Service, time: number): boolean {
  const isLongest = service.failures >= ENOUGH_FAILURES && time - service.servedAt > service.outage;
  if (isLongest) service.outage = time - service.servedAt;
  service.servedAt = time;
  service.failures = 0;
  return isLongest;
}

/** A system that tolerates failures gets as long for a failover as for any recovery. */
export function findOutages(
  { tolerates = 0, recoveryMs }: RunStart,
  availability: Availability,
  { windows }: Results['faults'],
): CheckerViolation[] {
  return availability
    .outages(windows, tolerates)
    .filter(({ outage }) => outage / 1e6 >= recoveryMs)
    .map(({ outage, description }) => ({
      sentence: `no write succeeded for ${formatDuration(outage / 1e6)} with ${description}, although the test says \`tolerates: ${tolerates}\`.`,
    }));
}

/** A violation if less than this share of the operations succeeded. */
export function findShortfall(
  share: number,
  { ok, fail, info }: Counts,
  { firstFailure }: Availability,
): CheckerViolation[] {
  const all = ok + fail + info;
  if (firstFailure === undefined || ok / all >= share) return [];
  const { index, f, node, error = 'no reason given' } = firstFailure;
  const demanded = share === 1 ? 'all' : `${Number((100 * share).toPrecision(6))} %`;
  const sentence = `${ok} of ${all} operations succeeded, but ${demanded} must. The first that did not was a ${f}${node === undefined ? '' : ` on ${node}`}: ${error}.`;
  return [{ sentence, operations: [index] }];
}
