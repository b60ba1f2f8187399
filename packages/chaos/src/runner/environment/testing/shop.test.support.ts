import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { onTestFinished } from 'vitest';

import type { Client } from '../../clients/connection.ts';
import type { Json } from '../../history/operation.ts';
import type { RunOutcome } from '../../run/run-experiment.ts';
import { defineTest } from '../../test-file/define-test.ts';
import type { TestDefinition } from '../../test-file/test-definition.ts';
import type { SystemDescription } from '../define-system.ts';

export const SHOP: string = fileURLToPath(
  new URL('../../../../src/runner/environment/testing/shop.test.support.mjs', import.meta.url),
);

/** Applications in front of a database. `advertised` takes the place of the database's address. */
export function shop(mode: 'use' | 'redirect', advertised?: string): SystemDescription {
  return {
    name: 'shop',
    command: ({ role = '', host, ports }) => [process.execPath, SHOP, role, host, ...Object.values(ports)],
    roles: { db: { ports: { sql: 5432 } }, app: { ports: { http: 8080 } } },
    async form([db, ...apps], signal) {
      const address = advertised ?? `${db?.peerHost}:${db?.peerPorts['sql']}`;
      for (const { url } of apps) await fetch(`${url}/${mode}/${address}`, { signal });
    },
  };
}

export const shopClient: Client = ({ url }) => ({
  async invoke({ f, key, value }, signal) {
    const result = (await (
      await fetch(`${url}/${f}/${key}/${JSON.stringify(value)}`, { signal })
    ).json()) as Json;
    return f === 'read' ? { type: 'ok', value: result } : { type: 'ok' };
  },
});

/** The same client as a Python program, which the route hook cannot affect. `prelude` runs when the program starts. */
export function pythonClient(prelude = ''): string[] {
  const program = `import json, os, sys, urllib.request as r
${prelude}
for line in sys.stdin:
  o = json.loads(line)
  try:
    url = 'http://%s:%s/%s/%s/%s' % (os.environ['CHAOS_HOST'], os.environ['CHAOS_PORT'], o['f'], o['key'], o.get('value'))
    print(json.dumps({'type': 'ok', 'value': o.get('value', json.load(r.build_opener(r.ProxyHandler({})).open(url)))}))
  except OSError as error: print(json.dumps({'type': 'info', 'error': str(error)}))`;
  return ['python3', '-c', program];
}

export async function runShop(
  fields: Partial<TestDefinition>,
  stopAtFirstViolation = false,
): Promise<RunOutcome> {
  const store = await mkdtemp(join(tmpdir(), 'seaworthy-shop-'));
  onTestFinished(() => rm(store, { recursive: true }));
  return await defineTest({
    system: shop('use'),
    client: shopClient,
    nodes: { db: 1, app: 2 },
    clientRoles: ['app'],
    workload: 'set',
    nemesis: [],
    timeLimit: 1,
    rate: 30,
    concurrency: 2,
    minOperations: 10,
    operationTimeoutMs: 10_000,
    seed: 1,
    ...fields,
  }).run({ store, stopAtFirstViolation });
}
