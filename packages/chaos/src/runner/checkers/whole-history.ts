import type { CompletedOperation } from '../history/completed-operation.ts';
import { OperationPairing } from '../history/completed-operation.ts';
import { noteOf, phaseOf, type RunStart } from '../history/run-notes.ts';
import type { Checker, CheckerResult } from './checker.ts';

export interface WholeHistory {
  /** In the order of their invocations. */
  readonly operations: readonly CompletedOperation[];
  /** The final operations that succeeded. The list is empty unless all final operations were performed. */
  readonly finals: readonly CompletedOperation[];
  /** Missing in the history of another tool. */
  readonly run: RunStart | undefined;
  readonly hasFaults: boolean;
  /** False if the run was interrupted or stopped. */
  readonly isComplete: boolean;
}

/** A built-in checker that holds all operations, and judges them after the run. */
export function wholeHistory(name: string, judge: (history: WholeHistory) => CheckerResult): Checker {
  return {
    name,
    start() {
      const pairing = new OperationPairing();
      const completed: CompletedOperation[] = [];
      let run: RunStart | undefined;
      let [hasFaults, hasLastPhase] = [false, false];
      return {
        observe(event) {
          run ??= noteOf(event)?.run;
          hasFaults ||= event.process === 'nemesis' && event.f === 'start';
          hasLastPhase ||= phaseOf(event) === 'last look';
          const operation = pairing.add(event);
          if (operation !== undefined) completed.push(operation);
        },
        finish() {
          const operations = [...completed, ...pairing.unfinished()].sort((a, b) => a.index - b.index);
          const isComplete = run === undefined || hasLastPhase;
          const finals = operations.filter(({ final, type }) => isComplete && final && type === 'ok');
          return judge({ operations, finals, run, hasFaults, isComplete });
        },
      };
    },
  };
}

/**
 * For a check that needs a read from every node. Returns the reason for the verdict UNKNOWN if a node was sent final
 * operations and answered none of them.
 */
export function findUnreadNode({ operations, finals, isComplete }: WholeHistory): string | undefined {
  const answered = new Set(finals.map(({ node }) => node));
  const failed = operations.find(({ final, node }) => isComplete && final && !answered.has(node));
  return failed && `${failed.node} did not answer its final ${failed.f}: ${failed.error}`;
}

/** Such as ` on n2`; empty if the history does not name the node. */
export function onNode({ node }: CompletedOperation): string {
  return node === undefined ? '' : ` on ${node}`;
}
