import type { Cycle, CycleName } from '../cycles/classify.ts';
import { invariant } from '../invariant.ts';
import type { Anomaly, Dependency } from '../result.ts';
import type { Analysis } from '../versions/analysis.ts';
import { describeEdge } from './describe-edge.ts';
import { EvidenceCollector } from './evidence.ts';
import { isEdge, saw, wrote } from './verify.ts';
import { enumerate, nameOf, show } from './words.ts';

/** Of more transactions than this, the first sentence gives only the number. */
const NAMED = 6;

const MEANINGS: Readonly<Record<CycleName, string>> = {
  'dirty write': 'wrote in orders that contradict each other',
  'circular information flow':
    'depend on each other: a transaction saw the effect of one that comes after it',
  'cyclic versions': 'each wrote before the next, so the versions of a key have no order',
  'fractured read': 'have no order: a transaction saw some writes of another, and missed the rest',
  'causality violation': 'have no order: a transaction saw an effect of a write, and missed the write',
  'stale read': 'have no order: a transaction missed a write that was complete before it began',
  'lost update': 'have no order: a transaction updated a key without seeing the update before its own',
  'read skew': 'have no order: a transaction missed a write of one that it depends on',
  'long fork': 'have no order: their snapshots show the writes in different orders',
  'non-adjacent anti-dependencies': 'have no order: no snapshots give all of their reads',
  'write skew': 'have no order: a transaction missed a write of one that itself missed a write',
};

/** Puts a cycle into words, after checking each of its edges against the history. */
export function explainCycle(analysis: Analysis, { edges, type, name, violates }: Cycle): Anomaly {
  const collector = new EvidenceCollector(analysis);
  const members = edges.map(({ from }) => nameOf(collector.at(from)));
  const cycle = edges.map((edge, at): Dependency => {
    const evidence = collector.of(edge);
    const { from, to } = evidence;
    invariant(edge.to === edges[(at + 1) % edges.length]!.from, 'a cycle to be closed');
    invariant(isEdge(evidence, edge.level), `the history to show ${nameOf(from)} ${edge.type} ${nameOf(to)}`);
    return {
      from: from.id,
      to: to.id,
      type: evidence.type === 'conflict' ? 'ww' : evidence.type,
      ...('key' in evidence ? { key: evidence.key } : {}),
      sentence: `${describeEdge(analysis.table.model, evidence)}.`,
    };
  });
  const subject = members.length > NAMED ? `${members.length} transactions` : enumerate(members);
  const sentence = [`${subject} ${MEANINGS[name]}.`, ...explainUnknownOutcomes(analysis, collector)].join(
    ' ',
  );
  return { type, name, violates, sentence, transactions: [...collector.transactions.values()], cycle };
}

function explainUnknownOutcomes({ table, writes }: Analysis, collector: EvidenceCollector): string[] {
  const sentences = [...collector.transactions].flatMap(([row, transaction]) => {
    if (transaction.outcome === 'ok') return [];
    const seen = writes.seen.get(row);
    invariant(seen !== undefined, `a read that shows the commit of ${nameOf(transaction)}`);
    const { key, value } = collector.writeAt(seen.write);
    const reader = collector.at(table.row.data[seen.read]!);
    invariant(
      wrote(transaction, key, value) && saw(reader, key, value),
      `${nameOf(reader)} to show that commit`,
    );
    const proof = `${nameOf(reader)} read its ${show(value)} from key ${show(key)}`;
    return [`The outcome of ${nameOf(transaction)} was unknown, but ${proof}.`];
  });
  if (sentences.length <= NAMED) return sentences;
  return [`The outcomes of ${sentences.length} transactions were unknown, but a write of each was read.`];
}
