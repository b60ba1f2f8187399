import type { Checker } from '../checkers/checker.ts';
import type { ConvergenceCheck } from '../checkers/convergence-check.ts';
import type { StatefulGenerator } from '../generators/generator.ts';
import { phases } from '../generators/phases.ts';
import { CONVERGENCE_MS, type ConsistencyOptions } from './options.ts';
import { untilSettled, untilSettledWithRechecks } from './until-settled.ts';
import type { Done, Workload } from './workload.ts';

interface Converging {
  readonly name: string;
  readonly options: ConsistencyOptions;
  /** The function of the final operations. */
  readonly f: 'read' | 'dequeue';
  readonly start: (convergenceMs: number) => ConvergenceCheck<unknown>;
  /** An additional checker, which is used if the options ask for linearizability. */
  readonly linearizable?: Checker;
}

/** The final reads and the checkers of a workload in which nothing acknowledged may be lost. */
export function converging(
  parts: Converging,
): Pick<Workload, 'name' | 'options' | 'final' | 'convergenceMs' | 'checker'> {
  const { name, options, f, linearizable } = parts;
  const strict = options.consistency === 'linearizable' && linearizable !== undefined ? [linearizable] : [];
  const convergenceMs = strict.length > 0 ? 0 : (options.convergenceMs ?? CONVERGENCE_MS);
  const start = (): ConvergenceCheck<unknown> => parts.start(convergenceMs);
  return {
    name,
    options: { ...options },
    final: f === 'dequeue' ? drain(start) : untilSettledWithRechecks(start, ([key = '']) => ({ f, key })),
    convergenceMs: options.convergenceMs ?? CONVERGENCE_MS,
    checker: [...strict, { name, start }],
  };
}

/** An element is done once a read of its key lists it. `write` is the name of the function that adds an element. */
export function doneWhenListed(write: string): Done {
  return {
    ask: ({ f, key }) => (f === write ? { f: 'read', key } : undefined),
    when: (elements, { value }) => Array.isArray(elements) && elements.includes(value),
  };
}

/** Empties each queue, and then dequeues from it once through every node: a replica may still have elements. */
function drain(start: () => ConvergenceCheck<unknown>): StatefulGenerator {
  const throughEveryNode: StatefulGenerator = {
    start() {
      const keys = new Set<string>();
      /**
       * For each node that has answered a dequeue: the process that sends dequeues to it, and the keys that remain to
       * be asked.
       */
      const askers = new Map<string, { readonly process: number; unasked?: string[] }>();
      return {
        next({ process }) {
          const asker = [...askers.values()].find((one) => one.process === process);
          const key = asker && askers.size > 1 ? (asker.unasked ??= [...keys]).pop() : undefined;
          return key === undefined ? null : { f: 'dequeue', key };
        },
        observe({ f, type, key, node, process, final }) {
          keys.add(key);
          if (f === 'dequeue' && type === 'ok' && node !== undefined && !final) askers.set(node, { process });
        },
      };
    },
  };
  return phases(
    untilSettled(start, ([key = '']) => ({ f: 'dequeue', key })),
    throughEveryNode,
  );
}
