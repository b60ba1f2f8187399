/** The result of looking up the node `id`. Throws a `RangeError` if there was none. */
export function knownNode<Node>(id: string, found: Node | undefined): Node {
  if (found === undefined) throw new RangeError(`expected one of the nodes of the cluster, found ${id}`);
  return found;
}
