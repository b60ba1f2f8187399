import type { ExampleLinks, Span } from '../../page/index.ts';
import type { Context } from './context.ts';
import { everything } from './filter.ts';
import { info } from './model.ts';
import type { Timeline } from './timeline.ts';

/**
 * The transactions of an anomaly are shown alone if they span more calls and returns than `points`, or if the timeline
 * has more rows than `rows`.
 */
const CROWDED = { points: 48, rows: 24 };

/** Navigates to the anomalies in a history of transactions. */
export class ExampleTour {
  readonly #context: Context;
  readonly #timeline: Timeline;
  readonly #rows: number;

  constructor(context: Context, timeline: Timeline) {
    this.#context = context;
    this.#timeline = timeline;
    this.#rows = context.rows.length;
  }

  /** Highlights the transactions of an anomaly, or only the two transactions of one edge, and brings them into view. */
  show(example: number, edge?: number): void {
    const { model, view } = this.#context;
    const { core, edges } = model.examples[example]!;
    const numbers = edge === undefined ? core : edges[edge]!.operations;
    if (numbers.length === 0) return;
    const { from, to } = this.#ranksOf(numbers);
    const alone = to - from > CROWDED.points || this.#rows > CROWDED.rows;
    this.#context.setFilter({ ...everything, example, edge, alone });
    const { axis } = this.#context;
    const [begin, end] = [axis.ofRank(from), axis.ofRank(to)];
    const air = Math.max((end - begin) * 0.12, axis.closest / 4);
    view.show({ from: begin - air, to: end + air });
    this.#timeline.unpin();
    this.#timeline.revealOperations(numbers);
  }

  next(): void {
    const { model, filter } = this.#context;
    if (model.examples.length > 0) this.show(((filter.example ?? -1) + 1) % model.examples.length);
  }

  linksOf(example: number): ExampleLinks {
    const go = (edge?: number): void => {
      this.show(example, edge);
      this.#timeline.element.closest('section')?.scrollIntoView({ block: 'nearest' });
    };
    return {
      all: () => go(),
      edge: go,
      transaction: (id) => {
        go();
        const { examples, data } = this.#context.model;
        const number = examples[example]!.operations.find((each) => data.operations.id[each] === id);
        if (number !== undefined) this.#timeline.pinOperation(number);
      },
    };
  }

  /**
   * Returns the span of these transactions, as indices into `model.points`. A transaction of unknown outcome has no
   * end, so only its beginning counts.
   */
  #ranksOf(numbers: readonly number[]): Span {
    const { call, return: end, outcome } = this.#context.model;
    return {
      from: Math.min(...numbers.map((number) => call[number]!)),
      to: Math.max(...numbers.map((number) => (outcome[number] === info ? call[number]! + 1 : end[number]!))),
    };
  }
}
