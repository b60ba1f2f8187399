import type { Member } from '../../admin/members/member.ts';
import { table } from './table.ts';

const COLUMNS = ['id', 'role', 'leader', 'address', 'behind'] as const;

/** Formats the members as a table, with one line for each. */
export function memberTable(members: readonly Member[]): string {
  const rows = members.map((member) => {
    const { id, role, leader, peerAddress } = member;
    return [id, role, leader ? '*' : '', peerAddress ?? '-', distance(member)];
  });
  return table(COLUMNS, rows);
}

/** How many log entries a member lacks, and whether it responds to the leader. */
function distance({ name, active, behind }: Member): string {
  if (name === '') return 'not started yet';
  const entries = behind === null ? '?' : behind.toLocaleString('en-US');
  return active ? entries : `${entries}, silent`;
}
