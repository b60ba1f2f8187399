import type { Item, PartResult } from '../../../runner/history/keys.ts';
import type { ExpectedResult } from './model.ts';

/** A mismatch between a result and the model: its description, and the key concerned, if any. */
export interface Difference {
  readonly text: string;
  readonly key: string | null;
  /** The revision of the expected item. */
  readonly revision: number;
}

interface ReportedResult {
  readonly succeeded: boolean;
  readonly results: readonly PartResult[];
}

/**
 * The first difference between the reported and the expected result of a transaction; null if there is none.
 */
export function findDifference(expected: ExpectedResult, reported: ReportedResult): Difference | null {
  if (expected.isRefused) return plain(`was carried out, but ${expected.why}`);
  if (expected.succeeded !== reported.succeeded)
    return plain(
      `reported that its conditions ${reported.succeeded ? 'held' : 'did not hold'}, but they ${reported.succeeded ? 'did not' : 'did'}`,
    );
  return findInAll(expected.results, reported.results);
}

function findInAll(expected: readonly PartResult[], reported: readonly PartResult[]): Difference | null {
  if (expected.length !== reported.length)
    return plain(`returned ${reported.length} results instead of ${expected.length}`);
  for (const [position, part] of expected.entries()) {
    const difference = findIn(part, reported[position] as PartResult);
    if (difference !== null) return difference;
  }
  return null;
}

function findIn(expected: PartResult, reported: PartResult): Difference | null {
  if (expected.did === 'get' && reported.did === 'get') {
    const difference = compareItems(expected.items, reported.items);
    if (difference !== null) return difference;
    if (reported.count !== expected.count)
      return plain(`counted ${reported.count} keys instead of ${expected.count}`);
    // The store may report `more` needlessly, because it keeps tombstones of deleted keys.
    return expected.more && !reported.more
      ? plain('reported that the range has no more keys, but it has')
      : null;
  }
  if ((expected.did === 'put' || expected.did === 'append') && reported.did === expected.did)
    return compareItems([expected.previous ?? []].flat(), [reported.previous ?? []].flat());
  if (expected.did === 'add' && reported.did === 'add')
    return expected.value === reported.value
      ? null
      : plain(`returned the sum ${reported.value} instead of ${expected.value}`);
  if (expected.did === 'delete' && reported.did === 'delete')
    return expected.deleted === reported.deleted
      ? compareItems(expected.previous, reported.previous)
      : plain(`deleted ${reported.deleted} keys, not ${expected.deleted}`);
  if (expected.did === 'choose' && reported.did === 'choose')
    return findDifference({ ...expected, isRefused: false, changes: new Map() }, reported);
  return expected.did === reported.did
    ? null
    : plain(`returned the result of ${reported.did} instead of ${expected.did}`);
}

function compareItems(expected: readonly Item[], reported: readonly Item[]): Difference | null {
  for (let position = 0; position < Math.max(expected.length, reported.length); position++) {
    const [right, found] = [expected[position], reported[position]];
    if (isSame(right, found)) continue;
    if (right !== undefined && (found === undefined || found.key !== right.key))
      return {
        text: `did not find ${describeItem(right)} at its position in the result`,
        key: right.key,
        revision: right.modRevision,
      };
    const instead = right === undefined ? 'no such key was expected' : `the store had ${describeItem(right)}`;
    const { key } = found as Item;
    return {
      text: `found ${describeItem(found as Item)}, but ${instead}`,
      key,
      revision: right?.modRevision ?? 0,
    };
  }
  return null;
}

const FIELDS = ['key', 'value', 'createRevision', 'modRevision', 'version', 'lease'] as const;

export function isSame(one: Item | undefined, other: Item | undefined): boolean {
  return (
    one === other ||
    (one !== undefined && other !== undefined && FIELDS.every((field) => one[field] === other[field]))
  );
}

/** Whether two lists contain the same changes, in any order. */
export function areSame(one: readonly Item[], other: readonly Item[]): boolean {
  return (
    one.length === other.length &&
    one.every((item) =>
      isSame(
        item,
        other.find(({ key }) => key === item.key),
      ),
    )
  );
}

export function describeItem({ key, value, createRevision, modRevision, version, lease }: Item): string {
  if (version === 0) return `${key} deleted at revision ${modRevision}`;
  const short = value.length > 24 ? `${value.slice(0, 21)}...` : value;
  const facts = [
    `revision ${modRevision}`,
    ...(version === 1 ? [] : [`created at ${createRevision}`, `version ${version}`]),
    ...(lease === 0 ? [] : [`lease ${lease}`]),
  ];
  return `${key} = ${JSON.stringify(short)} (${facts.join(', ')})`;
}

export function describeChanges(changes: readonly Item[]): string {
  const first = changes
    .slice(0, 3)
    .map(({ key, value, version }) =>
      version === 0 ? `${key} deleted` : `${key} = ${JSON.stringify(value.slice(0, 24))}`,
    );
  return [...first, ...(changes.length > 3 ? [`and ${changes.length - 3} more`] : [])].join(', ');
}

function plain(text: string): Difference {
  return { text, key: null, revision: 0 };
}
