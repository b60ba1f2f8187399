import { messageOf } from '../../../errors.ts';
import { withDeadline } from '../../../util/deadline.ts';
import { poll } from '../../../util/retry.ts';
import { askStatus } from '../../environment/ask-status.ts';
import type { Environment, NodeAddress, ProcessStatus } from '../../environment/environment.ts';

const POLL_MS = 100;
const RESPONSE_TIMEOUT_MS = 2000;

export interface AbsentNode {
  readonly node: string;
  readonly why: string;
}

/**
 * Waits until each of the nodes has answered `status`. Returns the nodes that crashed, or did not answer within
 * `withinMs`.
 */
export async function awaitNodes(
  environment: Pick<Environment, 'nodes' | 'system' | 'pool' | 'fate' | 'listens'>,
  withinMs: number,
  signal: AbortSignal,
  nodes: readonly NodeAddress[] = environment.nodes,
  nowMs?: () => number,
): Promise<AbsentNode[]> {
  const awaitNode = async (address: NodeAddress): Promise<AbsentNode[]> => {
    const node = address.id;
    let why = '';
    const ask = async (): Promise<AbsentNode[] | undefined> => {
      try {
        await withDeadline(RESPONSE_TIMEOUT_MS, signal, (late) => askStatus(environment, address, late));
        return [];
      } catch (error) {
        if (signal.aborted) return [];
        const { runs = true, exitCode } = (await fateOf(environment, node)) ?? {};
        why = runs ? `it does not answer status (${messageOf(error)})` : describeEnd(exitCode);
        // A launcher that exits with 0 may have left a server that is still starting.
        return !runs && exitCode !== 0 ? [{ node, why }] : undefined;
      }
    };
    const absent = await poll(ask, { timeoutMs: withinMs, intervalMs: POLL_MS, signal, nowMs });
    return absent ?? (signal.aborted ? [] : [{ node, why }]);
  };
  if (signal.aborted) return [];
  return (await Promise.all(nodes.map(awaitNode))).flat();
}

/** The nodes whose process has ended. */
export async function findEnded(
  environment: Pick<Environment, 'nodes' | 'pool' | 'fate'>,
): Promise<AbsentNode[]> {
  const statuses = await Promise.all(
    environment.nodes.map(async ({ id }) => ({ node: id, ...(await fateOf(environment, id)) })),
  );
  return statuses
    .filter(({ runs }) => runs === false)
    .map(({ node, exitCode }) => ({ node, why: describeEnd(exitCode) }));
}

export async function fateOf(
  environment: Pick<Environment, 'pool' | 'fate'>,
  node: string,
): Promise<ProcessStatus | undefined> {
  return await (environment.pool ?? environment).fate?.(node).catch(() => undefined);
}

function describeEnd(exitCode: number | undefined): string {
  return `its process has ended${exitCode === undefined ? '' : ` with exit code ${exitCode}`}`;
}
