import { uniquePart } from '@seaworthy/replica/internal';

import { fnv1a } from '../../util/fnv1a.ts';

const known = new Map<string, bigint>();
const MAX_KNOWN = 1_000;
const FIRST_DIGIT = 0x1000_0000_0000_0000n;

/**
 * A stable 64-bit id for a name, for etcd's clients. Like etcd's own ids it has 16 hexadecimal digits,
 * because programs compare the printed form.
 */
export function idOf(name: string): bigint {
  const found = known.get(name);
  if (found !== undefined) return found;
  const id = fnv1a(Buffer.from(name)) | FIRST_DIGIT;
  if (known.size >= MAX_KNOWN) known.clear();
  known.set(name, id);
  return id;
}

/** The id of a member, which does not change when its node first starts. */
export function memberIdOf(member: string): bigint {
  return idOf(uniquePart(member));
}
