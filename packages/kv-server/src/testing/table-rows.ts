import type { NodeState } from '../commands/up/child-node.ts';
import type { Row } from '../commands/up/table.ts';
import type { ServerStatus } from '../health/status.ts';

export function row(id: string, state: NodeState): Row {
  return { id, url: `http://127.0.0.1:${7399 + Number(id.slice(1))}`, state };
}

/** A node of a cluster that n1 leads. */
export function running(id: string, last: number, more: Partial<ServerStatus> = {}): Row {
  const status: ServerStatus = {
    node: id,
    cluster: 'local',
    version: '1.2.3',
    role: id === 'n1' ? 'leader' : 'follower',
    term: 2,
    leader: 'n1',
    leaderUrl: null,
    snapshot: 0,
    applied: last,
    commit: last,
    last,
    lost: null,
    voters: ['n1', 'n2', 'n3'],
    peers: [],
    revision: last,
    keys: 1,
    sessions: 0,
    clock: { wallMs: 0, monotonicMs: 0 },
    ...more,
  };
  return row(id, { kind: 'status', status });
}
