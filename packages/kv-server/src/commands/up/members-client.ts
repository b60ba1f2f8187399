import { leaderAmong, type Row } from './table.ts';

/** A change may wait for another one to end, and asks the leader. */
const PATIENCE_MS = 20_000;

/** What a server does not do, and why. */
export class Refusal extends Error {
  readonly code: string;

  constructor(code: string, message: string) {
    super(message);
    this.code = code;
  }
}

/** Asks the cluster to change its members, by way of a node that runs. Fails with a {@link Refusal} where it says no. */
export async function askMembers(
  rows: readonly Row[],
  method: 'POST' | 'DELETE',
  path: string,
  body?: unknown,
): Promise<void> {
  const leader = leaderAmong(rows);
  const running = rows.filter(({ sight }) => sight.kind === 'status');
  const door = running.find(({ sight }) => sight.kind === 'status' && sight.status === leader) ?? running[0];
  if (door === undefined) throw new Error('no running node can do this: start some first');
  const asked = fetch(door.url + path, {
    method,
    signal: AbortSignal.timeout(PATIENCE_MS),
    ...(body === undefined
      ? {}
      : { body: JSON.stringify(body), headers: { 'content-type': 'application/json' } }),
  });
  const response = await asked.catch(() => null);
  if (response === null) throw new Error(`${door.id} did not respond; check the table and try again`);
  if (response.ok) return;
  const { code, error } = (await response.json()) as { code: string; error: string };
  throw new Refusal(code, error);
}
