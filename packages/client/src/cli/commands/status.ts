import type { Member } from '../../admin/members/member.ts';
import type { EndpointStatus } from '../../admin/status.ts';
import type { Client } from '../../client.ts';
import { isSeaworthyError, SeaworthyError } from '../../errors.ts';
import type { CallOptions } from '../../options.ts';
import { isDowngrade } from '../../system/endpoint.ts';
import { EXIT } from '../io.ts';
import { statusTable, type ShownServer } from '../output/status-table.ts';
import type { CommandContext } from '../context.ts';

/**
 * The maximum wait for the member list. Only a leader can provide the list, and there may be no leader, so the table
 * must not wait long for it.
 */
const MAX_MEMBERS_MS = 8000;
/** The default timeout. It leaves time for a second, longer attempt. */
const DEFAULT_TIMEOUT_MS = 3000;

/** Shows every server that is an endpoint, and the other members of their cluster. */
export async function status(context: CommandContext): Promise<void> {
  const client = context.client();
  const timeoutMs = context.timeoutMs() ?? DEFAULT_TIMEOUT_MS;
  const options = { timeoutMs, signal: context.signal() };
  const [endpoints, listed] = await Promise.all([
    client.status(undefined, options),
    membersOf(client, { ...options, timeoutMs: Math.min(timeoutMs, MAX_MEMBERS_MS) }),
  ]);
  // A follower needs longer to fetch the member list if its leader is far away, so try again if a leader exists.
  const isLate = listed === null && endpoints.some((each) => each.reachable && each.leader !== null);
  const isPatient = isLate && context.timeoutMs() === undefined;
  const members =
    (isPatient ? await membersOf(client, { ...options, timeoutMs: MAX_MEMBERS_MS }) : listed) ?? [];
  const others = await othersOf(client, endpoints, members, options, context.timeoutMs());
  const named = endpoints.map((server): ShownServer => {
    const node = members.find(({ clientUrl }) => clientUrl === server.endpoint)?.id;
    return server.reachable || node === undefined ? server : { ...server, node };
  });
  const servers = [...named, ...others];
  const objects = servers.map((server) =>
    server.reachable ? server : { ...server, error: server.error.message, code: server.error.code },
  );
  context.printer().result(statusTable(servers), { servers: objects });
  if (!servers.some((server) => server.reachable)) context.exit(EXIT.failed);
}

/** Null if no server lists the members in time. Empty if the servers refuse to list them. */
async function membersOf(client: Client, options: CallOptions): Promise<readonly Member[] | null> {
  try {
    return (await client.members.list(options)).members;
  } catch (error) {
    if (!isSeaworthyError(error)) throw error;
    return error.code === 'unavailable' ? null : [];
  }
}

/**
 * The status of the members that are not among `endpoints`. `relayMs` is the timeout for fetching a status through the
 * endpoints, since a server behind an endpoint may hang.
 */
async function othersOf(
  client: Client,
  endpoints: readonly EndpointStatus[],
  members: readonly Member[],
  options: CallOptions,
  relayMs: number | undefined,
): Promise<ShownServer[]> {
  const shown = new Set(endpoints.flatMap((each) => (each.reachable ? [each.node] : [])));
  const failed = new Set(endpoints.flatMap((each) => (each.reachable ? [] : [each.endpoint])));
  const missing = members.filter(({ id }) => !shown.has(id));
  const others = await Promise.all(
    missing.map(async (member): Promise<ShownServer[]> => {
      const own = failed.has(member.clientUrl ?? '') ? null : await statusOf(client, member, options);
      if (own?.reachable === true) return [own];
      const relayed = await client.members
        .status(member, { ...options, timeoutMs: relayMs })
        .catch((error: unknown) => {
          if (!isSeaworthyError(error)) throw error;
          return null;
        });
      if (relayed !== null) return [{ ...relayed, relayed: true }];
      return own === null ? [] : [{ ...own, node: member.id }];
    }),
  );
  return others.flat();
}

async function statusOf(
  client: Client,
  { clientUrl, id }: Member,
  options: CallOptions,
): Promise<EndpointStatus> {
  try {
    if (clientUrl === null) throw new SeaworthyError('unavailable', 'no server knows its client address');
    if (isDowngrade(clientUrl, client.endpoints))
      throw new SeaworthyError('unavailable', 'its advertised address has no TLS');
    const reported = await client.status(clientUrl, options);
    // Members may all advertise one address, such as that of a balancer.
    if (reported.node !== id)
      throw new SeaworthyError('unavailable', `${reported.node} answers at this address`);
    return reported;
  } catch (error) {
    if (!isSeaworthyError(error)) throw error;
    return { endpoint: clientUrl ?? id, reachable: false, error };
  }
}
