import type { SeededRandom } from '@seaworthy/core/testing';

import type { Tally } from './tally.ts';

/** Where one of the servers listens, on this computer. */
export interface ServerPorts {
  readonly clients: number;
  readonly peers: number;
}

/** What the clients of one kind have to do with. */
export interface KindContext {
  readonly leader: ServerPorts;
  readonly followers: readonly ServerPorts[];
  readonly random: SeededRandom;
  readonly tally: Tally;
  /** Aborted when nothing more is to begin. What was asked by then may still be answered. */
  readonly signal: AbortSignal;
}

/** One kind of careless or greedy clients. */
export interface Kind {
  /** What its clients are like, for people. */
  readonly does: string;
  /** Behaves like this until the scene is over. */
  readonly run: (context: KindContext) => Promise<void>;
}

export function allServers({ leader, followers }: KindContext): readonly ServerPorts[] {
  return [leader, ...followers];
}

/** So many clients at a time, each of which does the same again and again until the scene is over. */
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
