import type { Checker } from '../checkers/checker.ts';
import type { ConvergenceCheck } from '../checkers/convergence-check.ts';
import type { StatefulGenerator } from '../generators/generator.ts';
import { CONVERGENCE_MS, type ConsistencyOptions } from './options.ts';
import type { Workload } from './workload.ts';

/** The pause before a key that still lacks something is read again. */
const REREAD_MS = 250;

interface Converging {
  readonly name: string;
  readonly options: ConsistencyOptions;
  /** The function of the final operations. */
  readonly f: 'read' | 'dequeue';
  readonly start: (convergenceMs: number) => ConvergenceCheck<unknown>;
  /** Used as well if the options ask for linearizability. */
  readonly linearizable?: Checker;
}

/** The final reads and the checkers of a workload in which nothing acknowledged may be lost. */
export function converging(parts: Converging): Pick<Workload, 'name' | 'options' | 'final' | 'checker'> {
  const { name, options, f, linearizable } = parts;
  const strict = options.consistency === 'linearizable' && linearizable !== undefined ? [linearizable] : [];
  const convergenceMs = strict.length > 0 ? 0 : (options.convergenceMs ?? CONVERGENCE_MS);
  const start = (): ConvergenceCheck<unknown> => parts.start(convergenceMs);
  return {
    name,
    options: { ...options },
    final: untilSettled(f, start),
    checker: [...strict, { name, start }],
  };
}

/** Reads each key until a check of its own is content. A process stays with its key, so one node must catch up. */
function untilSettled(f: string, start: () => ConvergenceCheck<unknown>): StatefulGenerator {
  return {
    start() {
      const check = start();
      const current = new Map<number, string>();
      const mustPause = new Set<number>();
      let unread: string[] | undefined;
      return {
        next({ process }) {
          unread ??= check.keys();
          const last = current.get(process);
          const key = last === undefined || check.isSettled(last) ? unread.pop() : last;
          if (key === undefined) return null;
          if (mustPause.delete(process) && key === last) return { waitMs: REREAD_MS };
          current.set(process, key);
          return { f, key };
        },
        observe(operation) {
          check.replay(operation);
          const isDraining = f === 'dequeue' && operation.result !== null;
          if (operation.final && !isDraining) mustPause.add(operation.process);
        },
      };
    },
  };
}
