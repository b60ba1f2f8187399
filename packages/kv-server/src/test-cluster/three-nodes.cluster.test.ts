import { connect } from '@seaworthy/client';
import { moduleOf, NODE_FLAGS, TestProcess } from '@seaworthy/test-support';
import { expect, it } from 'vitest';

import { startTestCluster } from './index.ts';

const client = { timeoutMs: 60_000 };

it('a test cluster survives stopping its leader, and restarts nodes with the same data and addresses', async () => {
  await using cluster = await startTestCluster({ nodes: 3, client });
  await using application = await connect({ endpoints: cluster.endpoints, ...client });
  await application.put('a', '1');
  const first = await cluster.stopLeader();
  const down = (await cluster.client.status()).filter(({ reachable }) => !reachable);
  expect(down.map(({ endpoint }) => `n${cluster.endpoints.indexOf(endpoint) + 1}`)).toEqual([first]);
  await application.append('a', '2');

  expect(await cluster.stopLeader()).not.toBe(first);
  await expect(cluster.client.get('a', { timeoutMs: 30 })).rejects.toThrow();
  await expect(cluster.stopLeader()).rejects.toThrow('too many nodes are stopped');
  await cluster.restart();
  expect((await application.get('a'))?.text).toBe('12');
  expect((await cluster.client.status()).map(({ reachable }) => reachable)).toEqual([true, true, true]);
});

it('a closed test cluster leaves no timer behind, so its process exits', async () => {
  const program = `
    import { startTestCluster } from '${moduleOf(new URL('index.ts', import.meta.url)).href}';
    const cluster = await startTestCluster({ nodes: 3, client: { timeoutMs: 60_000 } });
    await cluster.client.lease({ ttlMs: 60_000 });
    await cluster.connect();
    await cluster.stopLeader();
    await cluster.restart();
    cluster.cutOff();
    await cluster.close();
    // The client gives its closing handshake 500 ms.
    setTimeout(() => console.log(process.getActiveResourcesInfo().filter((it) => it === 'Timeout').length), 600);`;
  const child = new TestProcess(process.execPath, [...NODE_FLAGS, '--input-type=module', '-e', program]);
  expect(await child.exited(), child.output).toBe(0);
  // The only timer left is the one that prints the result.
  expect(child.stdout).toBe('1\n');
});
