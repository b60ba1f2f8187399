import { messageOf } from '../../../../errors.ts';
import { pauseFor } from '../../../../util/pause-for.ts';
import { warn } from '../../../../util/unknown-names.ts';
import type { Bypass, Environment } from '../../../environment/environment.ts';

const MIN_PAUSE_MS = 250;
/**
 * The pause after a search is at least this many times as long as the search, so that slow searches take less than a
 * tenth of the time.
 */
const PAUSE_PER_SEARCH = 10;

/** What is known about paths that bypass a cut. */
export interface BypassFindings {
  /**
   * A bypass that was seen at any time in the run. Nodes that have found a way around one cut can use it for any other.
   */
  readonly seen?: Bypass | undefined;
  /** Why a search during this partition could not rule out a bypass. */
  readonly uncertainty?: string | undefined;
  /** False in an environment without `bypasses`. */
  readonly wasSearched: boolean;
}

const seenIn = new WeakMap<Environment, Bypass>();
const warned = new WeakSet<Environment>();

/** Searches for bypasses throughout one partition. */
export class BypassWatch {
  readonly #environment: Environment;
  readonly #over = new AbortController();
  #uncertainty: string | undefined;
  #polling: Promise<void> = Promise.resolve();

  constructor(environment: Environment) {
    this.#environment = environment;
  }

  async start(): Promise<void> {
    if (this.#environment.bypasses === undefined) return;
    await this.#search();
    this.#polling = this.#poll();
  }

  /** Ends the watch with a last search. */
  async finish(): Promise<BypassFindings> {
    const environment = this.#environment;
    this.cancel();
    if (environment.bypasses === undefined) {
      if (!warned.has(environment))
        warn(
          'this environment cannot look for paths that bypass a cut, such as a relay or a second network; the verdict assumes that the nodes have none',
        );
      warned.add(environment);
      return { wasSearched: false };
    }
    await Promise.all([this.#polling, this.#search()]);
    return { wasSearched: true, seen: seenIn.get(environment), uncertainty: this.#uncertainty };
  }

  cancel(): void {
    this.#over.abort();
  }

  async #poll(): Promise<void> {
    const { signal } = this.#over;
    for (await pauseFor(MIN_PAUSE_MS, signal, { ref: false }); !signal.aborted;) {
      const begin = performance.now();
      await this.#search();
      // More searches would change nothing.
      if (this.#uncertainty !== undefined || seenIn.has(this.#environment)) return;
      await pauseFor(Math.max(MIN_PAUSE_MS, PAUSE_PER_SEARCH * (performance.now() - begin)), signal, {
        ref: false,
      });
    }
  }

  async #search(): Promise<void> {
    const environment = this.#environment;
    if (seenIn.has(environment)) return;
    try {
      const found = await environment.bypasses?.();
      if (found === undefined) this.#uncertainty ??= 'this environment cannot search for such paths';
      else if (found[0] !== undefined) seenIn.set(environment, found[0]);
    } catch (error) {
      this.#uncertainty ??= messageOf(error);
    }
  }
}
