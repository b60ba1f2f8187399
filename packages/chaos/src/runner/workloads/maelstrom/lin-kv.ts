import { register } from '@seaworthy/porcupine';

import type { Checker } from '../../checkers/checker.ts';
import { linearizable } from '../../checkers/linearizable.ts';
import {
  isWait,
  startGenerator,
  type OperationGenerator,
  type StatefulGenerator,
} from '../../generators/generator.ts';
import type { HistoryEvent } from '../../history/event.ts';
import { noteOf } from '../../history/run-notes.ts';
import type { KeyOptions } from '../options.ts';
import { registerWorkload } from '../single-key/store-workload.ts';
import type { Workload } from '../workload.ts';

/** `register` with numbers as keys. */
export function linKvWorkload(given?: KeyOptions): Workload {
  // Use only two keys. At Maelstrom's low default rate, operations on many keys would hardly ever conflict.
  const workload = registerWorkload({ keys: 2, ...given });
  return { ...workload, name: 'lin-kv', generator: numberKeys(workload.generator), checker: linKvChecker() };
}

/**
 * Treats the replies "missing" and "did not match" like any other answers. If the test waives `integrity`, the checker
 * discards these replies, as Maelstrom does.
 */
function linKvChecker(): Checker {
  const checker = linearizable(register);
  return {
    ...checker,
    start(options) {
      const check = checker.start(options);
      let discards = false;
      return {
        observe(event) {
          discards ||= noteOf(event)?.run?.waived.includes('integrity') === true;
          check.observe(discards ? discardRefusal(event) : event);
        },
        isViolated: () => check.isViolated?.() ?? false,
        finish: () => check.finish(),
      };
    },
  };
}

function discardRefusal(event: HistoryEvent): HistoryEvent {
  return event.type === 'ok' && (event.value === null || event.value === false)
    ? { ...event, type: 'fail' }
    : event;
}

function numberKeys(generator: OperationGenerator): StatefulGenerator {
  return {
    start(setting) {
      const source = startGenerator(generator, setting);
      const names: string[] = [];
      const numbers = new Map<string, number>();
      return {
        next(context) {
          const next = source.next(context);
          if (next === null || isWait(next)) return next;
          const { key = '' } = next;
          if (!numbers.has(key)) numbers.set(key, names.push(key) - 1);
          return { ...next, key: String(numbers.get(key)) };
        },
        observe: (operation) => source.observe({ ...operation, key: names[Number(operation.key)] ?? '' }),
      };
    },
  };
}
