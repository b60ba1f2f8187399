import type { IsolationLevel } from '../levels.ts';
import type { Anomaly, AnomalyType } from '../result.ts';
import type { Scalar } from '../transaction.ts';
import { NONE } from '../transaction-table.ts';
import type { Analysis } from '../versions/analysis.ts';
import type { Finding, FindingKind } from '../versions/findings.ts';
import { EvidenceCollector } from './evidence.ts';
import { nameOf, show, verbOf } from './words.ts';

/**
 * For each kind of finding: its anomaly type, its common name, and the weakest level that forbids it. Results list the
 * kinds in this order.
 */
const KINDS: Readonly<Record<FindingKind, readonly [AnomalyType, string, IsolationLevel]>> = {
  garbage: ['garbage-read', 'garbage read', 'read-uncommitted'],
  duplicate: ['duplicate-elements', 'duplicate', 'read-uncommitted'],
  'own-write': ['internal', 'own write missed', 'read-uncommitted'],
  aborted: ['G1a', 'aborted read', 'read-committed'],
  'dirty-update': ['dirty-update', 'dirty update', 'read-committed'],
  intermediate: ['G1b', 'intermediate read', 'read-committed'],
  incompatible: ['incompatible-order', 'incompatible order', 'read-committed'],
  'append-order': ['internal', 'appends out of order', 'read-committed'],
  future: ['future-read', 'future read', 'read-committed'],
  'non-repeatable': ['internal', 'non-repeatable read', 'read-atomic'],
  'lost-update': ['lost-update', 'lost update', 'snapshot-isolation'],
};

/** Explains the first example of each kind of anomaly that is found without the dependency graph. */
export function explainFindings(analysis: Analysis): Anomaly[] {
  return (Object.keys(KINDS) as FindingKind[]).flatMap((kind) => {
    const found = analysis.findings.byKind.get(kind);
    if (found === undefined) return [];
    const finding = found.examples[0]!;
    const [type, name, level] = KINDS[kind];
    const collector = new EvidenceCollector(analysis);
    const sentence = `${describeFinding(analysis, collector, kind, finding)}.`;
    const transactions = [...collector.transactions.values()];
    const key = analysis.table.keys[analysis.writes.keyOf(finding.read)]!;
    return [{ type, name, violates: [level], sentence, transactions, key, count: found.count }];
  });
}

function describeFinding(
  { table, writes }: Analysis,
  collector: EvidenceCollector,
  kind: FindingKind,
  { read, first, second }: Finding,
): string {
  const verb = verbOf(table.model);
  const key = show(table.keys[writes.keyOf(read)]!);
  const by = (step: number): string => nameOf(collector.at(table.row.data[step]!));
  const valueOf = (step: number): string => show(table.stepAt(step)[2]);
  const listOf = (step: number): readonly Scalar[] => table.stepAt(step)[2] as readonly Scalar[];
  const seen = (): string => `${by(read)} read ${valueOf(read)} from key ${key}`;
  switch (kind) {
    case 'garbage':
      if (table.stepAt(read)[2] === null) return `${seen()}, but every key starts at ${show(table.initial)}`;
      return `${seen()}, but no transaction ${verb} ${first === NONE ? 'it' : show(listOf(read)[first]!)}`;
    case 'duplicate':
      return `${seen()}, which has ${valueOf(first)} twice; ${by(first)} appended it once`;
    case 'own-write':
      return `${seen()}, although it had already ${table.model === 'list-append' ? 'appended' : 'written'} ${valueOf(first)} to that key itself`;
    case 'aborted':
      return `${seen()}, but ${by(first)}, which ${verb} ${valueOf(first)}, failed`;
    case 'dirty-update':
      return `${seen()}: ${by(second)} appended ${valueOf(second)} after the ${valueOf(first)} that ${by(first)} appended, but ${by(first)} failed`;
    case 'intermediate':
      return `${seen()}, but ${valueOf(first)} was not the last value that ${by(first)} ${verb} to that key`;
    case 'incompatible': {
      const [own, other] = [listOf(read), listOf(first)];
      const at = own.findIndex((element, position) => element !== other[position]);
      const difference = `element ${at + 1} is ${show(own[at]!)} in one list and ${show(other[at]!)} in the other`;
      return `${seen()}, and ${by(first)} read ${valueOf(first)}: ${difference}`;
    }
    case 'append-order':
      return `${seen()}, but ${by(first)} appended ${valueOf(first)} before ${valueOf(second)}`;
    case 'future':
      return `${seen()} before it ${verb} ${valueOf(first)} itself`;
    case 'non-repeatable':
      return `${by(read)} read ${valueOf(first)} from key ${key}, and then ${valueOf(read)}`;
    case 'lost-update': {
      const version = table.model === 'list-append' ? 'ending in' : 'with the value';
      const initial = table.initial === null ? 'empty' : `with the value ${show(table.initial)}`;
      const state = writes.isInitial(read) ? initial : `${version} ${valueOf(read)}`;
      return `${by(first)} and ${by(second)} both saw key ${key} ${state}, and both committed a change: they ${verb} ${valueOf(first)} and ${valueOf(second)}`;
    }
  }
}
