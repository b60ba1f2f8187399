/**
 * An event emitter that calls each listener in a deferred task, so that a listener that throws disturbs neither the
 * client nor other listeners.
 */
export class Emitter<Events extends object> {
  readonly #listeners = new Map<keyof Events, Set<(event: never) => void>>();
  readonly #defer: (run: () => void) => void;

  constructor(defer: (run: () => void) => void) {
    this.#defer = defer;
  }

  /** Returns a function that removes the listener. */
  on<Name extends keyof Events>(name: Name, listener: (event: Events[Name]) => void): () => void {
    const known = this.#listeners.get(name);
    const listeners = known ?? new Set<(event: never) => void>();
    if (known === undefined) this.#listeners.set(name, listeners);
    const entry = (event: Events[Name]): void => {
      listener(event);
    };
    listeners.add(entry);
    return () => listeners.delete(entry);
  }

  emit<Name extends keyof Events>(name: Name, event: Events[Name]): void {
    for (const listener of this.#listeners.get(name) ?? []) {
      this.#defer(() => {
        (listener as (event: Events[Name]) => void)(event);
      });
    }
  }
}
