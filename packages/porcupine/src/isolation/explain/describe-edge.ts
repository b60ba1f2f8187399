import type { TransactionModel } from '../transaction.ts';
import type { Evidence, VersionPair } from './evidence.ts';
import { listWithout, wrote } from './verify.ts';
import { describeWrite, nameOf, show, verbOf } from './words.ts';

/** How many edges at each end of a long path are mentioned in a sentence. */
const PATH_ENDS = 3;

/** Explains why the source of an edge comes before its target. The sentence has no full stop. */
export function describeEdge(model: TransactionModel, edge: Evidence): string {
  const [from, to] = [nameOf(edge.from), nameOf(edge.to)];
  switch (edge.type) {
    case 'process':
      return `${from} completed before process ${show(edge.to.process!)} began ${to}`;
    case 'realtime':
      return `${from} completed before ${to} began`;
    case 'wr':
      return `${from} ${describeWrite(model, edge.key, edge.value)}, and ${to} read it`;
    case 'ww': {
      const first = `${from} ${describeWrite(model, edge.key, edge.earlier)}`;
      return `${first} before ${to} ${verbOf(model)} ${show(edge.later)}: ${describeReason(model, edge)}`;
    }
    case 'rw': {
      const [key, later] = [show(edge.key), show(edge.later)];
      if (edge.because.kind === 'missing') {
        const list = show(listWithout(edge.from, edge.key, edge.later)!);
        return `${from} read ${list} from key ${key}, without the ${later} that ${to} appended`;
      }
      if (edge.earlier === null)
        return `${from} found key ${key} empty, so it missed the ${later} that ${to} wrote`;
      const read = `${from} read ${show(edge.earlier)} from key ${key}`;
      return `${read}, which ${to} overwrote with ${later}: ${describeReason(model, edge)}`;
    }
    case 'conflict': {
      const both = `${from} and ${to} both wrote key ${show(edge.key)}, so one must see the other`;
      return `${both}, and ${describeEdge(model, { ...edge, type: 'rw' })}`;
    }
  }
}

function describeReason(model: TransactionModel, edge: Evidence & VersionPair): string {
  const { key, earlier, later, because } = edge;
  switch (because.kind) {
    case 'initial':
      return earlier === null ? 'every key starts empty' : `every key starts at ${show(earlier)}`;
    case 'missing':
      return 'every key starts empty';
    case 'listed':
      return `${nameOf(because.reader)} read them in this order`;
    case 'unread':
      return `${nameOf(because.reader)} read the list with ${show(earlier)} and without ${show(later)}`;
    case 'commit-order':
      return `the database numbered their commits ${because.first.commit} and ${because.second.commit}`;
    case 'path': {
      const { first, path, second } = because;
      if (path.length === 0) return `${nameOf(second)} read ${show(earlier)} before it wrote ${show(later)}`;
      const isWriter = wrote(first, key, earlier);
      // The start of the sentence already mentions the later write. For a `ww` edge, it also mentions the earlier
      // write.
      return [
        ...(isWriter && edge.type === 'ww'
          ? []
          : [`${nameOf(first)} ${isWriter ? 'wrote' : 'read'} ${show(earlier)}`]),
        ...describePath(model, path),
        ...(wrote(second, key, later) ? [] : [`${nameOf(second)} read ${show(later)}`]),
      ].join('; ');
    }
  }
}

function describePath(model: TransactionModel, path: readonly Evidence[]): string[] {
  const describe = (edges: readonly Evidence[]): string[] => edges.map((edge) => describeEdge(model, edge));
  const middle = path.slice(PATH_ENDS, -PATH_ENDS);
  if (middle.length < 2) return describe(path);
  return [
    ...describe(path.slice(0, PATH_ENDS)),
    `${middle.length} more dependencies lead from ${nameOf(middle[0]!.from)} to ${nameOf(middle.at(-1)!.to)}`,
    ...describe(path.slice(-PATH_ENDS)),
  ];
}
