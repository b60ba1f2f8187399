import { nodeId, type Configuration } from '@seaworthy/core';
import { configuration } from '@seaworthy/core/internal';

import type { Observation } from '../plan.ts';
import { ViolationError } from '../world/world.ts';
import { SafetyChecker } from './safety-checker.ts';

/** The state that a test gives a node. `log` lists the terms of the node's entries, starting at `firstStored`. */
export interface Facts extends Omit<Observation, 'id' | 'last' | 'termAt'> {
  readonly log: readonly number[];
  /** The term of the entry right before the log. */
  readonly baseTerm: number;
}

const FRESH: Facts = {
  incarnation: 1,
  role: 'follower',
  term: 0,
  votedFor: null,
  snapshot: 0,
  applied: 0,
  commit: 0,
  durable: 0,
  firstStored: 1,
  log: [],
  baseTerm: 0,
  configuration: voters('n1', 'n2', 'n3'),
  configurationIndex: 0,
};

export function voters(...names: readonly string[]): Configuration {
  return configuration(names.map(nodeId));
}

export function joint(incoming: readonly string[], outgoing: readonly string[]): Configuration {
  return { ...voters(...incoming), outgoing: outgoing.map(nodeId) };
}

/** A fake cluster: a test sets the state of nodes, and gets the safety checker's verdict. */
export class WatchedCluster {
  readonly watch = new SafetyChecker();
  readonly #facts = new Map<string, Facts>();
  readonly #observations = new Map<string, Observation>();

  /** Applies `changes` to a node and checks it. Returns the violated property, or null. */
  see(id: string, changes: Partial<Facts> = {}): string | null {
    const facts = { ...(this.#facts.get(id) ?? FRESH), ...changes };
    this.#facts.set(id, facts);
    const { log, baseTerm, ...rest } = facts;
    const { firstStored } = facts;
    const base = firstStored - 1;
    const termAt = (index: number): number | undefined =>
      index === base ? baseTerm : this.#facts.get(id)?.log[index - firstStored];
    return this.#observe({ id, ...rest, last: base + log.length, termAt });
  }

  /** Checks a node again with the same observation. `log`, if given, must have the same length as before. */
  seeAgain(id: string, log?: readonly number[]): string | null {
    const facts = this.#facts.get(id);
    const observation = this.#observations.get(id);
    if (facts === undefined || observation === undefined) throw new Error(`${id} was never observed`);
    if (log !== undefined) this.#facts.set(id, { ...facts, log });
    return this.#observe(observation);
  }

  #observe(observation: Observation): string | null {
    this.#observations.set(observation.id, observation);
    return this.#try(() => this.watch.observe([observation]));
  }

  /** Applies the same changes to several nodes, one after the other. */
  seeAll(ids: readonly string[], changes: Partial<Facts>): string | null {
    return ids.map((id) => this.see(id, changes)).find((found) => found !== null) ?? null;
  }

  voted(id: string, term: number, candidate: string): string | null {
    return this.#try(() => this.watch.voted(id, term, candidate));
  }

  /** Records a durable vote for `candidate` by each node in `by`. */
  elect(candidate: string, term: number, by: readonly string[]): string | null {
    return by.map((id) => this.voted(id, term, candidate)).find((found) => found !== null) ?? null;
  }

  /** Elects `id` unanimously in a new term. */
  lead(id: string, changes: Partial<Facts> & { readonly term: number }): string | null {
    const { voters, outgoing } =
      changes.configuration ?? this.#facts.get(id)?.configuration ?? FRESH.configuration;
    return (
      this.elect(id, changes.term, [...voters, ...outgoing]) ??
      this.see(id, { votedFor: id, role: 'leader', ...changes })
    );
  }

  /**
   * Makes `followers` elect `leader` in `term`. Afterwards `log` is durable on all of them, and is committed up to
   * `commit`. `log` must end with an entry of that term.
   */
  reign(
    leader: string,
    followers: readonly string[],
    { term, log, commit = 0, ...more }: Partial<Facts> & { term: number; log: readonly number[] },
  ): string | null {
    const all = { term, votedFor: leader, ...more };
    const base = (more.firstStored ?? 1) - 1;
    return (
      this.elect(leader, term, [leader, ...followers]) ??
      this.seeAll(followers, { role: 'follower', ...all }) ??
      this.see(leader, { role: 'leader', ...all, log, durable: base }) ??
      this.seeAll(followers, { log, durable: base + log.length }) ??
      this.see(leader, { durable: base + log.length }) ??
      this.see(leader, { commit, applied: commit }) ??
      this.seeAll(followers, { commit, applied: commit })
    );
  }

  #try(poll: () => void): string | null {
    try {
      poll();
      return null;
    } catch (error) {
      if (error instanceof ViolationError) return error.property;
      throw error;
    }
  }
}
