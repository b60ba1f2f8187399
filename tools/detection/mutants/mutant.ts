import { createHash } from 'node:crypto';

import type { Source } from './sources.ts';

export const RULES = ['condition', 'bound', 'order', 'forgotten'] as const;
export type Rule = (typeof RULES)[number];

/** A change of one source, by a rule: what is between `start` and `end` becomes `text`. */
export interface Change {
  readonly rule: Rule;
  readonly start: number;
  readonly end: number;
  readonly text: string;
  /** A short description of the change. */
  readonly what: string;
  /** The enclosing method or function. */
  readonly place: string;
}

export interface Mutant extends Change {
  /** The same for as long as the code that is changed is the same, wherever it moves within its function. */
  readonly id: string;
  readonly package: string;
  /** Below `packages/`. */
  readonly file: string;
  readonly line: number;
}

/** Gives each change an id that hashes the changed code. */
export function nameChanges({ package: owner, file, text }: Source, changes: readonly Change[]): Mutant[] {
  const twins = new Map<string, number>();
  return changes.map((change) => {
    const around = describeLines(text, change);
    const before = twins.get(around) ?? 0;
    twins.set(around, before + 1);
    const hash = createHash('sha256').update(`${around}\n${before}`).digest('hex').slice(0, 8);
    const id = `${shortName(file)}:${change.rule}:${hash}`;
    const line = text.slice(0, change.start).split('\n').length;
    return { ...change, id, package: owner, file, line };
  });
}

/** How the names of the mutants of a file begin. */
export function shortName(file: string): string {
  return file.replace('/src/', '/').replace(/\.ts$/, '');
}

/** The lines that are changed, before and after, without what a formatter may change. */
function describeLines(source: string, { rule, place, start, end, text }: Change): string {
  const from = source.lastIndexOf('\n', start - 1) + 1;
  const next = source.indexOf('\n', end);
  const to = next === -1 ? source.length : next;
  const pieces = [source.slice(from, start), source.slice(start, end), text, source.slice(end, to)];
  return [rule, place, ...pieces.map((piece) => piece.replaceAll(/\s+/g, ''))].join('\n');
}

/** The source with the change in it. */
export function applyChange(source: string, { start, end, text }: Change): string {
  return source.slice(0, start) + text + source.slice(end);
}
