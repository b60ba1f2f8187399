import type { CompletedOperation } from '../../history/completed-operation.ts';
import type { Json } from '../../history/operation.ts';
import { ElementCheck, type Elements, type Write } from '../../checkers/element-check.ts';

interface Log extends Elements {
  longest: readonly Json[];
  /** The read that returned `longest`. */
  longestBy: number;
  /** One violation of the order is reported for a key, since every later read would repeat it. */
  isBroken: boolean;
}

/**
 * Checks an append-only log. Reads may be stale, but all of them must be prefixes of a single order. That order must
 * respect the real-time order of the appends. The final read must contain every acknowledged element.
 */
export class LogCheck extends ElementCheck<Log> {
  constructor(convergenceMs: number) {
    super('append', () => ({ writes: new Map(), longest: [], longestBy: 0, isBroken: false }), convergenceMs);
  }

  protected read(read: CompletedOperation, log: Log): void {
    if (read.type !== 'ok' || read.f !== 'read') return;
    const elements = this.seeAll(read, log);
    log.isBroken ||= this.#diverges(read, [...elements], log) || this.#skips(read, [...elements], log);
    if (read.final)
      this.settle(
        read,
        this.losses(read, log, (element) => elements.has(element), 'the final read lacks it'),
      );
  }

  #diverges({ key, index }: CompletedOperation, list: readonly Json[], log: Log): boolean {
    const { longest, longestBy } = log;
    const at = list.findIndex(
      (element, position) => position < longest.length && element !== longest[position],
    );
    if (at >= 0) {
      const [first, second] = [longest[at], list[at]].map((element) => JSON.stringify(element));
      const sentence = `two reads of ${key} disagree on position ${at}: one has ${first}, the other ${second}.`;
      this.findings.violation('diverged', { sentence, key, operations: [longestBy, index] });
    } else if (list.length > longest.length) Object.assign(log, { longest: list, longestBy: index });
    return at >= 0;
  }

  /**
   * Whether the list skips an element. That is so if an element A was acknowledged before the append of an element B
   * began, and the list contains B without A before it.
   */
  #skips({ key, index }: CompletedOperation, list: readonly Json[], { writes }: Log): boolean {
    const positions = new Map(list.map((element, position) => [element, position]));
    // For each position, the earlier element in the list whose append began last.
    const latest: (readonly [Json, Write] | undefined)[] = [undefined];
    for (const element of list) {
      const [write, before] = [writes.get(element), latest.at(-1)];
      latest.push(write !== undefined && write.index > (before?.[1].index ?? -1) ? [element, write] : before);
    }
    for (const [element, write] of writes) {
      const later = latest[positions.get(element) ?? list.length];
      if (later === undefined || (write.endIndex ?? Infinity) > later[1].index) continue;
      const [a, b] = [element, later[0]].map((one) => JSON.stringify(one));
      const relation = positions.has(element) ? 'before' : 'without';
      const sentence = `a read of ${key} has ${b} ${relation} ${a}, although ${a} was acknowledged before the append of ${b} began.`;
      this.findings.violation('misordered', {
        sentence,
        key,
        operations: [write.index, later[1].index, index],
      });
      return true;
    }
    return false;
  }
}
