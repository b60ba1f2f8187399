import type { ServerStatus, UnreachableServer } from '../../admin/status.ts';
import { table } from './table.ts';

/** `relayed`: another server at `endpoint` asked this one. A server that does not answer may be known as a member all the same. */
export type ShownServer =
  (ServerStatus & { readonly relayed?: true }) | (UnreachableServer & { readonly node?: string });

const COLUMNS = ['endpoint', 'node', 'role', 'term', 'leader', 'commit', 'applied', 'last'] as const;

/** All servers in a table, one a line; a server that did not answer says why instead. */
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

/** The endpoint stands at the beginning of the line already. */
function reasonOf(server: UnreachableServer): string {
  return server.error.message.replace(`${server.endpoint}: `, '').replace(`${server.endpoint} `, '');
}
