interface Node<Item> {
  readonly item: Item;
  at: number;
  /** The earliest deadline in this node's subtree. */
  earliest: number;
  height: number;
  left: Tree<Item>;
  right: Tree<Item>;
}

type Tree<Item> = Node<Item> | null;

interface Numbered {
  readonly id: number;
}

/**
 * Items with deadlines, in an AVL tree that is ordered by id. Each node stores the earliest deadline in its
 * subtree. The due items with the lowest ids can therefore be found without visiting the others, however many are
 * due.
 */
export class Deadlines<Item extends Numbered> {
  #root: Tree<Item> = null;

  get earliest(): number {
    return earliestOf(this.#root);
  }

  set(item: Item, at: number): void {
    this.#root = withItem(this.#root, item, at);
  }

  delete({ id }: Item): void {
    this.#root = without(this.#root, id);
  }

  /** The items that are due at `now`, lowest id first. Returns at most `limit` items. */
  dueBy(now: number, limit: number = Infinity): Item[] {
    const due: Item[] = [];
    const visit = (node: Tree<Item>): void => {
      if (node === null || node.earliest > now) return;
      visit(node.left);
      if (due.length === limit) return;
      if (node.at <= now) due.push(node.item);
      visit(node.right);
    };
    visit(this.#root);
    return due;
  }
}

function withItem<Item extends Numbered>(node: Tree<Item>, item: Item, at: number): Node<Item> {
  if (node === null) return { item, at, earliest: at, height: 1, left: null, right: null };
  if (item.id < node.item.id) node.left = withItem(node.left, item, at);
  else if (item.id > node.item.id) node.right = withItem(node.right, item, at);
  else if (item === node.item) node.at = at;
  else throw new RangeError(`two items have the id ${item.id}`);
  return balanced(node);
}

function without<Item extends Numbered>(node: Tree<Item>, id: number): Tree<Item> {
  if (node === null) return null;
  if (id < node.item.id) node.left = without(node.left, id);
  else if (id > node.item.id) node.right = without(node.right, id);
  else {
    if (node.right === null) return node.left;
    let next = node.right;
    while (next.left !== null) next = next.left;
    next.right = without(node.right, next.item.id);
    next.left = node.left;
    return balanced(next);
  }
  return balanced(node);
}

function balanced<Item>(node: Node<Item>): Node<Item> {
  const excess = heightOf(node.left) - heightOf(node.right);
  if (Math.abs(excess) < 2) return updated(node);
  const [high, low] = excess > 0 ? (['left', 'right'] as const) : (['right', 'left'] as const);
  const child = node[high] as Node<Item>;
  if (heightOf(child[low]) > heightOf(child[high])) node[high] = rotated(child, low);
  return rotated(node, high);
}

/** Makes the child on one side the root of the subtree. */
function rotated<Item>(node: Node<Item>, side: 'left' | 'right'): Node<Item> {
  const other = side === 'left' ? 'right' : 'left';
  const child = node[side] as Node<Item>;
  node[side] = child[other];
  child[other] = updated(node);
  return updated(child);
}

function updated<Item>(node: Node<Item>): Node<Item> {
  node.height = 1 + Math.max(heightOf(node.left), heightOf(node.right));
  node.earliest = Math.min(node.at, earliestOf(node.left), earliestOf(node.right));
  return node;
}

function heightOf(tree: Tree<unknown>): number {
  return tree === null ? 0 : tree.height;
}

function earliestOf(tree: Tree<unknown>): number {
  return tree === null ? Infinity : tree.earliest;
}
