import { ChaosError } from '../../../../errors.ts';
import type { Effect } from '../../../history/effects.ts';
import type { Fault, FaultState, OptionalStep, TargetPlan } from '../../interface/fault.ts';
import { awaitAnswers, peersOf, targetsOf } from '../../interface/nodes.ts';
import { SequenceSteps } from './sequence-steps.ts';

/** What the seed decides for one round of a sequence. */
export interface Round {
  /** In [0, 1); picks among the followers. */
  readonly draw: number;
  /** How long the system may work before the round's decisive step; 0 in every second round. */
  readonly delayMs: number;
}

interface SequencePlan extends TargetPlan {
  readonly rounds: readonly Round[];
  /** Set if the run has already played this sequence, in which case the minimum number of rounds does not apply. */
  readonly isRepeat?: boolean;
  /** The minimum number of rounds. Only a stored plan may have this field. */
  readonly repetitions?: number;
  /** The kinds of steps that shrinking has left out. */
  readonly without?: readonly OptionalStep[];
}

interface SequenceState extends FaultState, SequencePlan {
  readonly steps: SequenceSteps;
  dueAt?: number;
  playing?: Promise<void>;
}

interface Sequence extends Pick<
  Fault,
  | 'name'
  | 'reach'
  | 'extraMs'
  | 'repeatMs'
  | 'minNodes'
  | 'facilities'
  | 'unsupported'
  | 'optionalSteps'
  | 'timeoutMs'
> {
  readonly description: string;
  readonly effects: readonly Effect[];
  /** The fault is held until this many rounds are done. Default 1. */
  readonly leastRounds?: number;
  /** Plays the sequence. The iterator `rounds` finishes when the fault is due to end. */
  play(steps: SequenceSteps, rounds: Iterable<Round>, isRepeat: boolean): Promise<void>;
}

/** The number of rounds that are drawn. They are repeated for as long as the fault lasts. */
const DRAWN_ROUNDS = 8;
/** No new round begins once the fault is overdue by this much, so that the last round ends within `timeoutMs`. */
const MOST_OVERTIME_MS = 150_000;

/** A fault whose steps react to the system. */
export function sequenceFault(sequence: Sequence): Fault<SequencePlan, SequenceState> {
  const { description, effects, minNodes = 1, leastRounds = 1, optionalSteps = [] } = sequence;
  return {
    optionalSteps,
    extraMs: 7000,
    timeoutMs: 300_000,
    ...sequence,
    effects: [...effects, 'interrupts-recovery'],
    occupies: ['*'],
    colour: '#a8326e',
    isSlow: true,
    plan: (context) => ({
      ...(context.preset?.['isRepeat'] === true && { isRepeat: true }),
      target: context.target(1),
      rounds: Array.from({ length: DRAWN_ROUNDS }, (_, round) => ({
        draw: context.random.fraction(),
        delayMs: round % 2 === 0 ? context.random.below(600) : 0,
      })),
    }),
    prepare: async (plan, context) => {
      const { environment } = context;
      const targets = targetsOf(environment);
      const { node } = await context.choose(plan.target);
      // In an application, the sequence hits all services in turn, unless it needs the majority of one role.
      const isOfAll = environment.system.leadership === 'none' && minNodes < 3;
      const groupOf = (one: string): string[] => (isOfAll ? targets : peersOf(environment, one));
      const leader = [node, ...targets].find((one) => isOfAll || groupOf(one).length >= minNodes);
      if (leader === undefined)
        throw new ChaosError('fault_unsupported', `it needs a role with at least ${minNodes} nodes`);
      const nodes = groupOf(leader);
      const { without = [], repetitions = 1 } = plan;
      if (!Number.isSafeInteger(repetitions) || repetitions < 1)
        throw new ChaosError('bad_arguments', 'repetitions: expected a whole number above 0');
      if (!without.every((step) => optionalSteps.includes(step)))
        throw new ChaosError('bad_arguments', `without: expected some of [${optionalSteps.join(', ')}]`);
      const steps = new SequenceSteps(context, nodes, leader, without);
      const reduced = without.map((step) => `, no ${step.replaceAll('-', ' ')}`).join('');
      const takesTurns = !steps.elects && nodes.length > 1;
      return {
        ...plan,
        nodes,
        description: `${description}${reduced}${takesTurns ? ' (each node in turn is treated as the leader)' : ''}`,
        steps,
      };
    },
    start: async (state, context) => {
      context.begins();
      await state.steps.awaitLeader();
      const { isRepeat = false, repetitions = isRepeat ? 1 : leastRounds } = state;
      state.playing = sequence.play(state.steps, roundsOf(state, repetitions), isRepeat);
      // `evidence` reports the failure.
      state.playing.catch(() => undefined);
    },
    finishSteps,
    evidence: async (state, { signal }) => {
      state.dueAt ??= performance.now();
      await state.playing?.catch((cause: unknown) => {
        // A crashed node ends the sequence, and the earlier steps may have caused the crash.
        const isRefused = cause instanceof ChaosError && cause.code === 'fault_refused';
        if (!signal.aborted && !(isRefused && state.steps.hasBegun)) throw cause;
      });
      return await state.steps.evidence(effects);
    },
    stop: async (state) => {
      await finishSteps(state);
      await state.steps.undo();
    },
    leftOver: (_, context) => awaitAnswers(context),
  };
}

async function finishSteps(state: SequenceState): Promise<void> {
  state.dueAt ??= performance.now();
  await state.playing?.catch(() => undefined);
}

function* roundsOf(state: SequenceState, least: number): Iterable<Round> {
  const { rounds, steps } = state;
  const goesOn = (at: number): boolean =>
    state.dueAt === undefined || (at < least && performance.now() - state.dueAt < MOST_OVERTIME_MS);
  for (let at = 0; !steps.isStuck && goesOn(at); at++) {
    yield rounds[at % rounds.length] as Round;
    steps.endRound();
  }
}
