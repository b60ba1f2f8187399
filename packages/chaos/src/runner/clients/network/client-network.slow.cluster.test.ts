import { readlinkSync } from 'node:fs';

import { describe, expect, it } from 'vitest';

import { findProgram, pathWithSbin } from '../../environment/find-program.ts';
import { hasNamespaces } from '../../environment/testing/has-namespaces.test.support.ts';
import { pythonClient, runShop, shop, shopClient } from '../../environment/testing/shop.test.support.ts';
import type { Client } from '../connection.ts';

const HAS_PYTHON = findProgram('python3', pathWithSbin()) !== undefined;

describe.runIf(hasNamespaces() && HAS_PYTHON)('clients that follow advertised addresses', () => {
  const system = shop('redirect');

  it('reach the nodes of their own run, with two runs in one process', async () => {
    const runs = await Promise.all([runShop({ system }), runShop({ system, seed: 2 })]);
    expect(runs.map(({ results }) => results.verdict)).toEqual(['valid', 'valid']);
  });

  it('can be external programs whose links are cut and delayed by faults', async () => {
    const nemesis = ['client-partition', 'client-latency', 'kill:db'];
    const { results } = await runShop({
      system,
      client: pythonClient(),
      nemesis,
      interval: 2,
      timeLimit: 14,
    });
    expect(results.verdict).toBe('valid');
  });

  it('are moved out of the network namespace if they fail inside it', async () => {
    const client = pythonClient(
      `assert os.readlink('/proc/self/ns/net') == '${readlinkSync('/proc/self/ns/net')}'`,
    );
    expect((await runShop({ client, timeLimit: 4 })).results.verdict).toBe('valid');
  });

  it('end the run without a verdict if an address is unreachable', async () => {
    const run = (client: Client | string[]): Promise<unknown> =>
      runShop({ system: shop('redirect', '127.0.0.1:4'), client, timeLimit: 60 });
    await Promise.all([
      expect(run(shopClient)).rejects.toThrow('the clients cannot reach 127.0.0.1:4'),
      expect(run(pythonClient())).rejects.toThrow('the client program cannot reach an address'),
    ]);
  });
});

it('client-partition exposes a client that treats a broken connection as a definite failure', async () => {
  const client: Client = async (node, context) => {
    const connection = await shopClient(node, context);
    return {
      invoke: (operation, signal) =>
        Promise.resolve(connection.invoke(operation, signal)).catch(() => ({ type: 'fail' })),
    };
  };
  // A fault loses one response on each open connection, and that response may belong to a read. The run therefore
  // continues until the response to a write is lost.
  const { results } = await runShop(
    { client, env: 'proxies', nemesis: ['client-partition'], concurrency: 8, interval: 2, timeLimit: 45 },
    true,
  );
  expect(results.verdict).toBe('invalid');
});
