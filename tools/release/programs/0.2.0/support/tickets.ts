import type { TestDefinition } from '@seaworthy/chaos/runner';

import { ask } from './system.ts';

/** Three nodes, each of which gives out tickets of its own. */
export const tickets = {
  nodes: 3,
  operationTimeoutMs: 2000,
  client: (node) => ({
    invoke: async (_, signal) => ({ type: 'ok', value: await ask(node, { f: 'ticket' }, signal) }),
  }),
  workload: 'unique-ids',
} satisfies Partial<TestDefinition>;
