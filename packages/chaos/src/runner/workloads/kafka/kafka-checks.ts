// The checker of `kafka` finds the anomalies that Jepsen names for logs without transactions. Without transactions, a
// dependency cycle through a poll always means that a message was polled before it was sent. The rules add the checks
// that Jepsen omits.
import type { CheckerResult, CheckerViolation } from '../../checkers/checker.ts';
import { Findings } from '../../checkers/findings.ts';
import { findUnreadNode, onNode, type WholeHistory } from '../../checkers/whole-history.ts';
import type { CompletedOperation } from '../../history/completed-operation.ts';
import { knownLogs, type Entry, type KnownLog } from './known-logs.ts';
import { highest, recordsOf, type Offset } from './offsets.ts';

type Logs = ReadonlyMap<string, KnownLog>;

/** One step of a poll, from a position in a log to the next record that the poll returned. */
interface PollStep {
  readonly poll: CompletedOperation;
  readonly key: string;
  /** The offset that was asked for, or the one after the previous record. */
  readonly from: bigint;
  readonly to: bigint;
  /** Whether it is the first step of this consumer in the key since it was assigned. */
  readonly isStart: boolean;
}

export function judgeLogs(history: WholeHistory): CheckerResult {
  const { operations, run } = history;
  const findings = new Findings('acknowledged', 'lost');
  const logs = knownLogs(operations, findings);
  judgeSends(operations, findings);
  for (const step of stepsOf(operations)) if (!step.isStart) judgeStep(step, logs, findings);
  const isPolledToEnd = hasPolledEverything(history);
  const mayLose = run?.waived.includes('durability') === true;
  for (const { key, entries } of logs.values()) {
    const last = highest(
      entries.filter(({ isPolled }) => isPolled).map(({ offset }) => offset),
      -1n,
    );
    for (const entry of entries.filter(({ isPolled }) => !isPolled)) {
      const how =
        entry.offset < last
          ? `no poll returned it, although a poll returned the later offset ${last}`
          : 'no poll returned it';
      if (entry.offset < last || isPolledToEnd)
        findings[mayLose ? 'allow' : 'violation']('lost', describeLoss(key, entry, how));
      else findings.count('not polled');
    }
  }
  if (findings.count('acknowledged', 0) === 0) return findings.result('no send was acknowledged');
  const isPolled = [...logs.values()].some(({ entries }) => entries.some((entry) => entry.isPolled));
  if (!isPolled) return findings.result('no poll returned a message');
  return findings.result(isPolledToEnd || run === undefined ? undefined : 'the final polls did not succeed');
}

/**
 * The rule `durability` demands that a message which was polled earlier appears in some final poll. The rule
 * `convergence` demands that it appears in the final polls of every process.
 */
export function judgeFinalPolls(history: WholeHistory, rule: 'durability' | 'convergence'): CheckerResult {
  const findings = rule === 'durability' ? new Findings('lost') : new Findings();
  if (!hasPolledEverything(history)) return findings.result();
  const readers = new Map<
    number,
    { readonly found: Set<string>; readonly lastPolls: Map<string, CompletedOperation> }
  >();
  for (const poll of history.finals) {
    const reader = readers.get(poll.process) ?? { found: new Set(), lastPolls: new Map() };
    readers.set(poll.process, reader);
    for (const key of Object.keys(poll.value ?? {})) reader.lastPolls.set(key, poll);
    for (const [key, records] of recordsOf(poll))
      for (const [offset] of records) reader.found.add(`${offset} ${key}`);
  }
  for (const { key, entries } of knownLogs(history.operations, new Findings()).values())
    for (const entry of entries.filter(({ isPolled, shownBy }) => isPolled && !shownBy.final)) {
      const lacking = [...readers.values()].filter(({ found }) => !found.has(`${entry.offset} ${key}`));
      const poll = lacking[0]?.lastPolls.get(key);
      const isLost = lacking.length === readers.size;
      if (poll === undefined || isLost !== (rule === 'durability')) continue;
      const how = isLost ? 'no final poll returned it' : `the final polls${onNode(poll)} lack it`;
      findings.violation(isLost ? 'lost' : 'missing', describeLoss(key, entry, how, poll));
    }
  return findings.result(rule === 'convergence' ? findUnreadNode(history) : undefined);
}

/** A new consumer misses nothing: its first poll begins where it asked, and no committed offset is ahead of the polls. */
export function judgeStarts({ operations }: WholeHistory): CheckerResult {
  const findings = new Findings();
  const logs = knownLogs(operations, new Findings());
  for (const step of stepsOf(operations)) if (step.isStart) judgeStep(step, logs, findings);
  /**
   * For each key, the offset after the last offset that may have been committed. It is null after a poll whose records
   * are not known.
   */
  const ends = new Map<string, bigint | null>();
  const placeOf = ({ f, index, endIndex }: CompletedOperation): number => (f === 'poll' ? index : endIndex);
  const counted = operations.filter(({ f, type }) => f === 'poll' || (f === 'assign' && type === 'ok'));
  for (const operation of counted.sort((a, b) => placeOf(a) - placeOf(b))) {
    if (operation.type !== 'ok') for (const key of Object.keys(operation.value ?? {})) ends.set(key, null);
    else if (operation.f === 'assign') judgeCommitted(operation, ends, logs, findings);
    else
      for (const [key, records] of recordsOf(operation).filter(([name]) => ends.get(name) !== null))
        ends.set(
          key,
          highest(
            records.map(([offset]) => BigInt(offset) + 1n),
            ends.get(key) ?? 0n,
          ),
        );
  }
  return findings.result();
}

/**
 * Some systems commit the last offset that was processed, and others commit the next offset. So only a message below
 * the committed offset has certainly been skipped.
 */
function judgeCommitted(
  assign: CompletedOperation,
  ends: ReadonlyMap<string, bigint | null>,
  logs: Logs,
  findings: Findings,
): void {
  for (const [key, offset] of Object.entries(assign.result as Record<string, Offset>)) {
    const end = ends.get(key);
    const skipped = end === null ? undefined : logs.get(key)?.between(end ?? 0n, BigInt(offset));
    if (skipped === undefined) continue;
    findings.violation('skipped', {
      sentence: `the committed offset of key ${key}${onNode(assign)} is ${offset}, but no consumer had reached the offset ${skipped.offset}.`,
      key,
      operations: [skipped.shownBy.index, assign.index],
    });
  }
}

/** A process repeats a final poll until it succeeds, so only its last attempt counts. */
function hasPolledEverything({ operations, finals }: WholeHistory): boolean {
  const last = new Map(operations.filter(({ final }) => final).map(({ process, type }) => [process, type]));
  return finals.length > 0 && [...last.values()].every((type) => type === 'ok');
}

function describeLoss(
  key: string,
  { message, offset, shownBy }: Entry,
  how: string,
  poll = shownBy,
): CheckerViolation {
  const shown = shownBy.f === 'send' ? 'acknowledged' : 'polled';
  return {
    sentence: `in key ${key}, the message ${message} was ${shown}${onNode(shownBy)} with the offset ${offset}, but ${how}.`,
    key,
    operations: [...new Set([shownBy.index, poll.index])],
    at: shownBy.index,
  };
}

function judgeSends(operations: readonly CompletedOperation[], findings: Findings): void {
  const latest = new Map<string, CompletedOperation>();
  for (const send of operations.filter(({ f, type }) => f === 'send' && type === 'ok')) {
    const { process, key } = send;
    const before = latest.get(`${process} ${key}`) ?? send;
    const [earlier, later] = [BigInt(before.result as Offset), BigInt(send.result as Offset)];
    latest.set(`${process} ${key}`, send);
    findings.count('acknowledged');
    if (later >= earlier) continue;
    const sentence = `in key ${key}, a client's send${onNode(send)} got the offset ${later}, although its previous send got the higher offset ${earlier}.`;
    findings.violation('nonmonotonic', { sentence, key, operations: [before.index, send.index] });
  }
}

function* stepsOf(operations: readonly CompletedOperation[]): Generator<PollStep> {
  /** By consumer and key: the offset after its last record. The final polls are a new consumer. */
  const consumers = new Map<string, Map<string, bigint>>();
  for (const poll of operations) {
    const consumer = `${poll.process} ${poll.final}`;
    if (poll.f === 'assign') consumers.delete(consumer);
    if (poll.f !== 'poll') continue;
    const positions = consumers.get(consumer) ?? new Map<string, bigint>();
    consumers.set(consumer, positions);
    // A history from another tool does not record the offsets that a poll asked for. Its consumer may also have
    // advanced during a poll that failed.
    const asked = new Map(Object.entries((poll.value ?? {}) as Record<string, Offset>));
    if (poll.type !== 'ok' && poll.value === null) positions.clear();
    // Each pass of the final polls starts from the beginning.
    for (const [key, offset] of poll.final ? asked : []) if (BigInt(offset) === 0n) positions.delete(key);
    for (const [key, records] of recordsOf(poll))
      for (const [offset] of records) {
        const to = BigInt(offset);
        yield {
          poll,
          key,
          from: positions.get(key) ?? BigInt(asked.get(key) ?? to),
          to,
          isStart: !positions.has(key),
        };
        positions.set(key, to + 1n);
      }
  }
}

function judgeStep({ poll, key, from, to }: PollStep, logs: Logs, findings: Findings): void {
  const skipped = logs.get(key)?.between(from, to);
  if (skipped === undefined && to >= from) return;
  const what =
    skipped === undefined
      ? `went back to ${to}`
      : `skipped to ${to}, past the message ${skipped.message} at ${skipped.offset}`;
  findings.violation(skipped === undefined ? 'nonmonotonic' : 'skipped', {
    sentence: `in key ${key}, a poll${onNode(poll)} should have continued at the offset ${from}, but ${what}.`,
    key,
    operations: [...new Set([skipped?.shownBy.index ?? poll.index, poll.index])],
  });
}
