import { outcomes } from '../data.ts';
import type { Model } from './model.ts';

/** Selects operations. An empty set or an empty search text matches all operations. */
export interface Filter {
  /** The index of the selected partition. */
  readonly partition: number | undefined;
  /** The index of the selected transaction anomaly. `edge` is the index of its selected edge. */
  readonly example: number | undefined;
  readonly edge: number | undefined;
  readonly process: number | undefined;
  readonly types: ReadonlySet<string>;
  readonly outcomes: ReadonlySet<string>;
  /** A text to find anywhere in an operation's description or key. */
  readonly search: string;
  /** Whether to hide the operations that do not match, so that the matching operations get all the space. */
  readonly alone: boolean;
}

export const everything: Filter = {
  partition: undefined,
  example: undefined,
  edge: undefined,
  process: undefined,
  types: new Set(),
  outcomes: new Set(),
  search: '',
  alone: false,
};

export interface Selection {
  /** For each operation, 1 if it matches the filter. */
  readonly mask: Uint8Array;
  readonly matches: number;
}

export function select(model: Model, filter: Filter): Selection {
  const { operations, partitions } = model.data;
  const type = operations.types.map(({ name }) => filter.types.size === 0 || filter.types.has(name));
  const outcome = outcomes.map((name) => filter.outcomes.size === 0 || filter.outcomes.has(name));
  const search = filter.search.trim().toLowerCase();
  const inText = operations.texts.map((text) => search === '' || mentions(text, search));
  const inKey = partitions.map(({ key }) => search !== '' && key?.toLowerCase() === search);
  const inExample =
    filter.example === undefined ? undefined : new Set(model.examples[filter.example]!.operations);
  const mask = new Uint8Array(model.count);
  let matches = 0;
  for (let i = 0; i < model.count; i++) {
    if (filter.partition !== undefined && model.partition[i] !== filter.partition) continue;
    if (inExample?.has(i) === false) continue;
    if (filter.process !== undefined && model.process[i] !== filter.process) continue;
    if (!type[model.type[i]!]! || !outcome[model.outcome[i]!]!) continue;
    if (!inText[operations.text[i]!]! && inKey[model.partition[i]!] !== true) continue;
    mask[i] = 1;
    matches += 1;
  }
  return { mask, matches };
}

/**
 * Whether a text matches a search. A number must match as a whole, so that a search for 7 does not find 17. Any other
 * search matches substrings.
 */
export function mentions(text: string, search: string): boolean {
  const where = text.toLowerCase();
  if (!/^-?\d+$/.test(search)) return where.includes(search);
  for (let at = where.indexOf(search); at >= 0; at = where.indexOf(search, at + 1)) {
    if (!/[\d.]$/.test(where.slice(0, at)) && !/^\d/.test(where.slice(at + search.length))) return true;
  }
  return false;
}
