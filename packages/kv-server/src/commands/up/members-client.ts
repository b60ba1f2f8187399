import { leaderAmong, type Row } from './table.ts';

/** A membership change goes through the leader and may wait for an earlier change. */
const TIMEOUT_MS = 20_000;

/** The server rejected a membership change. */
export class MemberChangeError extends Error {
  readonly code: string;

  constructor(code: string, message: string) {
    super(message);
    this.code = code;
  }
}

/**
 * Sends a membership change to the leader, or else to any running node. Throws a {@link MemberChangeError} if
 * it is rejected.
 */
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
