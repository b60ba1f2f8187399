// What the tests of the applications share.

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

/** Each accepted order is shipped in the end. */
export const orders = {
  name: 'orders',
  generator: ({ unique }) => ({ f: 'order', value: unique() }),
  final: { f: 'read' },
  // `chaos:detect --without-done` measures what a test finds that does not declare this.
  done: process.env.WITHOUT_DONE === 'true' ? undefined : whenShipped,
  checker(operations) {
    const shipped = new Set(operations.findLast(({ final, type }) => final && type === 'ok').result);
    return operations
      .filter(({ f, type, value }) => f === 'order' && type === 'ok' && !shipped.has(value))
      .map((order) => ({ sentence: `order ${order.value} was not shipped.`, operations: [order] }));
  },
};
