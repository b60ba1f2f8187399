import type { Configuration } from '@seaworthy/core';

import type { Observation } from '../plan.ts';
import type { ObservedLog } from './observed-log.ts';
import { assertSafety, staysLeader, type ObservedNode } from './observed-node.ts';
import { disjointMajorities } from './overlap.ts';

interface IndexedConfiguration {
  readonly index: number;
  readonly configuration: Configuration;
}

/** A configuration that a leader was seen to put into its log. */
interface Proposed extends IndexedConfiguration {
  readonly term: number;
}

/** Checks membership changes (Raft thesis §4). Every violation is reported as `configuration-safety`. */
export class ConfigurationCheck {
  /** The configuration at each `term/index`, which must be the same on every node that has that entry. */
  readonly #at = new Map<string, IndexedConfiguration>();
  /** In index order, except where logs were truncated. */
  readonly #proposed: Proposed[] = [];
  /** The newest configuration that was committed. */
  #decided: IndexedConfiguration | null = null;

  /** The newest configuration that was seen to be committed. */
  get decided(): Configuration | null {
    return this.#decided?.configuration ?? null;
  }

  /** `changed`: whether the log differs from the previous observation. */
  check(node: Observation, last: ObservedNode | null, log: ObservedLog, changed: boolean): void {
    const isOther = last?.observation.configuration !== node.configuration;
    if (!isOther && !changed) return;
    this.#sameForAll(node);
    if (isOther && staysLeader(last, node)) this.#proposes(node, last.observation);
    this.#newestInEffect(node, log);
  }

  /**
   * Consecutive committed configurations must not have disjoint majorities, or both could commit
   * independently (thesis §4.1).
   */
  committed(index: number, term: number, id: string): void {
    const placed = this.#at.get(`${term}/${index}`);
    if (placed === undefined) return;
    this.#assertOverlap(this.#decided, placed, () => `${id} commits the configuration at ${index}`);
    this.#decided = placed;
  }

  /** A position in the log determines everything before it, and so the configuration in effect there. */
  #sameForAll({ id, configuration, configurationIndex: index, last, termAt }: Observation): void {
    assertSafety(
      index <= last,
      'configuration-safety',
      () => `${id} goes by a configuration at ${index}, and its log ends at ${last}`,
    );
    // Each node gets the initial configuration at startup; a joining node need not know the founders.
    if (index === 0) {
      if (configuration.voters.length > 0) this.#decided ??= { index, configuration };
      return;
    }
    const term = termAt(index);
    if (term === undefined) return;
    const known = this.#at.get(`${term}/${index}`);
    if (known === undefined) this.#at.set(`${term}/${index}`, { index, configuration });
    else
      assertSafety(
        sameVoters(known.configuration, configuration),
        'configuration-safety',
        () =>
          `${id} goes by ${describe(configuration)} at ${term}/${index}, where others go by ${describe(known.configuration)}`,
      );
  }

  /**
   * Checks that a leader appends a configuration only after two entries have committed: the previous configuration, and
   * an entry of the leader's own term. Otherwise the changes of two leaders could commit on disjoint majorities
   * (raft-dev, 2015).
   *
   * It is sound to check this after the step. The commit index only grows, so a condition that fails now also failed at
   * the time of the append.
   */
  #proposes(node: Observation, before: Observation): void {
    const { id, term, commit, configuration, configurationIndex: index, termAt } = node;
    if (termAt(index) !== term) return;
    assertSafety(
      before.configurationIndex <= commit,
      'configuration-safety',
      () =>
        `${id} changes the configuration at ${index}, while the one at ${before.configurationIndex} has not committed`,
    );
    assertSafety(
      termAt(commit) === term,
      'configuration-safety',
      () => `${id} changes the configuration at ${index} before it has committed anything in term ${term}`,
    );
    const proposed = { index, term, configuration };
    // Compare the two configurations only if they are consecutive. If there was an unobserved configuration between
    // them, it must have committed, which would have moved the commit index past the previous end of the log.
    if (commit <= before.last)
      this.#assertOverlap(
        { index: before.configurationIndex, configuration: before.configuration },
        proposed,
        () => `${id} changes the configuration at ${index}`,
      );
    this.#proposed.push(proposed);
  }

  /** The newest configuration in a log is in effect, committed or not (thesis §4.1). */
  #newestInEffect({ id, configurationIndex }: Observation, log: ObservedLog): void {
    const ignored = this.#proposed.findLast(
      ({ index, term }) => index > configurationIndex && log.at(index) === term,
    );
    assertSafety(
      ignored === undefined,
      'configuration-safety',
      () =>
        `${id} goes by the configuration at ${configurationIndex}, and its log holds one at ${ignored?.index ?? 0}`,
    );
  }

  #assertOverlap(before: IndexedConfiguration | null, next: IndexedConfiguration, what: () => string): void {
    const apart = before === null ? null : disjointMajorities(before.configuration, next.configuration);
    assertSafety(
      apart === null,
      'configuration-safety',
      () =>
        `${what()}, by which ${apart?.[1] ?? ''} can decide, while ${apart?.[0] ?? ''} can by the one at ${before?.index ?? 0}`,
    );
  }
}

function sameVoters(one: Configuration, other: Configuration): boolean {
  return sameNodes(one.voters, other.voters) && sameNodes(one.outgoing, other.outgoing);
}

function sameNodes(one: readonly string[], other: readonly string[]): boolean {
  return one.length === other.length && one.every((node) => other.includes(node));
}

function describe({ voters, outgoing }: Configuration): string {
  return outgoing.length === 0 ? voters.join(' ') : `${voters.join(' ')} jointly with ${outgoing.join(' ')}`;
}
