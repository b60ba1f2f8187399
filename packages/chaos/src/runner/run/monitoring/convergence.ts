import { messageOf } from '../../../errors.ts';
import { withDeadline } from '../../../util/deadline.ts';
import { poll } from '../../../util/retry.ts';
import type { Environment } from '../../environment/environment.ts';
import type { ClusterMember, MemberOperations } from '../../environment/system.ts';
import type { FinalState } from '../../verdict/results.ts';

const POLL_MS = 250;
const RESPONSE_TIMEOUT_MS = 2000;

/**
 * Waits until all nodes are members of one cluster and have applied the same index, and removed nodes have
 * exited. After `withinMs`, `missing` describes the unmet conditions. Undefined if the system cannot report
 * its members.
 */
export async function awaitConvergence(
  environment: Environment,
  signal: AbortSignal,
  withinMs = 20_000,
  nowMs?: () => number,
): Promise<FinalState | undefined> {
  const { members } = environment.system;
  if (members === undefined) return undefined;
  let ending: FinalState | undefined;
  const isDecided = async (): Promise<boolean> => {
    ending = await withDeadline(RESPONSE_TIMEOUT_MS, signal, (late) =>
      readFinalState(environment, members, late),
    ).catch((error: unknown): FinalState | undefined =>
      // A system without this API is not at fault.
      isUnsupported(error) ? undefined : { states: [], missing: [messageOf(error)] },
    );
    return ending === undefined || ending.missing.length === 0;
  };
  await poll(isDecided, { timeoutMs: withinMs, intervalMs: POLL_MS, signal, nowMs });
  return ending;
}

async function readFinalState(
  environment: Environment,
  operations: MemberOperations,
  signal: AbortSignal,
): Promise<FinalState> {
  const { nodes, pool } = environment;
  const urls = nodes.map(({ clientUrl }) => clientUrl);
  const members = await operations.list(urls, signal);
  const silent: string[] = [];
  const digests = nodes.map(async ({ id, clientUrl }) => {
    const digest = await operations.digest(clientUrl, signal).catch(() => undefined);
    if (digest === undefined) silent.push(id);
    return digest === undefined ? [] : [{ node: id, ...digest }];
  });
  const states = (await Promise.all(digests)).flat();
  const left = pool?.names.filter((name) => !nodes.some(({ id }) => id === name)) ?? [];
  const running = await Promise.all(left.map(async (name) => (await pool?.fate(name))?.runs === true));
  const applied = new Set(states.map((state) => state.applied));
  return {
    states,
    missing: [
      ...silent.sort().map((id) => `${id} does not report its state`),
      ...findMembershipMismatches(
        members.filter(({ name }) => !silent.includes(name)),
        states,
      ),
      ...left.filter((_, index) => running[index]).map((name) => `${name} is not a member but still running`),
      ...(applied.size > 1 ? ['some nodes are behind others'] : []),
    ],
  };
}

function findMembershipMismatches(members: readonly ClusterMember[], states: FinalState['states']): string[] {
  const nonVoters = states.filter(({ member }) => !members.some(({ id, votes }) => id === member && votes));
  const absent = members.filter(({ id }) => !states.some(({ member }) => member === id));
  return [
    ...nonVoters.map(({ node, member }) => `${node} runs as ${member}, which is not a voter`),
    ...absent.map(({ id }) => `the member ${id} is not one of the nodes`),
  ];
}

function isUnsupported(error: unknown): boolean {
  return error instanceof Error && 'code' in error && error.code === 'unsupported';
}
