import type { Environment } from '../environment/environment.ts';
import { ChaosError } from '../errors.ts';
import { clockFault } from './clock-fault.ts';
import { halves, isolate, majoritiesRing, oneWay } from './grudge.ts';
import type { Injection } from './injection.ts';
import { MemberAdmin } from './member-admin.ts';
import {
  addMember,
  emptyMember,
  removeMember,
  replaceMember,
  type MemberFaultOptions,
} from './member-fault.ts';
import { partition, type Cuts } from './partition.ts';
import { kill, pause } from './process-fault.ts';
import { chooseNode, findRoles, type Chosen } from './roles.ts';
import type { PlannedFault, Target } from './schedule.ts';

/**
 * Resolves the target nodes of a planned fault and builds its injection. Fails with `fault_unsupported` if it
 * cannot be injected here. `signal` ends the waits of the injection.
 */
export async function prepare(
  fault: PlannedFault,
  environment: Environment,
  cuts: Cuts,
  signal: AbortSignal,
  wait: (milliseconds: number, signal: AbortSignal) => Promise<void>,
): Promise<Injection> {
  const ids = environment.nodes.map(({ id }) => id);
  const choose = async (target: Target): Promise<Chosen> =>
    chooseNode(target, ids, await findRoles(environment));
  const { action } = fault;
  switch (action.kind) {
    case 'partition-halves': {
      const order = orderNodes(action.order, ids);
      const minority = order.slice(0, Math.floor(ids.length / 2));
      const rest = order.slice(minority.length);
      const description = `${list(minority)} separated from ${list(rest)}`;
      return partition({
        ...{ fault: fault.id, environment, cuts, description },
        ...{ nodes: minority, links: halves(order) },
      });
    }
    case 'partition-majorities-ring': {
      const order = orderNodes(action.order, ids);
      const description = `every node sees a different majority: ${order.join(' – ')}`;
      return partition({
        ...{ fault: fault.id, environment, cuts, description },
        ...{ nodes: order, links: majoritiesRing(order) },
      });
    }
    case 'partition-one':
    case 'partition-leader': {
      const leader = action.kind === 'partition-leader' ? await awaitLeader() : undefined;
      const node = leader ?? (await choose(action.target)).node;
      const description = `${leader === undefined ? '' : 'the leader '}${node} separated from all others`;
      return partition({
        ...{ fault: fault.id, environment, cuts, description },
        ...{ nodes: [node], links: isolate(ids, [node]), leader },
      });
    }
    case 'partition-one-way': {
      const { node, instead } = await choose(action.target);
      const what = action.way === 'deaf' ? 'can send but not receive' : 'can receive but not send';
      const description = `${instead === undefined ? 'the leader ' : ''}${node} ${what}${suffix(instead)}`;
      return partition({
        ...{ fault: fault.id, environment, cuts, description },
        ...{ nodes: [node], links: oneWay(ids, node, action.way) },
      });
    }
    case 'kill':
      return kill(await victim(action.target), cuts);
    case 'pause':
      return pause(await victim(action.target));
    case 'clock-jump':
    case 'clock-drift':
      return clockFault({ ...(await victim(action.target)), setting: action.setting });
    case 'member-add': {
      const admin = new MemberAdmin(environment, signal);
      const { answering } = await findRoles(environment);
      const members = answering.length === 0 ? ids : answering;
      const from = Math.floor(action.draw * members.length);
      const through = [...members.slice(from), ...members.slice(0, from)].slice(0, 2);
      return addMember(admin, await newName(admin), through, action.stays);
    }
    case 'member-remove':
      return removeMember(await member(action.target));
    case 'member-replace': {
      const options = await member(action.target);
      return replaceMember(options, await newName(options.admin));
    }
    case 'member-empty':
      return emptyMember(await member(action.target));
  }

  /** An election may be under way. Isolating a follower instead would be a different kind of fault. */
  async function awaitLeader(): Promise<string> {
    for (let attempt = 0; attempt < LEADER_POLLS && !signal.aborted; attempt++) {
      const { leader } = await findRoles(environment);
      if (leader !== undefined) return leader;
      await wait(LEADER_POLL_MS, signal);
    }
    throw new ChaosError('fault_refused', 'no node was the leader');
  }

  async function member(target: Target): Promise<MemberFaultOptions> {
    const admin = new MemberAdmin(environment, signal);
    const { node, note } = await victim(target);
    return { admin, node, note };
  }

  async function victim(target: Target): Promise<{ environment: Environment; node: string; note: string }> {
    const { leader, answering } = await findRoles(environment);
    const { node } = chooseNode(target, ids, { leader, answering });
    // The end of the fault would start it again, and so hide that it had crashed.
    if (!answering.includes(node) && (await environment.pool?.fate(node))?.runs === false)
      throw new ChaosError('fault_refused', `${node} is not running`);
    return { environment, node, note: node === leader ? ' (the leader)' : '' };
  }
}

/** The nodes in the planned order, followed by those added since. */
function orderNodes(planned: readonly string[], ids: readonly string[]): string[] {
  const known = planned.filter((id) => ids.includes(id));
  return [...known, ...ids.filter((id) => !known.includes(id))];
}

/** A name for a new node: the next number or, once several nodes have left, the name of one of them. */
async function newName({ pool, environment }: MemberAdmin): Promise<string> {
  const left = pool.names.filter((name) => !environment.nodes.some(({ id }) => id === name));
  if (left.length >= NAMES_TO_SPARE) {
    for (const name of left) if (!(await pool.fate(name)).runs) return name;
  }
  return `n${pool.names.length + 1}`;
}

const NAMES_TO_SPARE = 3;
const LEADER_POLLS = 20;
const LEADER_POLL_MS = 250;

const list = (nodes: readonly string[]): string => nodes.join(', ');
const suffix = (instead: string | undefined): string => (instead === undefined ? '' : ` (${instead})`);
