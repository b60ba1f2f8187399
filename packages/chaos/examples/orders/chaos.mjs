import { defineTest } from '@seaworthy/chaos/runner';

/** @import { Client, Operation, Workload } from '@seaworthy/chaos/runner' */

/** @type {Workload} */
const workload = {
  name: 'orders',
  generator: ({ unique }) => ({ f: 'order', value: unique() }),
  final: { f: 'read' },
  done: {
    ask: { f: 'read' },
    when: (charges, order) => Array.isArray(charges) && charges.includes(order.value),
  },
  checker(operations) {
    const read = operations.find(({ final, type }) => final && type === 'ok');
    const charges = /** @type {number[]} */ (read?.result);
    /** @param {Operation} operation */
    const count = ({ value }) => charges.filter((order) => order === value).length;
    return operations
      .filter((one) => one.f === 'order' && one.type === 'ok' && count(one) !== 1)
      .map((one) => ({ sentence: `order ${one.value} was charged ${count(one)} times.`, operations: [one] }));
  },
};

/** @type {Client} */
const client = ({ url }) => ({
  async invoke({ f, value }, signal) {
    const [method, path] = f === 'order' ? ['PUT', `/orders/${value}`] : ['GET', '/charges'];
    const response = await fetch(url + path, { method, signal });
    if (!response.ok) throw new Error(await response.text());
    return { type: 'ok', value: JSON.parse(await response.text()) };
  },
});

export default defineTest({
  compose: 'compose.yml',
  nodes: { api: ['api'], worker: ['worker'], queue: ['queue'], db: ['db'] },
  clientRoles: ['api'],
  workload,
  tolerates: 0,
  client,
  rate: 20,
});
