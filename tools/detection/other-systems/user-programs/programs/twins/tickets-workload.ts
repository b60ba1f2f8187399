import type { HistoryEvent } from '@seaworthy/chaos';
import type { Checkers, CompletedOperation, WorkloadDefinition } from '@seaworthy/chaos/runner';

const sold = new Set<unknown>();
function noTicketTwice(operations: readonly CompletedOperation[]): string[] {
  return operations
    .filter(({ f, type, result }) => f === 'ticket' && type === 'ok' && sold.size === sold.add(result).size)
    .map(({ result }) => `${JSON.stringify(result)} was sold twice`);
}

let lastIndex = -1;
let isInOrder = true;
const inOrder = {
  name: 'order',
  start: () => ({
    observe({ index }: HistoryEvent) {
      isInOrder &&= index > lastIndex;
      lastIndex = index;
    },
    finish: () => ({ verdict: isInOrder ? 'valid' : 'invalid', violations: [] }),
  }),
} satisfies Checkers;

export function createWorkload(): WorkloadDefinition {
  return {
    name: 'tickets',
    done: 'acknowledged',
    generator: { f: 'ticket' },
    final: { f: 'read', key: 'closed' },
    checker: [noTicketTwice, inOrder],
  };
}
