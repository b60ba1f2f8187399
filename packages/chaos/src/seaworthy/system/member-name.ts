/** A node that came later, or came back without data, has an id of its own: `n2..k3f9x2ab`. */
const LATER = /^(.+)\.\.[0-9a-z]{8}$/;

/** Extracts the name with which a node was started from its member id. */
export function nameOfMember(id: string): string {
  return LATER.exec(id)?.[1] ?? id;
}
