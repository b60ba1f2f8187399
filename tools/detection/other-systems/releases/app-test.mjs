// The test of an application in `apps`, alone or with one database server. Its packages are in $RELEASE_PREFIX.
import { fileURLToPath } from 'node:url';

import { defineTest } from '@seaworthy/chaos/runner';

export const redis = {
  ports: { redis: 6379 },
  command: ({ host, ports }) => [
    ...['redis-server', '--bind', host, '--port', ports.redis, '--protected-mode', 'no'],
    ...['--appendonly', 'yes', '--appendfsync', 'always'],
  ],
};

const client = (node) => ({
  async invoke({ f, key, value }, signal) {
    const response = await fetch([node.url, f, key, value].join('/'), { signal });
    if (!response.ok) throw new Error(await response.text());
    return { type: 'ok', value: await response.json() };
  },
});

export function appTest(name, { database } = {}) {
  const { RELEASE_PREFIX } = process.env;
  if (!RELEASE_PREFIX) throw new Error(`Set RELEASE_PREFIX to the folder in which npm installed ${name}.`);
  const program = fileURLToPath(new URL(`apps/${name}.mjs`, import.meta.url));
  const addressOf = ({ host, ports }) => [host, Object.values(ports)[0]];
  const app = {
    ports: { http: 8080 },
    command: (node) => [
      ...[process.execPath, program, RELEASE_PREFIX, ...addressOf(node)],
      ...node.nodes.filter(({ role }) => role === 'db').flatMap(addressOf),
    ],
  };
  const nodes = database
    ? { system: { name, roles: { db: database, app } }, nodes: { db: 1, app: 1 }, clientRoles: ['app'] }
    : { system: { name, runtime: 'node', ...app }, nodes: 1 };
  return defineTest({ ...nodes, client, workload: 'set' });
}
