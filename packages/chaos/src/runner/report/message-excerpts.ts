import type { JournalEntry } from '../environment/stdio/journal.ts';
import { OperationPairing } from '../history/completed-operation.ts';
import type { HistoryEvent } from '../history/event.ts';
import { noteOf } from '../history/run-notes.ts';
import type { CheckReport } from '../verdict/results.ts';
import type { MessageExcerpt } from './data.ts';

const MOST = { excerpts: 6, operations: 4, messages: 16 };

interface Focus extends Omit<MessageExcerpt, 'messages'> {
  /** The smaller, the more a message that was sent at this time tells; infinite for one that is not shown. */
  readonly distance: (sent: number) => number;
}

/** The messages of a node around each operation of each check's first violation, and before a crash or a malformed line. */
export async function excerptMessages(
  journal: AsyncIterable<JournalEntry>,
  history: Iterable<HistoryEvent>,
  checks: readonly CheckReport[],
): Promise<MessageExcerpt[]> {
  const excerpts = findFocuses(history, checks).map((focus) => ({
    ...focus,
    messages: [] as JournalEntry[],
  }));
  if (excerpts.length === 0) return [];
  for await (const entry of journal)
    for (const { node, distance, messages } of excerpts) {
      if (entry.from !== node && entry.to !== node) continue;
      const furthest = messages[MOST.messages - 1];
      if (!(distance(entry.sent) < (furthest === undefined ? Infinity : distance(furthest.sent)))) continue;
      messages.push(entry);
      messages.sort((a, b) => distance(a.sent) - distance(b.sent)).splice(MOST.messages);
    }
  return excerpts
    .filter(({ messages }) => messages.length > 0)
    .map(({ distance: _, messages, ...rest }) => ({
      ...rest,
      messages: messages.sort((a, b) => a.sent - b.sent),
    }));
}

function findFocuses(history: Iterable<HistoryEvent>, checks: readonly CheckReport[]): Focus[] {
  const named = new Set(
    checks.flatMap(({ violations }) => violations[0]?.operations?.slice(-MOST.operations) ?? []),
  );
  const pairing = new OperationPairing();
  const focuses: Focus[] = [];
  for (const event of history) {
    const { kind, node: culprit = '', description = '' } = noteOf(event) ?? {};
    if (kind === 'crash' || kind === 'protocol')
      focuses.push({
        node: culprit,
        subject: description,
        from: event.time,
        to: event.time,
        distance: (sent) => (sent > event.time ? Infinity : event.time - sent),
      });
    const { index = -1, node = '', time = 0, endTime = 0 } = pairing.add(event) ?? {};
    // What a node sends because of a request often follows its reply.
    const distance = (sent: number): number =>
      sent < time ? 4 * (time - sent) : Math.min(sent - time, Math.abs(sent - endTime));
    if (named.has(index)) focuses.push({ node, subject: index, from: time, to: endTime, distance });
  }
  const rankOf = ({ subject }: Focus): number => [...named].indexOf(Number(subject));
  return focuses.sort((a, b) => rankOf(a) - rankOf(b)).slice(0, MOST.excerpts);
}
