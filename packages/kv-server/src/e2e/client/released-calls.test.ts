import { expect, it } from 'vitest';

import { startTestCluster } from '../../test-cluster/index.ts';

it('a scope with options but no schema is a plain scope, and a transaction exposes its plan and revision', async () => {
  await using cluster = await startTestCluster({ client: { timeoutMs: 60_000 } });
  const kv = cluster.client;
  const scope = (kv.scope as (prefix: string, options: object) => ReturnType<typeof kv.scope>).call(
    kv,
    'a/',
    {},
  );
  const { revision } = await scope.put('k', 'old');
  const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);
  await scope.transaction(async (tx) => {
    await tx.get('k');
    tx.put('k', 'new');
    expect([tx.revision, tx.plan]).toEqual([
      revision,
      {
        if: [{ of: bytes('k'), modRevision: revision }],
        then: [{ put: bytes('k'), value: bytes('new'), lease: 0 }],
      },
    ]);
  });
});
