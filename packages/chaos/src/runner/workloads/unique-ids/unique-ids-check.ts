import type { CompletedOperation } from '../../history/completed-operation.ts';
import { OperationCheck } from '../../checkers/operation-check.ts';

const BUCKETS = 1 << 16;

/** No id is handed out twice. */
export class UniqueIdsCheck extends OperationCheck {
  /**
   * Each bucket is a string with one line per id, which holds the id and the index of its operation. Strings can hold
   * millions of ids, whereas a `Map` cannot.
   */
  readonly #buckets = new Map<number, string>();

  constructor() {
    super('ids', 'duplicated');
  }

  protected completed({ type, result, index }: CompletedOperation): void {
    if (type !== 'ok') return;
    this.findings.count('ids');
    // JSON contains no raw tab or line break, so these characters can serve as separators.
    const id = JSON.stringify(result);
    const [at, head] = [bucketOf(id), `\n${id}\t`];
    const bucket = this.#buckets.get(at) ?? '';
    const position = bucket.indexOf(head);
    // Unlike `+`, `join` makes a flat string.
    if (position < 0) return void this.#buckets.set(at, [bucket, head, index.toString(36)].join(''));
    const operations = [parseInt(bucket.slice(position + head.length), 36), index];
    this.findings.violation('duplicated', { sentence: `the id ${id} was generated twice.`, operations });
  }

  protected unknownReason(): string | undefined {
    return this.findings.count('ids', 0) < 2 ? 'fewer than two ids were generated' : undefined;
  }
}

/** FNV-1a. */
function bucketOf(text: string): number {
  let hash = 0x811c9dc5;
  for (let at = 0; at < text.length; at++) hash = Math.imul(hash ^ text.charCodeAt(at), 0x01000193);
  return (hash >>> 0) % BUCKETS;
}
