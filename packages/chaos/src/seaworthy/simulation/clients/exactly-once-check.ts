import { isOfKeys, type HistoryEvent, type OperationEvent } from '../../../runner/history/event.ts';
import { assertProperty } from '../../../simulator/engine/safety/observed-node.ts';

const PROPERTY = 'applied-once';

/**
 * Checks that a write takes effect at most once, and agrees with its response. The history alone rarely shows
 * a duplicate: a second `put` of the same value is visible only if another write and two reads happen to fall
 * around it. Every `put`, `append` and `cas` of the workload writes a unique token, so each change of a key
 * identifies its write.
 */
export class ExactlyOnceCheck {
  /** The revision at which each token was written. */
  readonly #revisions = new Map<string, number>();

  /** Records that the store wrote `token` at `revision`. Throws if the store also wrote it at another revision. */
  written(token: string, revision: number): void {
    const first = this.#revisions.get(token) ?? revision;
    assertProperty(
      first === revision,
      PROPERTY,
      () => `the write of ${token} took effect twice, at revisions ${first} and ${revision}`,
    );
    this.#revisions.set(token, revision);
  }

  /** Throws if the response to a write contradicts what the store did. */
  compare(history: readonly HistoryEvent[]): void {
    const open = new Map<number, string | null>();
    for (const event of history) {
      if (event.process === 'nemesis' || isOfKeys(event)) continue;
      if (event.type === 'invoke') open.set(event.process, tokenOf(event));
      else this.#compareAnswer(open.get(event.process) ?? null, event);
    }
  }

  #compareAnswer(token: string | null, { type, f, value, revision, error }: OperationEvent): void {
    const written = token === null ? undefined : this.#revisions.get(token);
    if (written === undefined || type === 'info') return;
    const told = (what: string) => () =>
      `the write of ${token} took effect at revision ${written}, but its client was told ${what}`;
    assertProperty(type === 'ok', PROPERTY, told(`that it failed (${error})`));
    assertProperty(f !== 'cas' || value === true, PROPERTY, told('that the comparison failed'));
    assertProperty((revision ?? written) === written, PROPERTY, told(`revision ${revision}`));
  }
}

/** The token that an invocation writes, or null if it writes no value. */
function tokenOf({ f, value }: OperationEvent): string | null {
  const written: unknown = f === 'cas' && Array.isArray(value) ? value[1] : value;
  return typeof written === 'string' ? written : null;
}
