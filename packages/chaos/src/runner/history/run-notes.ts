// The runner describes a run in the first and the last note of its history, so that the verdict can be derived from
// nothing but the history.
import type { Assumption } from './assumption.ts';
import type { HistoryEvent, NoteRecord } from './event.ts';
import type { Json } from './operation.ts';
import type { ReasonCode } from './reason.ts';

/**
 * The rules that a valid run must meet, in addition to having a history that satisfies its model. A test may waive each
 * rule by its name.
 */
export const RULES = [
  'durability',
  'convergence',
  'liveness',
  'crashes',
  'exposure',
  'integrity',
  'protocol',
  'assertions',
] as const;
export type Rule = (typeof RULES)[number];

export const PHASES = ['set-up', 'main', 'quiet', 'final reads', 'last look', 'end'] as const;
export type Phase = (typeof PHASES)[number];

/** `default`: the test names no faults. */
export type Depth = 'default' | 'thorough';

/** What the first note of a history says about its run. */
export interface RunStart {
  readonly workload: string;
  /** The options of a built-in workload; missing if the test has checkers of its own. */
  readonly options?: Readonly<Record<string, Json>>;
  /** The functions that change nothing. */
  readonly reads: readonly string[];
  /** For each function, the result that means that a write changed nothing. */
  readonly refusals: Readonly<Record<string, Json>>;
  /** @internal Set if the test declares `refusals`, so that no other result is a refusal. */
  readonly hasAllRefusals?: boolean;
  /** @internal False if the generator is that of a built-in workload. */
  readonly hasOwnGenerator: boolean;
  /** @internal Missing if the run is not thorough and its test lists its faults, or has none. */
  readonly depth?: Depth;
  /** @internal Set if the run has a `depth`, but a time limit may end it before it has met its goals. */
  readonly isTimeLimited?: boolean;
  /** @internal Set if the run leaves its lengthy goals to a thorough run. */
  readonly isBrief?: boolean;
  readonly nodes: readonly string[];
  /** Set if the system has no way to change its members. */
  readonly hasFixedMembers?: boolean;
  /** The nodes that faults do not aim at. */
  readonly spared?: readonly string[];
  /** Set if the system names two versions. `and back` if the test also asks for a rollback. */
  readonly upgrade?: 'one way' | 'and back';
  /** How many nodes may fail while the system still accepts writes, if the test declares that. */
  readonly tolerates?: number;
  /**
   * @internal False in a run of release 0.6.0 or earlier, which keeps its verdict. In such a run, only a long outage
   * under failures of whole nodes counts, and only if `tolerates` is above 0. A node that never served does not count.
   */
  readonly demandsService: boolean;
  /** The share of the operations that must succeed, if the test says so. */
  readonly availability?: number;
  /** The tool for which the system was written, and the rules by which the runner is stricter than that tool. */
  readonly stricterThan?: { readonly tool: string; readonly rules: readonly Rule[] };
  readonly leadership: 'elected' | 'fixed' | 'none';
  /** @internal */
  readonly electionTimeoutMs: number;
  /** How long the system may take to recover after the last fault. */
  readonly recoveryMs: number;
  readonly waived: readonly Rule[];
  /** Set if an open question makes the run inconclusive. */
  readonly strict?: boolean;
}

/** What the last note of a history says about its run. A history that has the first note and not this one is truncated. */
export interface RunEnd {
  /** How many events of `history.jsonl` precede the note. */
  readonly events: number;
  /** The kinds of faults that had to take effect. */
  readonly nemeses: readonly string[];
  readonly minOperations: number;
  /** The number of operations that count towards `minOperations`, including those in `keys.jsonl`. */
  readonly succeeded: number;
  /** Problems of the run itself, which make it inconclusive. */
  readonly troubles: readonly string[];
  readonly troubleCodes: readonly ReasonCode[];
  /** The open questions that came up during the run. Missing if there were none. */
  readonly assumptions?: readonly Assumption[];
  /** @internal The nodes whose status has declared them standbys. */
  readonly standbys?: readonly string[];
  /** Whether the run was stopped at a violation. */
  readonly wasStopped: boolean;
  /** @internal For a default run: the effects of the faults that a thorough run would plan. */
  readonly thoroughEffects?: readonly string[];
  readonly ending?: FinalState;
  /** @internal For the patterns of the system's `logs`, and for Antithesis' SDKs. Missing if the system has neither. */
  readonly assertions?: { readonly logs?: AssertionCoverage; readonly sdk?: AssertionCoverage };
  /**
   * The number of messages, if the runner relayed them. `servers` counts only those that are neither from nor to a
   * client.
   */
  readonly messages?: { readonly all: number; readonly servers: number };
  /**
   * The rate that the test asks for. It is set only if `minOperations` was not derived from the rate, and the generator
   * could have sustained the rate.
   */
  readonly ratePerSecond?: number;
}

/** @internal What a run has learnt about assertions, apart from their failures, which are notes. */
export interface AssertionCoverage {
  /** The patterns that the logs were searched for. */
  readonly declared?: readonly string[];
  /** How many of the assertions that should hold at some time did, and a phrase for each that did not. */
  readonly met: number;
  readonly unmet: readonly string[];
  /** Why a failure may have gone unseen. */
  readonly losses: readonly string[];
}

/** How a run left the cluster. */
export interface FinalState {
  /** The final state of each node. `hash` must be equal for nodes with equal `applied`. */
  readonly states: readonly {
    readonly node: string;
    /** The node's member id. */
    readonly member: string;
    readonly applied: number;
    readonly hash: string;
  }[];
  /** The conditions of convergence that were not met, in words. */
  readonly missing: readonly string[];
}

export function noteOf(event: HistoryEvent): NoteRecord | undefined {
  return event.process === 'nemesis' && event.f === 'note' ? (event.value as NoteRecord) : undefined;
}

/** The phase that begins with the event, if one does. */
export function phaseOf(event: HistoryEvent): Phase | undefined {
  const note = noteOf(event);
  return note?.kind === 'phase' ? note.phase : undefined;
}
