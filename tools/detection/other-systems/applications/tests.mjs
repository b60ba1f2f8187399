// Code shared by the tests of the applications.

export const client = ({ url }) => ({
  async invoke({ f, key, value }, signal) {
    const response = await fetch(`${url}/${f}`, {
      method: 'POST',
      body: JSON.stringify({ key, value }),
      signal,
    });
    if (!response.ok) throw new Error(await response.text());
    return { type: 'ok', value: await response.json() };
  },
});

const whenShipped = { ask: { f: 'read' }, when: (shipped, order) => shipped.includes(order.value) };

/** Checks that each accepted order is eventually shipped. */
export const orders = {
  name: 'orders',
  generator: ({ unique }) => ({ f: 'order', value: unique() }),
  final: { f: 'read' },
  done: whenShipped,
  checker(operations) {
    const shipped = new Set(operations.findLast(({ final, type }) => final && type === 'ok').result);
    return operations
      .filter(({ f, type, value }) => f === 'order' && type === 'ok' && !shipped.has(value))
      .map((order) => ({ sentence: `order ${order.value} was not shipped.`, operations: [order] }));
  },
};
