// A workload with its own checker, against the faulty server. FAULTY_TWIN holds an entry of `FAULTY_TWINS` and a topology.
import { fileURLToPath } from 'node:url';

import { defineTest } from '@seaworthy/chaos/runner';

import { ask } from '../support/system.js';

const { file, isTestFile, argument, topology } = JSON.parse(process.env.FAULTY_TWIN);
const module = await import(file.replace(/\.ts$/, '.js'));
const workload = isTestFile ? module.default.definition.workload : module.createWorkload(argument);

/** The first node has the data, and any other forwards to it. */
const server = {
  ports: { http: 8080 },
  command: ({ id, host, ports, nodes: [first] }) => [
    process.execPath,
    fileURLToPath(new URL('server.mjs', import.meta.url)),
    host,
    ports.http,
    ...(id === first.id ? [] : [`http://${first.host}:${first.ports.http}`]),
  ],
};

const topologies = {
  // With a second node, the runner would prolong the kill to wait for a failover.
  cluster: { system: { name: 'faulty', ...server }, nodes: 1 },
  application: {
    system: { name: 'faulty', roles: { db: server, api: server } },
    nodes: { db: 1, api: 1 },
    clientRoles: ['api'],
    faultRoles: ['db'],
  },
};

export default defineTest({
  ...topologies[topology],
  client: (node) => ({
    invoke: async (operation, signal) => ({ type: 'ok', value: await ask(node, operation, signal) }),
  }),
  // A lost write never appears, so a longer wait would only prolong the run.
  workload: { ...workload, convergenceMs: 500 },
  env: 'local',
  nemesis: ['kill'],
  tolerates: 0,
  interval: 2,
  timeLimit: 6,
  rate: 30,
  minOperations: 10,
  operationTimeoutMs: 10_000,
  seed: 1,
});
