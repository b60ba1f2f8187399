import type { SeededRandom } from '@seaworthy/core/testing';

import type { Tally } from './tally.ts';

/** Where one of the servers listens, on this computer. */
export interface ServerPorts {
  readonly clients: number;
  readonly peers: number;
}

/** The context in which the clients of one kind run. */
export interface KindContext {
  readonly leader: ServerPorts;
  readonly followers: readonly ServerPorts[];
  readonly random: SeededRandom;
  readonly tally: Tally;
  /** Aborted when the step ends: clients start nothing new, but may wait for pending responses. */
  readonly signal: AbortSignal;
}

/** One kind of misbehaving client. The function runs such clients until the context's signal aborts. */
export type Kind = (context: KindContext) => Promise<void>;

export function allServers({ leader, followers }: KindContext): readonly ServerPorts[] {
  return [leader, ...followers];
}

/** Runs `size` concurrent clients, each of which repeats `act` until the step ends. */
export async function runClients(
  { signal }: KindContext,
  size: number,
  act: (client: number) => Promise<void>,
): Promise<void> {
  const clients = Array.from({ length: size }, async (_, client) => {
    while (!signal.aborted) await act(client);
  });
  await Promise.all(clients);
}
