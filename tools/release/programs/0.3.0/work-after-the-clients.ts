// An application finishes its jobs 4 s after it has accepted them, and the runner gives it that time before the checker's verdict.
import type { Json } from '@seaworthy/chaos/runner';

import { ask, expectValid } from '../0.2.0/support/system.ts';
import { createWorkload } from './support/jobs-workload.ts';

async function test(final: string): Promise<void> {
  const done: Json[] = [];
  await expectValid({
    name: final,
    client: (node) => ({
      async invoke({ f, value = null }, signal) {
        if (f !== 'push') return { type: 'ok', value: f === 'drain' ? done.splice(0) : [...done] };
        await ask(node, { f, value }, signal);
        setTimeout(() => done.push(value), 4000);
        return { type: 'ok' };
      },
    }),
    workload: createWorkload(final),
  });
}

await Promise.all(['read', 'audit', 'drain'].map(test));
