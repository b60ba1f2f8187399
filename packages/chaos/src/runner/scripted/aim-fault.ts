// A test that scripts its faults names their nodes or links, where a run would draw them. The faults are the same.
import { z } from 'zod';

import { ChaosError } from '../../errors.ts';
import { showValue } from '../../util/show-value.ts';
import { describeUnknown } from '../../util/unknown-names.ts';
import type { ListedFault } from '../nemesis/define-fault.ts';
import type { Fault, FaultState } from '../nemesis/fault.ts';
import type { Environment, Link, NodeAddress } from '../environment/environment.ts';
import { partitionOne } from '../nemesis/faults/partition-one.ts';
import { between } from '../nemesis/grudge.ts';
import { idsOf } from '../nemesis/nodes.ts';
import { selectFaults } from '../nemesis/select-faults.ts';

/** A node, both directions between two nodes, or one direction. A service or a role stands for all of its nodes. */
export type FaultTarget = string | { readonly between: readonly [string, string] } | Link;

const targetSchema = z.union([
  z.string(),
  z.strictObject({ between: z.tuple([z.string(), z.string()]) }),
  z.strictObject({ from: z.string(), to: z.string() }),
]);

/** Throws `bad_arguments` for an unknown name, and for that of a group other than `partition`. */
export function faultOf(given: string | ListedFault): Fault {
  // Errors name the fault as the test does.
  if (given === 'partition') return { ...partitionOne, name: given };
  const { faults } = selectFaults([given], []);
  if (faults.length === 1) return faults[0] as Fault;
  throw new ChaosError(
    'bad_arguments',
    `${given as string} is a group; name one of ${faults.map(({ name }) => name).join(', ')}`,
  );
}

/** Throws `bad_arguments` if there are none. */
export function nodesNamed({ nodes }: Environment, name: string): string[] {
  const namesOf = ({ id, service, role }: NodeAddress): string[] => [id, service ?? id, role ?? id];
  const found = nodes.filter((node) => namesOf(node).includes(name)).map(({ id }) => id);
  if (found.length > 0) return found;
  throw new ChaosError(
    'bad_arguments',
    describeUnknown('node', String(name), [...new Set(nodes.flatMap(namesOf))]),
  );
}

/** The faults that together hit the target. Throws `bad_arguments`, as does `prepare` of a fault that cannot be aimed so. */
export function aimFault(fault: Fault, target: FaultTarget | undefined, environment: Environment): Fault[] {
  if (target === undefined) return [unaimed(fault)];
  if (!targetSchema.safeParse(target).success)
    throw new ChaosError(
      'bad_arguments',
      `expected the name of a node, { between: [a, b] } or { from, to }, found ${showValue(target)}`,
    );
  if (typeof target === 'string') {
    const nodes = nodesNamed(environment, target);
    return fault.effects?.includes('restarts-in-turn') === true
      ? [inTurn(fault, nodes)]
      : nodes.map((node) => atNode(fault, node));
  }
  const ends = 'between' in target ? target.between : [target.from, target.to];
  const [left = [], right = []] = ends.map((name) => nodesNamed(environment, name));
  const links = between(left, right).filter(
    ({ from, to }) => from !== to && ('between' in target || left.includes(from)),
  );
  if (links.length === 0)
    throw new ChaosError('bad_arguments', `expected two different nodes, found ${ends.join(' and ')}`);
  return [atLinks(fault, links)];
}

/** A test should not depend on a node that chance has picked. */
function unaimed(fault: Fault): Fault {
  return {
    ...fault,
    prepare: (plan, context) => {
      const choose: typeof context.choose = (target) => {
        if (context.environment.nodes.length === 1 || (fault.reach ?? 'node') !== 'node')
          return context.choose(target);
        const ids = idsOf(context.environment);
        const link = `, or a link such as { between: ['${ids[0]}', '${ids[1]}'] }`;
        throw new ChaosError(
          'bad_arguments',
          `${fault.name} needs a target: add the name of a node (${ids.join(', ')})${fault.effects?.includes('cuts-links') === true ? link : ''}`,
        );
      };
      return fault.prepare(plan, { ...context, choose });
    },
  };
}

function inTurn(fault: Fault, nodes: readonly string[]): Fault {
  return { ...fault, prepare: async (plan, context) => ({ ...(await fault.prepare(plan, context)), nodes }) };
}

function atNode(fault: Fault, node: string): Fault {
  return {
    ...fault,
    prepare: async (plan, context) => {
      let isAimed = false;
      const choose = (): Promise<{ node: string; note: string }> => {
        isAimed = true;
        return Promise.resolve({ node, note: '' });
      };
      const target = { prefer: 'anybody', draw: 0, node };
      const state = await fault.prepare(
        { ...plan, target, ...('shape' in plan && { on: 'node' }) },
        { ...context, choose },
      );
      if (isAimed && state.nodes.includes(node)) return state;
      throw new ChaosError(
        'bad_arguments',
        `${fault.name} cannot be aimed at ${node}: it would hit ${state.nodes.join(', ')}`,
      );
    },
  };
}

function atLinks(fault: Fault, links: readonly Link[]): Fault {
  const nodes = [...new Set(links.flatMap(({ from, to }) => [from, to]))];
  return {
    ...fault,
    prepare: async (plan, context): Promise<FaultState & { readonly links: readonly Link[] }> => {
      const state = await fault.prepare(plan, {
        ...context,
        choose: () => Promise.resolve({ node: nodes[0] as string, note: '' }),
      });
      if ('links' in state) return { ...state, nodes, links };
      throw new ChaosError('bad_arguments', `${fault.name} acts on a node, and not on a link`);
    },
  };
}
