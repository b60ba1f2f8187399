import type { ServerStatus, UnreachableServer } from '../../admin/status.ts';
import { table } from './table.ts';

/**
 * A row of the status table. `relayed` means that the server at `endpoint` fetched this status from the member. An
 * unreachable server has a `node` if it is known as a member.
 */
export type ShownServer =
  (ServerStatus & { readonly relayed?: true }) | (UnreachableServer & { readonly node?: string });

const COLUMNS = ['endpoint', 'node', 'role', 'term', 'leader', 'commit', 'applied', 'last'] as const;

/**
 * Formats the servers as a table, with one line for each. For a server that did not answer, the line gives the reason.
 */
export function statusTable(servers: readonly ShownServer[]): string {
  const rows = servers.map((server) => {
    const endpoint = server.endpoint.replace(/^http:\/\//, '');
    if (!server.reachable) {
      const name = server.node === undefined || server.node === endpoint ? '' : ` (${server.node})`;
      return [endpoint, `unreachable: ${reasonOf(server)}${name}`];
    }
    const { node, role, term, leader, commit, applied, last } = server;
    return [
      server.relayed === true ? `via ${endpoint}` : endpoint,
      node,
      role,
      term,
      leader ?? '-',
      commit,
      applied,
      last,
    ].map(String);
  });
  return table(COLUMNS, rows);
}

/** Strips the endpoint, which is already in the first column. */
function reasonOf(server: UnreachableServer): string {
  return server.error.message.replace(`${server.endpoint}: `, '').replace(`${server.endpoint} `, '');
}
