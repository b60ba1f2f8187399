import { nodeId, type NodeId, type Random } from '@seaworthy/core';

/*
 * A node has a name, which people choose, and a member id, which Raft goes by. Those who begin a cluster have their name as
 * their id. One that comes later may have had a predecessor of its name, such as itself before its disk was emptied, and does not
 * keep what that one promised: to Raft it must be somebody else. Its id is the name, two dots, which no host name has, and eight
 * characters.
 */
const LATER = /^(.+)\.\.[0-9a-z]{8}$/;
const SUFFIX_CHARACTERS = 8;
/** What of a name fits into an id beside the suffix. */
const MAX_STEM = 63 - SUFFIX_CHARACTERS - 2;

/** The id of the node of `name` whose data directory has this life; see {@link randomId}. */
export function laterId(name: string, directoryId: string): NodeId {
  const digits = Number.parseInt(directoryId.slice(0, 10), 16).toString(36).padStart(SUFFIX_CHARACTERS, '0');
  return nodeId(`${name.slice(0, MAX_STEM)}..${digits.slice(-SUFFIX_CHARACTERS)}`);
}

/*
 * A member that is added before its node is started has no name yet. Its id tells what it is to become. The node keeps the eight
 * characters, so that programs which know the member by them find it again.
 */
const UNSTARTED = /^unstarted-(voter|learner)\.\.([0-9a-z]{8})$/;

/** The id of a member whose node has not been started yet. */
export function unstartedId(role: 'voter' | 'learner', random: Random): NodeId {
  return laterId(`unstarted-${role}`, randomId(random));
}

/** What a member is to become whose node has not been started yet; null for any other member. */
export function roleOfUnstarted(id: string): 'voter' | 'learner' | null {
  return (UNSTARTED.exec(id)?.[1] as 'voter' | 'learner' | undefined) ?? null;
}

/** The id of the node of `name` that becomes the member `unstarted`. */
export function startedId(name: string, unstarted: NodeId): NodeId {
  return nodeId(`${name.slice(0, MAX_STEM)}..${uniquePart(unstarted)}`);
}

/** The part of an id that no other member ever has: the eight characters of one that came later, else all of it. */
export function uniquePart(id: string): string {
  return LATER.test(id) ? id.slice(-SUFFIX_CHARACTERS) : id;
}

/** The name of a member, by its id. */
export function nameOf(id: string): string {
  return LATER.exec(id)?.[1] ?? id;
}

/** Whether `id` is a member of this name. */
export function isNamed(id: string, name: string): boolean {
  return id === name || (LATER.test(id) && nameOf(id) === nameOf(name).slice(0, MAX_STEM));
}

/** Names a data directory, or a cluster, for good: 32 hexadecimal digits by chance. */
export function randomId(random: Random): string {
  return Array.from({ length: 4 }, () => randomIncarnation(random)).join('');
}

/** Names one start of a node: 8 hexadecimal digits by chance. */
export function randomIncarnation(random: Random): string {
  return random.uint32().toString(16).padStart(8, '0');
}
