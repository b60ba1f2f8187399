// A checker may keep state outside its calls, so the instance of a test that gives the verdict is asked nothing between faults.
import { checkersOf } from '../../checkers/checkers-of.ts';
import type { HistoryEvent } from '../../history/event.ts';
import type { Operation } from '../../history/operation.ts';
import { GuardedCheck } from '../../verdict/guarded-check.ts';
import { listFinal } from '../../workloads/start-final.ts';
import type { Workload } from '../../workloads/workload.ts';
import { askCheckers, type CheckerAnswer } from './checker-answer.ts';

/** Another instance of a test, which answers those questions. */
export interface SecondInstance {
  /** The final operations for these keys, if they are a list. */
  listFinal(keys: readonly string[]): Promise<readonly Operation[] | undefined>;
  /** Undefined if a checker fails, or is too slow. */
  check(history: readonly HistoryEvent[]): Promise<CheckerAnswer | undefined>;
}

/** A slower checker would hold the run up, and stall its clients. */
const LIMITS = { timeLimitMs: 2500, callTimeoutMs: 2500 };

export function secondInstanceOf(workload: Workload): SecondInstance {
  const { final = [] } = workload;
  const checkers = checkersOf(workload).filter(({ model }) => model === undefined);
  return {
    listFinal: async (keys) => listFinal(typeof final === 'function' ? final({ keys }) : final),
    check: async (history) =>
      await askCheckers(
        checkers.map((checker) => new GuardedCheck(checker, LIMITS)),
        history,
      ),
  };
}
