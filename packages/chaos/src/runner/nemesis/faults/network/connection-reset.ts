import { parseDefinition } from '../../../../util/parse-definition.ts';
import { pauseFor } from '../../../../util/pause-for.ts';
import type { PortLink } from '../../../environment/controls/network/link-rules.ts';
import type { Fault, FaultContext, FaultState } from '../../interface/fault.ts';
import { indeterminate, type Evidence } from '../../interface/injection.ts';
import { withRecipe } from '../../interface/recipes.ts';
import {
  chooseLinks,
  fieldsFor,
  fixedLinks,
  trafficOptionsSchema,
  type LinkPlan,
  type TrafficFaultOptions,
} from './choose-links.ts';
import { addRule, countRule, removeRule, ruleObstacle } from './link-controls.ts';

interface Rhythm {
  /** If set, the open connections are reset at this interval, and new connections work between the resets. */
  readonly everyMs?: number | undefined;
}

interface ResetState extends FaultState, Rhythm {
  readonly links: readonly PortLink[];
  readonly end: AbortController;
  repeating?: Promise<void>;
}

/** Resets TCP connections so that both ends see ECONNRESET, by default those of one node. Throws `bad_arguments`. */
export function connectionReset(options: TrafficFaultOptions = {}): Fault {
  const { name = 'connection-reset', port } = parseDefinition(
    'connectionReset',
    trafficOptionsSchema,
    options,
  );
  const on = fixedLinks(options);
  const fault: Fault<LinkPlan & Rhythm, ResetState> = {
    name,
    colour: '#c2703d',
    effects: ['resets-connections'],
    minNodes: 2,
    occupies: ['links'],
    unsupported: (environment) => ruleObstacle(environment, 'reset'),
    ...fieldsFor(on),
    plan: (context) => {
      const everyMs = context.preset?.['everyMs'];
      return {
        target: context.target(on === 'link' ? 1 : 0.5),
        on,
        port,
        peerDraw: context.random.fraction(),
        ...(typeof everyMs === 'number' && { everyMs }),
      };
    },
    prepare: async (plan, context) => {
      const { everyMs } = plan;
      const { links, nodes, where } = await chooseLinks(plan, context);
      const description = `a reset of the connections ${where}${everyMs === undefined ? '' : `, every ${everyMs} ms`}`;
      return { nodes, description, links, everyMs, end: new AbortController() };
    },
    start,
    evidence,
    stop: async ({ links, end, repeating }, { id, environment }) => {
      end.abort();
      await repeating?.catch(() => undefined);
      await removeRule(environment, id, links);
    },
  };
  return withRecipe({ factory: 'connectionReset', options }, fault);
}

async function start(state: ResetState, { id, environment }: FaultContext): Promise<void> {
  const { links, everyMs } = state;
  const { signal } = state.end;
  if (everyMs === undefined) return await addRule(environment, id, { action: 'reset', links });
  const resetOpen = (): Promise<void> => addRule(environment, id, { action: 'reset-open', links });
  // The pause begins only when a reset has finished, so that connections get the full interval even on a busy computer.
  const pause = (): Promise<void> => pauseFor(everyMs, signal, { ref: false });
  const repeat = async (): Promise<void> => {
    for (await pause(); !signal.aborted; await pause()) await resetOpen();
  };
  await resetOpen();
  state.repeating = repeat();
  // `evidence` reports the failure.
  state.repeating.catch(() => undefined);
}

async function evidence(
  { links, end, repeating }: ResetState,
  { id, environment }: FaultContext,
): Promise<Evidence> {
  end.abort();
  await repeating;
  const measured = { connections: await countRule(environment, id, links) };
  const { connections } = measured;
  if (connections === 0)
    return indeterminate(
      'no TCP connection was open; make the fault longer or the workload busier',
      measured,
    );
  const seen = connections === 1 ? '1 connection was reset' : `${connections} connections were reset`;
  return { status: 'installed', evidence: seen, measured };
}
