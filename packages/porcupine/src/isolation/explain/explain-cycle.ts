import type { Cycle, CycleName } from '../cycles/classify.ts';
import { invariant } from '../invariant.ts';
import type { Anomaly, Dependency } from '../result.ts';
import type { Analysis } from '../versions/analysis.ts';
import { describeEdge } from './describe-edge.ts';
import { EvidenceCollector } from './evidence.ts';
import { isEdge, saw, wrote } from './verify.ts';
import { enumerate, nameOf, show } from './words.ts';

/** If a cycle has more transactions than this, the first sentence gives their number instead of their names. */
const NAMED = 6;

const MEANINGS: Readonly<Record<CycleName, string>> = {
  'dirty write': 'wrote their keys in contradictory orders',
  'circular information flow':
    'depend on each other: a transaction saw the effect of another that must come after it',
  'cyclic versions': 'each wrote before the next, so the versions of a key cannot be ordered',
  'fractured read': 'cannot be ordered: a transaction saw some writes of another, but missed the rest',
  'causality violation':
    'cannot be ordered: a transaction saw an effect of a write, but missed the write itself',
  'stale read': 'cannot be ordered: a transaction began after a write had completed, but missed that write',
  'lost update': 'cannot be ordered: a transaction updated a key without seeing the previous update',
  'read skew': 'cannot be ordered: a transaction depends on another, but missed one of its writes',
  'long fork': 'cannot be ordered: their snapshots show the writes in different orders',
  'non-adjacent anti-dependencies': 'cannot be ordered: no choice of snapshots explains all of their reads',
  'write skew': 'cannot be ordered: one transaction missed a write of another, which also missed a write',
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
    const proof = `${nameOf(reader)} read the ${show(value)} that it wrote to key ${show(key)}`;
    return [`The outcome of ${nameOf(transaction)} was unknown, but it must have committed: ${proof}.`];
  });
  if (sentences.length <= NAMED) return sentences;
  return [
    `The outcomes of ${sentences.length} transactions were unknown, but they must have committed: a write of each was read.`,
  ];
}
