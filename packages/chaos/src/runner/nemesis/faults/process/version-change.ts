import { messageOf } from '../../../../errors.ts';
import type { VersionIndex } from '../../../environment/system.ts';
import type { Fault, FaultContext, FaultState } from '../../interface/fault.ts';
import { indeterminate } from '../../interface/injection.ts';
import { refuseIfEnded } from '../../interface/nodes.ts';

/** One step of an upgrade or a rollback. */
export interface VersionStep {
  readonly node: string;
  readonly index: VersionIndex;
  /** The name of the version. */
  readonly name: string;
  /** Called while the node is down, once its next start will be on that version. */
  readonly onSet: () => void;
  /** Waits for the restarted node. Resolves with the reason if the node does not come up. */
  readonly awaitNode: (signal: AbortSignal) => Promise<string | undefined>;
}

interface ChangeState extends FaultState {
  wasKilled?: boolean;
  absence?: string | undefined;
}

/**
 * The fault that stops a node gracefully, and starts it on its old data with another version. No plan draws it, since
 * the run decides when a node is due.
 */
export function versionChange({
  node,
  index,
  name,
  onSet,
  awaitNode,
}: VersionStep): Fault<object, ChangeState> {
  const start = async (state: ChangeState, context: FaultContext): Promise<void> => {
    const { environment, signal } = context;
    context.begins();
    state.wasKilled = (await environment.shutDown?.(node, signal))?.wasKilled === true && !signal.aborted;
    try {
      await environment.setVersion?.(node, index);
      onSet();
    } finally {
      await environment.restart(node);
    }
    state.absence = await awaitNode(signal).catch(messageOf);
    if (signal.aborted) state.absence ??= 'the run was stopped';
  };
  return {
    name: index === 1 ? 'upgrade' : 'rollback',
    effects: ['restarts', 'restarts-in-turn', 'changes-version'],
    colour: '#2f6f9f',
    occupies: ['*'],
    isSlow: true,
    // The system sets its own grace period, and the test its own time for a start. Both may be long.
    timeoutMs: 3_600_000,
    plan: () => ({}),
    prepare: async (_, { environment }) => {
      await refuseIfEnded(environment, node);
      return { nodes: [node], description: `${node} ${index === 1 ? 'upgraded' : 'rolled back'} to ${name}` };
    },
    start,
    evidence: ({ absence, wasKilled = false }) =>
      absence === undefined
        ? {
            status: 'installed',
            evidence: `${node} ${wasKilled ? 'had to be killed' : 'exited'}, and came up on ${name}`,
            measured: {},
            ...(wasKilled && { findings: { killedNodes: node } }),
          }
        : indeterminate(absence),
    stop: () => Promise.resolve(),
  };
}
