import { leaderAmong, type Row } from './table.ts';

/** A change may wait for another one to end, and asks the leader. */
const TIMEOUT_MS = 20_000;

/** What a server does not do, and why. */
export class MemberChangeError extends Error {
  readonly code: string;

  constructor(code: string, message: string) {
    super(message);
    this.code = code;
  }
}

/** Asks the cluster to change its members, by way of a node that runs. Fails with a {@link MemberChangeError} where it says no. */
export async function requestMemberChange(
  rows: readonly Row[],
  method: 'POST' | 'DELETE',
  path: string,
  body?: unknown,
): Promise<void> {
  const leader = leaderAmong(rows);
  const running = rows.filter(({ state }) => state.kind === 'status');
  const target =
    running.find(({ state }) => state.kind === 'status' && state.status === leader) ?? running[0];
  if (target === undefined) throw new Error('no running node can do this: start some first');
  const pending = fetch(target.url + path, {
    method,
    signal: AbortSignal.timeout(TIMEOUT_MS),
    ...(body === undefined
      ? {}
      : { body: JSON.stringify(body), headers: { 'content-type': 'application/json' } }),
  });
  const response = await pending.catch(() => null);
  if (response === null) throw new Error(`${target.id} did not respond; check the table and try again`);
  if (response.ok) return;
  const { code, error } = (await response.json()) as { code: string; error: string };
  throw new MemberChangeError(code, error);
}
