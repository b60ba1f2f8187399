import { z } from 'zod';

import type { NodeStatus } from '../../runner/environment/system.ts';
import { ChaosError } from '../../errors.ts';
import { PLAIN_CONNECTOR, type ServerConnector } from './connector.ts';

const statusSchema = z.object({
  node: z.string(),
  role: z.string(),
  term: z.number().int().nonnegative().default(0),
  leader: z.string().nullish(),
  clock: z.object({ wallMs: z.number(), monotonicMs: z.number() }).nullish(),
});

/** Reads `GET /v1/status`, as Seaworthy's servers answer it. */
export function httpStatus(clientUrl: string, signal: AbortSignal): Promise<NodeStatus> {
  return fetchStatus(PLAIN_CONNECTOR, clientUrl, signal);
}

export async function fetchStatus(
  connector: ServerConnector,
  clientUrl: string,
  signal: AbortSignal,
): Promise<NodeStatus> {
  const parsed = statusSchema.safeParse(
    await connector.getJson(new URL('/v1/status', clientUrl).href, signal),
  );
  if (!parsed.success) {
    const problem = z.prettifyError(parsed.error);
    throw new ChaosError(
      'environment_failed',
      `${clientUrl}/v1/status did not return a valid status: ${problem}`,
    );
  }
  const { leader, clock, ...rest } = parsed.data;
  return { ...rest, ...(leader ? { leader } : {}), ...(clock ? { clock } : {}) };
}
