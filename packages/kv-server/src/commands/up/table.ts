import { nameOf } from '@seaworthy/replica/internal';

import type { ServerStatus } from '../../health/status.ts';
import type { NodeState } from './child-node.ts';

/** The last polled state of a node. */
export interface Row {
  readonly id: string;
  readonly url: string;
  readonly state: NodeState;
}

interface Column {
  readonly heading: string;
  /** Numbers are right-aligned. */
  readonly isNumber: boolean;
  readonly cell: (status: ServerStatus, row: Row, leader: ServerStatus | null) => string | number;
}

/** In order of importance: a narrow window drops columns from the end. */
const COLUMNS: readonly Column[] = [
  { heading: 'role', isNumber: false, cell: (status, _, leader) => roleOf(status, leader) },
  { heading: 'term', isNumber: true, cell: ({ term }) => term },
  { heading: 'leader', isNumber: false, cell: ({ leader }) => (leader === null ? '?' : nameOf(leader)) },
  { heading: 'last', isNumber: true, cell: ({ last }) => last },
  { heading: 'commit', isNumber: true, cell: ({ commit }) => commit },
  { heading: 'applied', isNumber: true, cell: ({ applied }) => applied },
  { heading: 'snapshot', isNumber: true, cell: ({ snapshot }) => snapshot },
  { heading: 'keys', isNumber: true, cell: ({ keys }) => keys },
  { heading: 'clients', isNumber: false, cell: (_, { url }) => url },
];
const GAP = '  ';

/**
 * Formats the cluster as a table, with a line of headings and one line for each node. No line is longer than `width`.
 */
export function formatTable(rows: readonly Row[], width: number): string[] {
  const leader = leaderAmong(rows);
  const names = columnOf(false, ['node', ...rows.map(({ id }) => id)]);
  const columns = COLUMNS.map(({ heading, isNumber, cell }) =>
    columnOf(isNumber, [
      heading,
      ...rows.map((row) => (row.state.kind === 'status' ? String(cell(row.state.status, row, leader)) : '')),
    ]),
  );
  let available = width - (names[0]?.length ?? 0);
  const end = columns.findIndex(([heading = '']) => (available -= GAP.length + heading.length) < 0);
  const shown = end === -1 ? columns : columns.slice(0, end);
  return names.map((name, line) => {
    const state = rows[line - 1]?.state;
    const cells =
      state === undefined || state.kind === 'status'
        ? shown.map((column) => column[line] ?? '')
        : [describe(state)];
    return [name, ...cells].join(GAP).trimEnd().slice(0, width);
  });
}

/** The cluster in one line, for output that is not a terminal. */
export function formatLine(rows: readonly Row[]): string {
  const leader = leaderAmong(rows);
  return rows
    .map(({ id, state }) => {
      if (state.kind !== 'status') return `${id} ${describe(state)}`;
      const { term, last, commit, applied } = state.status;
      return `${id} ${roleOf(state.status, leader)} term=${term} last=${last} commit=${commit} applied=${applied}`;
    })
    .join(' | ');
}

/** The leader with the highest term. A deposed leader may still report itself as the leader. */
export function leaderAmong(rows: readonly Row[]): ServerStatus | null {
  const leaders = rows.flatMap(({ state }) =>
    state.kind === 'status' && state.status.role === 'leader' ? [state.status] : [],
  );
  return leaders.sort((a, b) => b.term - a.term)[0] ?? null;
}

/** A node's role or, for a non-voter, its progress in catching up. */
function roleOf({ node, role }: ServerStatus, leader: ServerStatus | null): string {
  if (leader === null || leader.voters.includes(node)) return role;
  const peer = leader.peers.find(({ id }) => id === node);
  if (peer === undefined) return 'no member';
  if (peer.state === 'snapshot') return 'gets a snapshot';
  return `learner ${Math.floor((100 * peer.match) / Math.max(1, leader.last))} %`;
}

export function describe(state: Exclude<NodeState, { kind: 'status' }>): string {
  switch (state.kind) {
    case 'starting':
      return 'starts';
    case 'waiting':
      return 'waits for the others';
    case 'silent':
      return 'no response';
    case 'stopping':
      return 'stops';
    case 'ended':
      if (state.exitCode === null) return 'killed';
      return state.exitCode === 0 ? 'stopped' : `exited with code ${state.exitCode}`;
  }
}

function columnOf(isNumber: boolean, cells: readonly string[]): string[] {
  const width = Math.max(...cells.map((cell) => cell.length));
  return cells.map((cell) => (isNumber ? cell.padStart(width) : cell.padEnd(width)));
}
