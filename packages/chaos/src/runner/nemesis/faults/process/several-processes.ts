// Kills and pauses of several nodes at once. After a kill, only what was written to a file survives.
import { settleAll } from '../../../environment/controls/network/settle-all.ts';
import type { Fault, FaultState } from '../../interface/fault.ts';
import { lacking } from '../../interface/lacking.ts';
import { awaitAnswers } from '../../interface/nodes.ts';
import { ProcessWatch } from './process-fault.ts';
import { allNodes, shareOfNodes, type Share, type SharePlan, type Victims } from './victims.ts';

interface SeveralState extends FaultState {
  readonly watches: readonly ProcessWatch[];
}

const ACTIONS = {
  kill: {
    undo: 'restart',
    happens: 'killed',
    evidence: (names: string) => `no process of ${names} survived, and all were down at the same time`,
  },
  pause: {
    undo: 'resume',
    happens: 'paused',
    evidence: (names: string) => `all processes of ${names} were stopped at the same time`,
  },
} as const;

type Action = keyof typeof ACTIONS;

export const killAll: Fault<object, SeveralState> = atOnce('kill-all', 'kill', allNodes('killed at once'));

/** Creates the faults `kill-minority`, `pause-majority` and so on. */
export function onShare(action: Action, share: Share): Fault<SharePlan, SeveralState> {
  return atOnce(`${action}-${share}`, action, shareOfNodes(share, ACTIONS[action].happens));
}

/** Creates the faults that hit a whole role, such as `kill:sentinel`. */
export function onRole(action: Action, role: string): Fault<object, SeveralState> {
  return atOnce(`${action}:${role}`, action, allNodes(ACTIONS[action].happens, role));
}

function atOnce<Plan extends object>(
  name: string,
  action: Action,
  victims: Victims<Plan>,
): Fault<Plan, SeveralState> {
  return {
    ...victims,
    name,
    effects: [action === 'kill' ? 'stops' : 'pauses'],
    occupies: ['*'],
    isSlow: true,
    unsupported: (environment) => lacking(environment, action),
    prepare: async (plan, context) => {
      const state = await victims.prepare(plan, context);
      const watches = state.nodes.map((node) => new ProcessWatch(context.environment, node, action));
      return { ...state, watches };
    },
    start: async ({ nodes, watches }, context) => {
      await Promise.all(watches.map((watch) => watch.lookBefore()));
      await settleAll(nodes.map((node) => context.environment[action](node)));
      context.begins();
      await Promise.all(watches.map((watch) => watch.lookAtStart()));
    },
    evidence: async ({ nodes, watches }) => {
      const proofs = await Promise.all(watches.map((watch) => watch.evidence()));
      const processes = proofs.reduce((sum, { measured }) => sum + Number(measured['processes'] ?? 0), 0);
      const evidence = ACTIONS[action].evidence(nodes.join(', '));
      const unproven = proofs.find(({ status }) => status !== 'installed');
      return unproven ?? { status: 'installed', evidence, measured: { nodes: nodes.length, processes } };
    },
    stop: async ({ nodes, watches }, { environment }) => {
      for (const watch of watches) watch.close();
      await settleAll(nodes.map((node) => environment[ACTIONS[action].undo](node)));
    },
    leftOver: (_, context) => awaitAnswers(context),
  };
}
