import assert from 'node:assert/strict';
import { fileURLToPath } from 'node:url';

import { defineSystem, defineTest } from '@seaworthy/chaos/runner';
import type { Endpoint, Json, Operation, RunOutcome, TestDefinition } from '@seaworthy/chaos/runner';

const program = fileURLToPath(new URL('server.mjs', import.meta.url));

export const system = defineSystem({
  name: 'journal',
  ports: { http: 8080 },
  command: ({ id, host, ports, nodes }) => [
    process.execPath,
    program,
    host,
    ports.http,
    ...nodes.filter((node) => node.id !== id).map((node) => `http://${node.host}:${node.ports.http}`),
  ],
});

export async function ask({ url }: Endpoint, operation: Operation, signal: AbortSignal): Promise<Json> {
  const response = await fetch(url, { method: 'POST', body: JSON.stringify(operation), signal });
  return (await response.json()) as Json;
}

/** Runs a test of the server, by default a short one without faults, and demands that it is valid. */
export async function expectValid(
  fields: Partial<TestDefinition> & Pick<TestDefinition, 'workload'>,
): Promise<RunOutcome> {
  const test = defineTest({
    system,
    client: (node) => ({
      invoke: async (operation, signal) => ({ type: 'ok', value: await ask(node, operation, signal) }),
    }),
    env: 'local',
    nodes: 1,
    nemesis: [],
    timeLimit: 2,
    rate: 30,
    minOperations: 10,
    operationTimeoutMs: 10_000,
    seed: 1,
    ...fields,
  });
  const outcome = await test.run({ store: 'store' });
  assert.equal(outcome.results.verdict, 'valid', outcome.results.reasons.join('\n'));
  return outcome;
}
