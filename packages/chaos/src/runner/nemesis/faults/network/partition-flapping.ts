import { pauseFor } from '../../../../util/pause-for.ts';
import type { Fault, FaultContext, TargetPlan } from '../../interface/fault.ts';
import { idsOf } from '../../interface/nodes.ts';
import { combine, Cuts } from './cuts.ts';
import { isolate } from './grudge.ts';
import { PARTITION, type PartitionState } from './partition.ts';

interface Rhythm {
  readonly cutMs: number;
  readonly healedMs: number;
}

interface FlappingState extends PartitionState, Rhythm {
  readonly end: AbortController;
  flapping?: Promise<void>;
  heals: number;
}

/** A node is cut off and reconnected again and again, at about the pace of the election timeout. */
export const partitionFlapping: Fault<TargetPlan & Rhythm, FlappingState> = {
  ...PARTITION,
  name: 'partition-flapping',
  // The restart of a node applies the cuts again, which must not race with the flapping.
  occupies: ['links', 'process'],
  plan: (context) => ({
    target: context.target(0.5),
    cutMs: Math.round(Math.max(400, context.electionTimeoutMs * (0.7 + 0.7 * context.random.fraction()))),
    healedMs: 300 + context.random.below(300),
  }),
  prepare: async ({ target, cutMs, healedMs }, context) => {
    const { node, note } = await context.choose(target);
    return {
      nodes: [node],
      links: isolate(idsOf(context.environment), [node]),
      description: `${node}${note} cut off for ${cutMs} ms and reconnected for ${healedMs} ms, in turn`,
      cutMs,
      healedMs,
      end: new AbortController(),
      heals: 0,
    };
  },
  start: async (state, context) => {
    await PARTITION.start(state, context);
    state.flapping = flap(state, context);
    // `evidence` reports the failure.
    state.flapping.catch(() => undefined);
  },
  evidence: async (state, context) => {
    state.end.abort();
    await state.flapping;
    const proof = await PARTITION.evidence(state, context);
    const measured = { ...proof.measured, heals: state.heals };
    if (proof.status !== 'installed') return { ...proof, measured };
    return { ...proof, evidence: `in ${state.heals + 1} cuts, ${proof.evidence}`, measured };
  },
  stop: async (state, context) => {
    state.end.abort();
    await state.flapping?.catch(() => undefined);
    await PARTITION.stop(state, context);
  },
};

/** Always ends with the links cut, so that the traffic of each healed period is known and not mistaken for a leak. */
async function flap(
  state: FlappingState,
  { id, environment, signal: interrupted }: FaultContext,
): Promise<void> {
  const { signal } = state.end;
  const cuts = Cuts.of(environment);
  await pauseFor(state.cutMs, signal, { ref: false });
  // On a busy machine the probes may use up all of the fault's time, so the loop always heals the cut at least once.
  do {
    await cuts.set(id, []);
    const { before } = cuts.past;
    await pauseFor(state.healedMs, state.heals === 0 ? interrupted : signal, { ref: false });
    await cuts.set(id, state.links);
    state.between = combine(state.between ?? new Map(), combine(cuts.past.before, before, -1), 1);
    state.heals += 1;
    await pauseFor(state.cutMs, signal, { ref: false });
  } while (!signal.aborted);
}
