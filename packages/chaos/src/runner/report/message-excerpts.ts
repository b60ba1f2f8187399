import type { JournalEntry } from '../environment/stdio/journal.ts';
import { OperationPairing, type CompletedOperation } from '../history/completed-operation.ts';
import type { HistoryEvent } from '../history/event.ts';
import { noteOf } from '../history/run-notes.ts';
import type { CheckReport } from '../verdict/results.ts';
import { findCarried, valuesOf, type KeyedValue } from './carried-values.ts';
import type { MessageExcerpt } from './data.ts';

/**
 * `carriers` limits the messages that contain a value of the violation. They have a separate limit, because heartbeats
 * would otherwise crowd them out.
 */
const MOST = { excerpts: 6, operations: 4, messages: 16, carriers: 8 };

interface Focus extends Omit<MessageExcerpt, 'messages'> {
  /**
   * Rates a message that was sent at this time. A smaller number means a more relevant message, and infinity means that
   * it is not shown.
   */
  readonly distance: (sent: number) => number;
  /**
   * The values of the violation, and the time at which its first operation began. An equal value in an earlier message
   * belongs to a different operation.
   */
  readonly sought?: { readonly values: readonly KeyedValue[]; readonly since: number };
}

/**
 * Selects the messages that a node sent and received around each operation of the first violation of each check. It
 * also selects the messages before a crash or a malformed line.
 */
export async function excerptMessages(
  journal: AsyncIterable<JournalEntry>,
  history: Iterable<HistoryEvent>,
  checks: readonly CheckReport[],
): Promise<MessageExcerpt[]> {
  const excerpts = findFocuses(history, checks).map((focus) => ({
    focus,
    around: new NearestMessages(focus, MOST.messages),
    carriers: new NearestMessages(focus, MOST.carriers),
  }));
  if (excerpts.length === 0) return [];
  for await (const entry of journal)
    for (const { focus, around, carriers } of excerpts) {
      if (entry.from !== focus.node && entry.to !== focus.node) continue;
      if (around.hasRoomFor(entry)) around.add(entry);
      if (carriers.hasRoomFor(entry) && carriedBy(entry, focus) !== undefined) carriers.add(entry);
    }
  return excerpts
    .filter(({ around }) => around.entries.length > 0)
    .map(({ focus, around, carriers }) => {
      const { node, subject, from, to } = focus;
      const messages = [...new Set([...around.entries, ...carriers.entries])]
        .sort((a, b) => a.sent - b.sent)
        .map((entry) => {
          const carries = carriedBy(entry, focus);
          return carries === undefined ? entry : { ...entry, carries };
        });
      return { node, subject, from, to, messages };
    });
}

function carriedBy({ sent, text }: JournalEntry, { sought }: Focus): string | undefined {
  return sought === undefined || sent < sought.since ? undefined : findCarried(text, sought.values);
}

/** Keeps the messages that are nearest to a focus. */
class NearestMessages {
  readonly entries: JournalEntry[] = [];
  readonly #distance: Focus['distance'];
  readonly #most: number;

  constructor({ distance }: Focus, most: number) {
    this.#distance = distance;
    this.#most = most;
  }

  hasRoomFor({ sent }: JournalEntry): boolean {
    const furthest = this.entries[this.#most - 1];
    return this.#distance(sent) < (furthest === undefined ? Infinity : this.#distance(furthest.sent));
  }

  add(entry: JournalEntry): void {
    this.entries.push(entry);
    this.entries.sort((a, b) => this.#distance(a.sent) - this.#distance(b.sent)).splice(this.#most);
  }
}

function findFocuses(history: Iterable<HistoryEvent>, checks: readonly CheckReport[]): Focus[] {
  const violations = checks.flatMap((check) => check.violations.slice(0, 1));
  const named = new Set(violations.flatMap(({ operations = [] }) => operations.slice(-MOST.operations)));
  const pairing = new OperationPairing();
  const completed = new Map<number, CompletedOperation>();
  const focuses: Focus[] = [];
  let isCounter = false;
  for (const event of history) {
    const { kind, node = '', description = '', run } = noteOf(event) ?? {};
    // The amounts that are added to a counter repeat, so an amount does not identify an add.
    isCounter ||= run?.workload.endsWith('counter') === true;
    if (kind === 'crash' || kind === 'protocol')
      focuses.push({
        node,
        subject: description,
        from: event.time,
        to: event.time,
        distance: (sent) => (sent > event.time ? Infinity : event.time - sent),
      });
    const operation = pairing.add(event);
    if (operation !== undefined && named.has(operation.index)) completed.set(operation.index, operation);
  }
  for (const { operations: indices = [], key, at = indices.at(-1) } of violations) {
    const operations = indices.flatMap((index) => completed.get(index) ?? []);
    const values = operations.flatMap(valuesOf).filter((one) => !isCounter && one.key === (key ?? one.key));
    const sought = { values, since: Math.min(...operations.map(({ time }) => time)) };
    // Put the most informative operation first, which is the one that gives the violation its time. This is either a
    // lost write or the answer that contradicts the other operations.
    for (const operation of operations.toSorted((a, b) => Number(b.index === at) - Number(a.index === at)))
      if (focuses.every(({ subject }) => subject !== operation.index))
        focuses.push({ ...focusOn(operation), sought });
  }
  return focuses.slice(0, MOST.excerpts);
}

function focusOn({ index, node = '', time, endTime }: CompletedOperation): Focus {
  // Favour later messages, because the messages that a request causes are often sent after the node has replied.
  const distance = (sent: number): number =>
    sent < time ? 4 * (time - sent) : Math.min(sent - time, Math.abs(sent - endTime));
  return { node, subject: index, from: time, to: endTime, distance };
}
