import type { KeyRange } from '@seaworthy/client/wire';

/** The upper bound of a range, which the range does not include. An empty bound is above all keys. */
type End = Uint8Array;

interface Node<Item> {
  readonly item: Item;
  readonly start: Uint8Array;
  readonly end: End;
  /** Orders the nodes that have the same start. */
  readonly number: number;
  left: Tree<Item>;
  right: Tree<Item>;
  height: number;
  /** The highest end in this subtree. */
  highest: End;
}

type Tree<Item> = Node<Item> | null;

/**
 * Finds the ranges that contain a key, in a time that grows with the logarithm of the number of ranges, whatever their
 * shape. It is an interval tree (Cormen et al., "Introduction to Algorithms", 14.3): an AVL tree in the order of the
 * ranges' starts, in which each node also knows the highest end below it. The bounds are not copied.
 */
export class RangeIndex<Item> {
  readonly #nodes = new Map<Item, Node<Item>>();
  #root: Tree<Item> = null;
  #added = 0;

  /** The most nodes on the path to a key. */
  get height(): number {
    return heightOf(this.#root);
  }

  /** Adds an item that is not in the index. */
  add({ key: start, end }: KeyRange & { readonly end: End }, item: Item): void {
    const node = {
      item,
      start,
      end,
      number: this.#added++,
      left: null,
      right: null,
      height: 1,
      highest: end,
    };
    this.#nodes.set(item, node);
    this.#root = inserted(this.#root, node);
  }

  delete(item: Item): void {
    const node = this.#nodes.get(item);
    if (node === undefined) return;
    this.#nodes.delete(item);
    this.#root = without(this.#root as Node<Item>, node);
  }

  /** Visits the items of the ranges that contain the key. `visit` must not change the index. */
  forEachAround(key: Uint8Array, visit: (item: Item) => void): void {
    for (let node = this.#root; node !== null;) {
      if (Buffer.compare(key, node.start) < 0) node = node.left;
      else {
        forEachEndingAfter(node.left, key, visit);
        if (isBelow(key, node.end)) visit(node.item);
        node = node.right;
      }
    }
  }
}

function forEachEndingAfter<Item>(tree: Tree<Item>, key: Uint8Array, visit: (item: Item) => void): void {
  for (let node = tree; node !== null && isBelow(key, node.highest); node = node.right) {
    forEachEndingAfter(node.left, key, visit);
    if (node.end === node.highest || isBelow(key, node.end)) visit(node.item);
  }
}

function isBelow(key: Uint8Array, end: End): boolean {
  return end.length === 0 || Buffer.compare(key, end) < 0;
}

function comesBefore<Item>(a: Node<Item>, b: Node<Item>): boolean {
  return (Buffer.compare(a.start, b.start) || a.number - b.number) < 0;
}

function inserted<Item>(tree: Tree<Item>, node: Node<Item>): Node<Item> {
  if (tree === null) return node;
  if (comesBefore(node, tree)) tree.left = inserted(tree.left, node);
  else tree.right = inserted(tree.right, node);
  return balanced(tree);
}

function without<Item>(tree: Node<Item>, node: Node<Item>): Tree<Item> {
  if (tree !== node) {
    if (comesBefore(node, tree)) tree.left = without(tree.left as Node<Item>, node);
    else tree.right = without(tree.right as Node<Item>, node);
    return balanced(tree);
  }
  if (node.left === null || node.right === null) return node.left ?? node.right;
  let next = node.right;
  while (next.left !== null) next = next.left;
  next.right = without(node.right, next);
  next.left = node.left;
  return balanced(next);
}

/** Restores the balance of a node whose subtrees are balanced, and differ in height by at most two. */
function balanced<Item>(node: Node<Item>): Node<Item> {
  const slope = heightOf(node.right) - heightOf(node.left);
  if (Math.abs(slope) < 2) return updated(node);
  const [tall, short] = slope > 0 ? (['right', 'left'] as const) : (['left', 'right'] as const);
  const child = node[tall] as Node<Item>;
  if (heightOf(child[short]) > heightOf(child[tall])) node[tall] = rotated(child, short, tall);
  return rotated(node, tall, short);
}

type Side = 'left' | 'right';

/** Lifts the child on the side `from` into the node's place. The node becomes its child on the side `to`. */
function rotated<Item>(node: Node<Item>, from: Side, to: Side): Node<Item> {
  const child = node[from] as Node<Item>;
  node[from] = child[to];
  child[to] = updated(node);
  return updated(child);
}

function updated<Item>(node: Node<Item>): Node<Item> {
  node.height = 1 + Math.max(heightOf(node.left), heightOf(node.right));
  node.highest = higherOf(higherOf(node.end, node.right), node.left);
  return node;
}

function higherOf<Item>(end: End, tree: Tree<Item>): End {
  return tree !== null && end.length > 0 && isBelow(end, tree.highest) ? tree.highest : end;
}

function heightOf<Item>(tree: Tree<Item>): number {
  return tree?.height ?? 0;
}
