import { systemClock } from '@seaworthy/core';
import type { NodeProbe } from '@seaworthy/kv-server';
import { LiveFeed } from '@seaworthy/kv-server/internal';

import type { Environment } from '../../runner/environment/environment.ts';

const REPORT_TIMEOUT_MS = 1_000;

/** Polls every node directly, so that both sides of a partition stay visible. */
export function createLiveFeed(environment: Environment, end: AbortSignal): LiveFeed {
  const { system } = environment;
  const probes = (): readonly NodeProbe[] =>
    environment.nodes.map(({ id, clientUrl }) => ({
      node: id,
      look: async (since) => {
        if (system.look === undefined) throw new Error(`${system.name} has no node reports`);
        return await system.look(clientUrl, since, AbortSignal.timeout(REPORT_TIMEOUT_MS));
      },
    }));
  return new LiveFeed({ clock: systemClock, probes, isOver: () => end.aborted });
}
