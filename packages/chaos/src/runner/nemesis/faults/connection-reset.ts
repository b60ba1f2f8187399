import { pauseFor } from '../../../util/pause-for.ts';
import type { PortLink } from '../../environment/controls/network/link-rules.ts';
import type { Fault, FaultContext, FaultState, TargetPlan } from '../fault.ts';
import { isolate } from '../grudge.ts';
import { indeterminate } from '../injection.ts';
import { addRule, countRule, removeRule, ruleObstacle } from '../link-controls.ts';
import { idsOf } from '../nodes.ts';

interface Rhythm {
  /** If set, the open connections are reset this often, and new ones work in between. */
  readonly everyMs?: number | undefined;
}

interface ResetState extends FaultState, Rhythm {
  readonly links: readonly PortLink[];
  readonly end: AbortController;
  repeating?: Promise<void>;
}

/** Resets the TCP connections between a node and the others, so that both ends see ECONNRESET. */
export const connectionReset: Fault<TargetPlan & Rhythm, ResetState> = {
  name: 'connection-reset',
  colour: '#c2703d',
  effects: ['resets-connections'],
  minNodes: 2,
  occupies: ['links'],
  unsupported: (environment) => ruleObstacle(environment, 'reset'),
  plan: (context) => {
    const everyMs = context.preset?.['everyMs'];
    return { target: context.target(0.5), ...(typeof everyMs === 'number' && { everyMs }) };
  },
  prepare: async ({ target, everyMs }, context) => {
    const { node, note } = await context.choose(target);
    return {
      nodes: [node],
      description: `the connections of ${node}${note} reset${everyMs === undefined ? '' : ` every ${everyMs} ms`}`,
      links: isolate(idsOf(context.environment), [node]),
      everyMs,
      end: new AbortController(),
    };
  },
  start: async (state, context) => {
    const { links, everyMs } = state;
    await addRule(context.environment, context.id, {
      action: everyMs === undefined ? 'reset' : 'reset-open',
      links,
    });
    if (everyMs === undefined) return;
    state.repeating = repeat(state, everyMs, context);
    // `evidence` reports the failure.
    state.repeating.catch(() => undefined);
  },
  evidence: async ({ end, repeating }, { id, environment }) => {
    end.abort();
    await repeating;
    const connections = await countRule(environment, id);
    if (connections === 0)
      return indeterminate('no TCP connection was open; make the fault longer or the workload busier', {
        connections,
      });
    const evidence = connections === 1 ? '1 connection was reset' : `${connections} connections were reset`;
    return { status: 'installed', evidence, measured: { connections } };
  },
  stop: async ({ end, repeating }, { id, environment }) => {
    end.abort();
    await repeating?.catch(() => undefined);
    await removeRule(environment, id);
  },
};

/** The pause begins when a reset has ended, so that connections get their time on a busy computer too. */
async function repeat(
  { links, end: { signal } }: ResetState,
  everyMs: number,
  { id, environment }: FaultContext,
): Promise<void> {
  for (await pauseFor(everyMs, signal); !signal.aborted; await pauseFor(everyMs, signal))
    await addRule(environment, id, { action: 'reset-open', links });
}
