import type { Json } from '../../../../packages/chaos/src/runner/history/operation.ts';
import { defineTest, type ChaosTest } from '../../../../packages/chaos/src/runner/test-file/define-test.ts';
import { clusterOf, type Trial } from './trial.ts';

/** The part of `fetch` that the test uses. */
export type Fetch = (
  url: string,
  request: { readonly method?: string; readonly body?: string; readonly signal: AbortSignal },
) => Promise<Pick<Response, 'ok' | 'status' | 'text'>>;

/** The test as a user would write it from the guide. It promises no availability, and its client catches no errors. */
export function plainTest(trial: Trial, program: string, fetch: Fetch): ChaosTest<'http' | 'peer'> {
  const cluster = clusterOf(trial);
  return defineTest<'http' | 'peer'>({
    system: {
      name: trial.variant,
      ports: { http: 8080, peer: 8081 },
      command: ({ id, nodes }) => [process.execPath, program, JSON.stringify({ id, nodes, cluster })],
      ...(trial.hasStatus && {
        leadership: cluster.failover === 'never' ? 'fixed' : 'elected',
        async status({ url }, signal) {
          const response = await fetch(`${url}/status`, { signal });
          return JSON.parse(await response.text()) as { isLeader: boolean; term: number };
        },
      }),
    },
    client: ({ url }) => ({
      async invoke(operation, signal) {
        const response = await fetch(url, { method: 'POST', body: JSON.stringify(operation), signal });
        const text = await response.text();
        if (response.status === 409) return { type: 'fail', error: text };
        if (!response.ok) throw new Error(text);
        return { type: 'ok', value: JSON.parse(text) as Json };
      },
    }),
    workload: trial.workload,
    tolerates: 0,
  });
}
