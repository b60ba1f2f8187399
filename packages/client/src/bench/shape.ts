import { invalidArgument } from '../errors.ts';
import type { Mix } from './plan.ts';
import { OPERATION_KINDS, type OperationKind } from './target.ts';

/**
 * Parses a mix of operations. The text is a single kind, such as `put`, or the percentages of reads and writes, such as
 * `90/10`, or a list of weighted kinds, such as `get=5,put=3,append=2`. Throws `invalid_argument` for anything else.
 */
export function parseShape(text: string): Mix {
  const [, reads, writes] = /^(\d+)\/(\d+)$/.exec(text) ?? [];
  if (reads !== undefined && writes !== undefined)
    return Object.fromEntries(
      [['get', Number(reads)] as const, ['put', Number(writes)] as const].filter(([, share]) => share > 0),
    );
  const mix: Mix = {};
  for (const part of text.split(',')) {
    const [, kind, share] = /^([a-z-]+)(?:=(\d+))?$/.exec(part.trim()) ?? [];
    if (!isKind(kind))
      throw invalidArgument(
        `expected a shape such as put, 90/10 or get=5,put=3 of ${OPERATION_KINDS.join(', ')}; got ${JSON.stringify(text)}`,
      );
    if (mix[kind] !== undefined)
      throw invalidArgument(`the shape ${JSON.stringify(text)} contains ${kind} twice`);
    mix[kind] = Number(share ?? 1);
  }
  return mix;
}

/** Formats a mix in the syntax that {@link parseShape} reads. */
export function describeShape(mix: Mix): string {
  const parts = Object.entries(mix);
  return parts.length === 1
    ? String(parts[0]?.[0])
    : parts.map(([kind, share]) => `${kind}=${share}`).join(',');
}

function isKind(text: string | undefined): text is OperationKind {
  return OPERATION_KINDS.some((kind) => kind === text);
}
