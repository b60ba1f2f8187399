import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { until } from '@seaworthy/test-support';
import { onTestFinished } from 'vitest';

import { chooseEnvironment } from '../choose-environment.ts';
import type { SystemDefinition } from '../define-system.ts';
import type { Environment, Facility } from '../environment.ts';
import { askTime, timeServer, type TimeAnswer } from './time-server.test.support.ts';

/** Starts nodes in network namespaces for one test, and resolves when they listen. `ask` takes a node's index. */
export async function startTimeServers(
  definition: Partial<SystemDefinition> = {},
  facilities: readonly Facility[] = [],
  count = 1,
): Promise<{ environment: Environment; ask: (node: number) => Promise<TimeAnswer> }> {
  const directory = await mkdtemp(join(tmpdir(), 'seaworthy-time-'));
  onTestFinished(() => rm(directory, { recursive: true }));
  const nodes = Array.from({ length: count }, (_, index) => `n${index + 1}`);
  const options = { system: timeServer(definition), nodes, runId: 'test', directory, facilities };
  const environment = await chooseEnvironment('namespaces', options);
  onTestFinished(() => environment.stop());
  await environment.start();
  for (const id of nodes) await until(`${id} to listen`, () => environment.listens?.(id));
  return {
    environment,
    ask: (node) => until('an answer', () => askTime(environment.nodes[node]), { retryOnError: true }),
  };
}
