import { spread } from '../measure-group.mjs';

/** Collects what the parts measure, round by round, into rows like those of the loads. */
export class Rounds {
  #shapes = new Map();

  /** Adds one round's figures of a system, which has a `name` and a `label` with its version. */
  add(shape, { name, label }, figures) {
    if (!this.#shapes.has(shape)) this.#shapes.set(shape, {});
    const system = (this.#shapes.get(shape)[name] ??= { label });
    for (const [figure, value] of Object.entries(figures))
      system[figure] = spread([...(system[figure]?.all ?? []), value]);
  }

  rows() {
    return [...this.#shapes].map(([shape, systems]) => ({ shape, systems }));
  }
}
