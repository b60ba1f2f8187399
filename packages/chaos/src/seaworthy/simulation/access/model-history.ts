import type { Entry } from '@seaworthy/core';

import { advance, execute, inherit, withSettings, type Choices } from './model/execute.ts';
import { describeRequest } from './model/request.ts';
import { emptyState, type State } from './model/state.ts';
import type { Passwords } from './passwords.ts';
import { readEntry } from './read-entry.ts';

/** A request in the log. */
export interface Step {
  /** The result of `describeRequest`. */
  readonly request: string;
  readonly choices: Choices;
  /** The state in which the request was executed. */
  readonly before: State;
}

/** The model at one entry of the log. */
export interface Position {
  /** Null at index 0. */
  readonly entry: Entry | null;
  readonly steps: readonly Step[];
  /** The state after the entry. */
  readonly state: State;
  /** The offset that is added to a log index to get the id of a session that is opened at that index. */
  readonly sessionBase: number;
}

/**
 * The model's state at each entry of the committed log. The model applies every entry, and never restores a snapshot.
 */
export class ModelHistory {
  readonly #passwords: Passwords;
  /** The positions, by log index. */
  readonly #positions: Position[];
  /** The index at which the latest restored or recovered cluster began; 0 for the first cluster. */
  #firstIndex = 0;
  #mayFork = false;

  constructor(limits: State['limits'], passwords: Passwords) {
    this.#passwords = passwords;
    this.#positions = [{ entry: null, steps: [], state: emptyState(limits), sessionBase: 0 }];
  }

  get lastIndex(): number {
    return this.#positions.length - 1;
  }

  get state(): State {
    return this.at(this.lastIndex).state;
  }

  get firstIndex(): number {
    return this.#firstIndex;
  }

  /** The entries that have led to the current state, including the entries of earlier clusters. */
  get log(): readonly Entry[] {
    return this.#positions.flatMap(({ entry }) => entry ?? []);
  }

  at(index: number): Position {
    return this.#positions[index] as Position;
  }

  /**
   * Announces a restore or recovery. The next cluster continues from a prefix of the log, and may replace the remaining
   * entries.
   */
  expectNewCluster(): void {
    this.#mayFork = true;
    this.#firstIndex = 0;
  }

  /** Called when a node is about to apply `entry`. Other nodes may have applied the entry already. */
  follow(entry: Entry): void {
    const { index, term, data } = entry;
    const known = this.#positions[index]?.entry ?? undefined;
    const isKnown = known !== undefined && known.term === term && Buffer.compare(known.data, data) === 0;
    if (isKnown || (known !== undefined && !this.#mayFork)) return;
    this.#positions.length = index;
    this.#positions.push(this.#apply(this.at(index - 1), entry));
  }

  #apply({ state, sessionBase }: Position, entry: Entry): Position {
    const { index, kind, data } = entry;
    const steps: Step[] = [];
    for (const logged of kind === 'command' ? readEntry(data, this.#passwords) : []) {
      if (logged.type === 'settings') state = withSettings(state, logged.settings);
      else if (logged.type === 'succession') {
        [state, sessionBase] = [inherit(state), logged.floor - index];
        [this.#firstIndex, this.#mayFork] = [index, false];
      } else {
        const { request, sender, time, token, owner } = logged;
        const choices = { isTimed: time > 0, session: sessionBase + index, token, owner };
        const before = advance(state, time);
        steps.push({ request: describeRequest(request), choices, before });
        ({ state } = execute(before, sender, request, choices));
      }
    }
    return { entry: { ...entry, data: Uint8Array.from(data) }, steps, state, sessionBase };
  }
}
