import { nodeId, type NodeId, type Random } from '@seaworthy/core';

/*
 * A node has a name, which the operator chooses, and a member id, which Raft uses. A founder's id is its name. A node
 * that joins later may have had a predecessor of the same name, such as itself before its disk was wiped. It lacks that
 * predecessor's votes and log, so Raft must treat it as a different member. Its id therefore consists of the name, two
 * dots (which no host name contains), and eight characters.
 */
const LATER = /^(.+)\.\.[0-9a-z]{8}$/;
const SUFFIX_CHARACTERS = 8;
/** The maximum length of the name in an id that also has the suffix. */
const MAX_STEM = 63 - SUFFIX_CHARACTERS - 2;

/** The member id of a node that joins later, from its name and its directory id; see {@link randomId}. */
export function laterId(name: string, directoryId: string): NodeId {
  const digits = Number.parseInt(directoryId.slice(0, 10), 16).toString(36).padStart(SUFFIX_CHARACTERS, '0');
  return nodeId(`${name.slice(0, MAX_STEM)}..${digits.slice(-SUFFIX_CHARACTERS)}`);
}

/*
 * A member that is added before its node is started has no name yet, and its id encodes its intended role. When the
 * node starts, its id keeps the eight-character suffix, so that programs which identify the member by that suffix find
 * it again.
 */
const UNSTARTED = /^unstarted-(voter|learner)\.\.([0-9a-z]{8})$/;

/** The id of a member whose node has not been started yet. */
export function unstartedId(role: 'voter' | 'learner', random: Random): NodeId {
  return laterId(`unstarted-${role}`, randomId(random));
}

/** The intended role of an unstarted member; null for any other member. */
export function roleOfUnstarted(id: string): 'voter' | 'learner' | null {
  return (UNSTARTED.exec(id)?.[1] as 'voter' | 'learner' | undefined) ?? null;
}

/** Leaves out the unstarted members, which hold no data and have no vote. */
export function started<Id extends string>(members: readonly Id[]): readonly Id[] {
  return members.filter((id) => roleOfUnstarted(id) === null);
}

/** The id that the node called `name` gets when it takes the place of the member `unstarted`. */
export function startedId(name: string, unstarted: NodeId): NodeId {
  return nodeId(`${name.slice(0, MAX_STEM)}..${uniquePart(unstarted)}`);
}

/** The part of an id that no other member ever has: the suffix of a later member, or a founder's whole id. */
export function uniquePart(id: string): string {
  return LATER.test(id) ? id.slice(-SUFFIX_CHARACTERS) : id;
}

/** The name of a member, by its id. */
export function nameOf(id: string): string {
  return LATER.exec(id)?.[1] ?? id;
}

/** Whether the member `id` has this name. */
export function isNamed(id: string, name: string): boolean {
  return id === name || (LATER.test(id) && nameOf(id) === nameOf(name).slice(0, MAX_STEM));
}

/** A permanent id for a data directory or a cluster: 32 random hexadecimal digits. */
export function randomId(random: Random): string {
  return Array.from({ length: 4 }, () => randomIncarnation(random)).join('');
}

/** The id of one start of a node: 8 random hexadecimal digits. */
export function randomIncarnation(random: Random): string {
  return random.uint32().toString(16).padStart(8, '0');
}
