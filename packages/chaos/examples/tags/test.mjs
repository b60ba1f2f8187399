// @ts-check
import { defineTest, gen } from '@seaworthy/chaos/runner';

export default defineTest({
  // How a node is started.
  system: {
    name: 'my-store',
    runtime: 'node', // It reads the time only through JavaScript.
    ports: { http: 8080 },
    command: ({ index, nodes }) => [
      process.execPath,
      `${import.meta.dirname}/store.mjs`,
      String(index),
      ...nodes.map(({ host, ports }) => `http://${host}:${ports.http}`),
    ],
  },
  // How an operation reaches a node. If `invoke` throws, the outcome counts as unknown.
  client: (node) => ({
    async invoke({ f, value }, signal) {
      const request = f === 'add' ? { method: 'POST', body: String(value) } : {};
      const response = await fetch(`${node.url}/tags`, { ...request, signal });
      if (!response.ok) throw new Error(await response.text());
      const text = await response.text();
      return f === 'add' ? { type: 'ok' } : { type: 'ok', value: JSON.parse(text) };
    },
  }),
  // What the clients do, and what must hold in the end.
  workload: {
    name: 'tags',
    generator: gen.mix([({ unique }) => ({ f: 'add', value: `tag${unique()}` }), { f: 'read' }], [9, 1]),
    final: { f: 'read' },
    done: 'acknowledged', // The store does no work in the background.
    checker(operations) {
      const read = operations.findLast(({ final }) => final);
      const found = new Set(Array.isArray(read?.result) ? read.result : []);
      return operations
        .filter(({ f, type, value }) => f === 'add' && type === 'ok' && !found.has(value))
        .map((add) => ({
          sentence: `${add.value} was acknowledged, and lost.`,
          operations: [add, read ?? add],
        }));
    },
  },
  nemesis: ['partition-halves', 'kill'],
  tolerates: 1, // The store must take writes while one node is down or cut off.
  timeLimit: '15s',
  rate: 50,
});
