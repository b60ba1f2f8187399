/**
 * Matches the id of a node that joined later, or that rejoined without its data. Such an id has a unique suffix, as in
 * `n2..k3f9x2ab`.
 */
const LATER = /^(.+)\.\.[0-9a-z]{8}$/;

/** Given a member id, returns the name with which the node was started. */
export function nameOfMember(id: string): string {
  return LATER.exec(id)?.[1] ?? id;
}
