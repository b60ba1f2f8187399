/** An operation on a list. `begin` and `end` are logical times, from a counter of all client events. */
export interface Operation {
  readonly client: string;
  readonly key: string;
  readonly begin: number;
  /** Infinity if the operation never got an answer. */
  end: number;
  /** What was appended; null for a read. */
  readonly item: string | null;
  /** The list that a read saw, or that an append returned. */
  seen: readonly string[] | null;
}

interface Placed extends Operation {
  /** The operation's position in the only order that is consistent with the final lists. */
  readonly place: number;
}

/**
 * Checks whether operations on lists of unique items are linearizable. Returns null if they are, and otherwise the
 * reason. `last` returns the final state of each list, which was read after all operations. An append is ordered by the
 * position of its item, and a read comes right after the last item that it saw. No other order gives the same answers,
 * so this order must agree with the real-time order of the operations.
 */
export function whyNotLinearizable(
  operations: readonly Operation[],
  last: (key: string) => readonly string[],
): string | null {
  for (const key of new Set(operations.map((operation) => operation.key))) {
    const list = last(key);
    const ofKey = operations.filter((operation) => operation.key === key);
    const wrong = whyNoPlaces(ofKey, list) ?? whyNotInOrder(placesOf(ofKey, list));
    if (wrong !== null) return `${key}: ${wrong}`;
  }
  return null;
}

function whyNoPlaces(operations: readonly Operation[], list: readonly string[]): string | null {
  if (new Set(list).size !== list.length) return `an item is there twice in ${list.join(' ')}`;
  const appended = new Set(operations.flatMap(({ item }) => (item === null ? [] : [item])));
  const phantom = list.find((item) => !appended.has(item));
  if (phantom !== undefined) return `nobody ever appended ${phantom}`;
  for (const { client, item, seen, end } of operations) {
    if (item !== null && end !== Infinity && !list.includes(item)) return `${item} of ${client} was lost`;
    if (seen !== null && !seen.every((other, at) => list[at] === other))
      return `${client} saw ${seen.join(' ')}, which ${list.join(' ')} does not begin with`;
    if (item !== null && seen !== null && seen.at(-1) !== item) return `${client} was not answered ${item}`;
  }
  return null;
}

function placesOf(operations: readonly Operation[], list: readonly string[]): readonly Placed[] {
  const placed = operations.map((operation) => {
    const { item, seen } = operation;
    return { ...operation, place: item === null ? (seen?.length ?? NaN) - 0.5 : list.indexOf(item) };
  });
  return placed.filter(({ place, end }) => place >= -0.5 && (place >= 0 || end !== Infinity));
}

/** Checks the real-time order: no operation may have ended before an operation that is ordered ahead of it began. */
function whyNotInOrder(placed: readonly Placed[]): string | null {
  const ordered = [...placed].sort((a, b) => a.place - b.place);
  let latest: Placed | null = null;
  let equals: Placed[] = [];
  for (const operation of ordered) {
    if (equals[0] !== undefined && equals[0].place < operation.place) {
      for (const equal of equals) if (equal.begin > (latest?.begin ?? -1)) latest = equal;
      equals = [];
    }
    equals.push(operation);
    if (latest !== null && operation.end < latest.begin)
      return `${describe(operation)} had ended before ${describe(latest)} began, which comes before it`;
  }
  return null;
}

function describe({ client, item, seen, begin, end }: Operation): string {
  const what = item === null ? `a read of ${seen?.length ?? '?'} items` : `the append of ${item}`;
  return `${what} by ${client} (${begin} to ${end})`;
}
