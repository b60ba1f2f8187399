// A random round looks for bugs that no goal or sequence was designed to find. It draws some kinds of faults, and each
// kind then strikes repeatedly, independently of the other kinds. At the end of the round everything is healed, and the
// system must recover.
//
// The player, the report and shrinking all treat a round as one fault with steps, like a sequence. round-scope.ts says
// what the rounds of a run may do, draw-round.ts makes the plan of one round, and round-player.ts plays it.
import { ChaosError } from '../../../../errors.ts';
import type { Fault, FaultState, OptionalStep } from '../../interface/fault.ts';
import { awaitAnswers, peersOf, targetsOf } from '../../interface/nodes.ts';
import { SequenceSteps } from '../sequences/sequence-steps.ts';
import { drawRound, KINDS, ROUND_MS, type RoundPlan, type StrikeKind } from './draw-round.ts';
import { RoundPlayer } from './round-player.ts';
import type { RoundScope } from './round-scope.ts';
import { TRAITS } from './strike-traits.ts';

interface RoundState extends FaultState {
  readonly plan: RoundPlan;
  readonly steps: SequenceSteps;
  readonly player: RoundPlayer;
  playing?: Promise<void>;
}

/** The steps that a round's `without` may name. */
export const ROUND_STEPS: readonly OptionalStep[] = [
  ...KINDS.map((kind) => TRAITS[kind].step),
  'power-losses',
  'crash-points',
  'one-way-cuts',
];
/** The base length that a paced plan gives to every fault that has steps. */
const USUAL_MS = 3000;

/** This fault can play any stored round, but cannot draw a new one. Use {@link randomRoundWithin} for that. */
export const randomRound: Fault<RoundPlan, RoundState> = {
  name: 'random-round',
  effects: ['interrupts-recovery', 'overlaps-at-random'],
  occupies: ['*'],
  colour: '#6b4fa8',
  extraMs: ROUND_MS - USUAL_MS,
  timeoutMs: 300_000,
  plan: () => {
    throw new ChaosError(
      'fault_unsupported',
      'only `nemesis()` can plan it, from the other faults of its run',
    );
  },
  traitsOf,
  prepare: async (plan, context) => {
    const { environment } = context;
    const { node } = await context.choose(plan.target);
    const nodes = peersOf(environment, node).filter((peer) => targetsOf(environment).includes(peer));
    const steps = new SequenceSteps(context, nodes, node, plan.without);
    const nouns = kindsOf(plan).flatMap((kind) => [
      TRAITS[kind].noun,
      ...(kind === 'kill' && losesPower(plan) ? ['power losses'] : []),
    ]);
    const where = nodes.length < environment.nodes.length ? ` on ${nodes.join(', ')}` : '';
    const description = `random ${new Intl.ListFormat('en-GB').format(nouns)}${where}`;
    return { nodes, description, plan, steps, player: new RoundPlayer(steps, plan) };
  },
  start: (state, context) => {
    context.begins();
    state.playing = state.player.play(kindsOf(state.plan));
    // `evidence` reports the failure.
    state.playing.catch(() => undefined);
    return Promise.resolve();
  },
  finishSteps,
  evidence: async ({ plan, steps, player, playing }, { signal }) => {
    player.end();
    await playing?.catch((cause: unknown) => {
      // A crashed node ends the round early. The round still counts, because its earlier strikes may have caused the
      // crash.
      const isRefused = cause instanceof ChaosError && cause.code === 'fault_refused';
      if (!signal.aborted && !(isRefused && steps.hasBegun)) throw cause;
    });
    // It is enough that one kind of strike had an effect. For example, a cut drops no traffic if its node is down at
    // the time.
    const kinds = kindsOf(plan);
    const hitsProcesses = kinds.includes('kill') || kinds.includes('pause');
    return await steps.evidence(
      hitsProcesses ? [] : kinds.slice(0, 1).map((kind) => TRAITS[kind].effects[0]),
    );
  },
  stop: async (state) => {
    await finishSteps(state);
    await state.steps.undo();
  },
  leftOver: (_, context) => awaitAnswers(context),
};

/** The fault with which a run plans its rounds. */
export function randomRoundWithin(scope: RoundScope): Fault<RoundPlan, RoundState> {
  return { ...randomRound, plan: (context) => drawRound(scope, context) };
}

async function finishSteps({ player, playing }: RoundState): Promise<void> {
  player.end();
  await playing?.catch(() => undefined);
}

function kindsOf({ strikes, without = [] }: RoundPlan): StrikeKind[] {
  return KINDS.filter((kind) => strikes[kind] !== undefined && !without.includes(TRAITS[kind].step));
}

function losesPower(plan: RoundPlan): boolean {
  const { strikes, without = [] } = plan;
  const isDrawn = strikes.kill?.some((strike) => strike.losesPower === true) === true;
  return isDrawn && kindsOf(plan).includes('kill') && !without.includes('power-losses');
}

function traitsOf(plan: RoundPlan): ReturnType<NonNullable<Fault['traitsOf']>> {
  const kinds = kindsOf(plan);
  const kills = kinds.includes('kill') ? (plan.strikes.kill ?? []) : [];
  const hasCrashPoints = kills.some(({ crashPoint }) => crashPoint !== undefined);
  return {
    effects: [
      ...kinds.map((kind) => TRAITS[kind].effects[0]),
      ...(losesPower(plan) ? (['loses-unsynced-data'] as const) : []),
      ...(randomRound.effects ?? []),
    ],
    reach: plan.reach,
    facilities: [
      ...(losesPower(plan) || hasCrashPoints ? (['disk'] as const) : []),
      ...(kinds.includes('clock') ? (['clock'] as const) : []),
    ],
    // Shrinking cannot remove the only remaining kind, because a round without strikes would do nothing.
    optionalSteps: [
      ...(kinds.length > 1 ? kinds.map((kind) => TRAITS[kind].step) : []),
      ...(losesPower(plan) ? (['power-losses'] as const) : []),
      ...(hasCrashPoints ? (['crash-points'] as const) : []),
    ],
  };
}
