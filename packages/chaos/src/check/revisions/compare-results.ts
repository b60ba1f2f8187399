import type { Item, PartResult } from '../../history/keys.ts';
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
export function findDifference(expected: ExpectedResult, told: ReportedResult): Difference | null {
  if (expected.isRefused) return plain(`was carried out, but ${expected.why}`);
  if (expected.succeeded !== told.succeeded)
    return plain(
      `told that its conditions ${told.succeeded ? 'hold' : 'do not hold'}, but they ${told.succeeded ? 'do not' : 'do'}`,
    );
  return findInAll(expected.results, told.results);
}

function findInAll(expected: readonly PartResult[], told: readonly PartResult[]): Difference | null {
  if (expected.length !== told.length) return plain(`told of ${told.length} parts, not ${expected.length}`);
  for (const [position, part] of expected.entries()) {
    const difference = findIn(part, told[position] as PartResult);
    if (difference !== null) return difference;
  }
  return null;
}

function findIn(expected: PartResult, told: PartResult): Difference | null {
  if (expected.did === 'get' && told.did === 'get') {
    const difference = compareItems(expected.items, told.items);
    if (difference !== null) return difference;
    if (told.count !== expected.count) return plain(`counted ${told.count}, not ${expected.count}`);
    // The store may report `more` needlessly, because it keeps tombstones of deleted keys.
    return expected.more && !told.more ? plain('told that there is no more, but there is') : null;
  }
  if ((expected.did === 'put' || expected.did === 'append') && told.did === expected.did)
    return compareItems([expected.previous ?? []].flat(), [told.previous ?? []].flat());
  if (expected.did === 'add' && told.did === 'add')
    return expected.value === told.value ? null : plain(`came to ${told.value}, not ${expected.value}`);
  if (expected.did === 'delete' && told.did === 'delete')
    return expected.deleted === told.deleted
      ? compareItems(expected.previous, told.previous)
      : plain(`deleted ${told.deleted} keys, not ${expected.deleted}`);
  if (expected.did === 'choose' && told.did === 'choose')
    return findDifference({ ...expected, isRefused: false, changes: new Map() }, told);
  return expected.did === told.did ? null : plain(`did ${told.did}, not ${expected.did}`);
}

function compareItems(expected: readonly Item[], told: readonly Item[]): Difference | null {
  for (let position = 0; position < Math.max(expected.length, told.length); position++) {
    const [right, found] = [expected[position], told[position]];
    if (isSame(right, found)) continue;
    if (right !== undefined && (found === undefined || found.key !== right.key))
      return {
        text: `did not find ${describeItem(right)} where it is`,
        key: right.key,
        revision: right.modRevision,
      };
    const instead = right === undefined ? 'it is not there' : `it is ${describeItem(right)}`;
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

/** Whether two lists are the same changes, in whatever order. */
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
