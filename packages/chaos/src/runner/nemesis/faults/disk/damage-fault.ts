import { z } from 'zod';

import { parseDefinition } from '../../../../util/parse-definition.ts';
import type { DamagedFile, DataFile, FileDamage } from '../../../environment/controls/disk/disks.ts';
import type { Fault, FaultContext, FaultState, Target } from '../../interface/fault.ts';
import { peersOf } from '../../interface/nodes.ts';
import { diskFault, disksOf } from './disks-of.ts';
import { awaitOutcome, isRunning } from './node-state.ts';

export interface DamageOptions {
  /** Only the files whose path in the data directory matches. Default: every file that holds data. */
  readonly files?: RegExp;
  /** How many nodes may be damaged in a whole run. Default `minority`, which a replicated system can survive. */
  readonly nodes?: 'minority' | 'all';
}

export interface DamagePlan {
  readonly target: Target;
  /** In [0, 1): selects the file. */
  readonly file: number;
  readonly damage: FileDamage;
}

export interface DamageState extends FaultState {
  readonly node: string;
  readonly plan: DamagePlan;
  /** Set by `start`, unless no file matched. */
  done?: DamagedFile & { readonly path: string };
  /** Set by `evidence`. */
  isUp?: boolean;
}

interface DamageKind extends Pick<Fault, 'name'> {
  readonly colour: string;
  /** Completes "n1 restarts with". */
  readonly result: string;
  plan: Fault<DamagePlan>['plan'];
  describe(path: string, damaged: DamagedFile): string;
}

const schema = z.strictObject({
  files: z.instanceof(RegExp, { error: 'expected a regular expression' }).optional(),
  nodes: z.enum(['minority', 'all']).default('minority'),
});

/**
 * Kills a node, damages one of its files, and restarts the node. A node may refuse to run on damaged data. In that case
 * the damage is undone when the fault ends. The node is not wiped instead, because it would forget its promises, which
 * few systems claim to survive.
 */
export function damageFault(kind: DamageKind, options: DamageOptions): Fault<DamagePlan, DamageState> {
  const { name, colour, plan } = kind;
  const { files: pattern, nodes: limit } = parseDefinition(name, schema, options);
  return {
    ...diskFault('files'),
    name,
    colour,
    plan,
    minNodes: limit === 'minority' ? 3 : 1,
    prepare: async (planned, context) => {
      const chosen = await context.choose(planned.target);
      const node = limit === 'all' ? chosen.node : withinMinority(chosen.node, context);
      const note = node === chosen.node ? chosen.note : '';
      return {
        node,
        plan: planned,
        nodes: [node],
        description: `${node}${note} restarts with ${kind.result}`,
      };
    },
    start: async (state, context) => {
      const { node } = state;
      await context.environment.kill(node);
      context.begins();
      const files = (await disksOf(context).files(node)).filter(
        ({ path, dataBytes }) => dataBytes > 0 && (pattern === undefined || path.search(pattern) !== -1),
      );
      const path = pickFile(files, state.plan.file);
      if (path !== undefined)
        state.done = { path, ...(await disksOf(context).damage(node, path, state.plan.damage)) };
      await context.environment.restart(node);
    },
    evidence: async (state, context) => {
      const { node, done } = state;
      if (done === undefined) {
        const reason = `${node} has no file with data${pattern === undefined ? '' : ` that matches ${pattern}`}`;
        return { status: 'indeterminate', reason, measured: {} };
      }
      const outcome = await awaitOutcome(context, node);
      state.isUp = outcome === 'up';
      const damage = kind.describe(done.path, done);
      const measured = { damagedFile: done.path, offset: done.offset, bytes: done.bytes, outcome };
      // A node that is still starting may not have read the file yet.
      if (outcome === 'silent')
        return {
          status: 'indeterminate',
          reason: `${damage}, but ${node} neither answered nor exited`,
          measured,
        };
      const evidence = `${damage}; with the damaged file, ${node} ${outcome === 'up' ? 'started' : 'exited'}`;
      return { status: 'installed', evidence, measured };
    },
    stop: async ({ node, done, isUp = true }, context) => {
      if (isUp && (await isRunning(context, node))) return;
      // Kill the node first, because a restart policy may be restarting it in a loop.
      await context.environment.kill(node);
      await done?.repair();
      await context.environment.restart(node);
    },
  };
}

/**
 * Picks a file with a weight of the square root of its data size. A log is hit more often than a lock file, but small
 * files still get their turn.
 */
function pickFile(files: readonly DataFile[], draw: number): string | undefined {
  const weights = files.map(({ dataBytes }) => Math.sqrt(dataBytes));
  let rest = draw * weights.reduce((sum, weight) => sum + weight, 0);
  return files.at(weights.findIndex((weight) => (rest -= weight) < 0))?.path;
}

/** Damage may stay unnoticed for long, so a node counts as damaged for the rest of the run. */
function withinMinority(node: string, context: FaultContext): string {
  const ids = peersOf(context.environment, node);
  const damaged = [...disksOf(context).damaged];
  const minority = Math.floor((ids.length - 1) / 2);
  if (damaged.includes(node) || damaged.length < minority) return node;
  const former = damaged.find((id) => ids.includes(id));
  if (former === undefined)
    throw new Error('damaging another node would affect more than a minority of the nodes');
  return former;
}
