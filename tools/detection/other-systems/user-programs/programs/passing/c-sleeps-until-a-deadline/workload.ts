import { gen, type WorkloadDefinition } from '@seaworthy/chaos/runner';

export function createWorkload(): WorkloadDefinition {
  return {
    name: 'numbers',
    done: 'acknowledged',
    generator: gen.mix([({ unique }) => ({ f: 'add', value: unique() }), { f: 'read' }]),
    final: { f: 'read' },
    checker(operations) {
      const present = operations.filter(({ final }) => final).at(-1)?.result as number[];
      return operations
        .filter(({ f, type, value }) => f === 'add' && type === 'ok' && !present.includes(value as number))
        .map(({ value }) => `${value} was lost.`);
    },
  };
}
