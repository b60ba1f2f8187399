// A generator of final operations decides for itself when to stop, and its checker may expect exactly the reads that it
// made. Its last reads are therefore repeated apart from the checker. If they keep their answers, the checker's verdict
// holds for every replica.
import { pauseFor } from '../../../util/pause-for.ts';
import type { CompletedOperation } from '../../history/completed-operation.ts';
import type { Operation } from '../../history/operation.ts';
import { canonical } from '../../view/comparison.ts';
import { Confirmation, REPEAT_MS } from '../../workloads/confirmation.ts';
import type { AnsweredRead } from './final-answers.ts';
import type { Patience } from './patience.ts';

/** The pause before a round that had another answer is repeated. */
const PAUSE_MS = 500;
const ROUND = 'round';

interface RepeatParts {
  readonly read: (operation: Operation) => Promise<CompletedOperation>;
  readonly patience: Patience;
  readonly nowMs: () => number;
  readonly signal: AbortSignal;
}

/** A read whose answer could not be confirmed. */
interface Unconfirmed {
  readonly operation: Operation;
  readonly why: 'failed' | 'differs';
}

/** Repeats the reads until they have had the same answers often enough, or until one differs although the time is up. */
export async function repeatAnswers(
  reads: readonly AnsweredRead[],
  { read, patience, nowMs, signal }: RepeatParts,
): Promise<Unconfirmed | undefined> {
  const confirmation = new Confirmation();
  for (let round = 0; reads.length > 0; round++) {
    let isSame = true;
    // With rounds of equal length, an API that takes its replicas in turn could send each read to the same one every time.
    for (const { operation, result } of round % 4 > 1 ? [...reads.slice(0, 1), ...reads] : reads) {
      const isLate = patience.isOver;
      const again = await read(operation);
      if (signal.aborted) return undefined;
      if (again.type !== 'ok') return { operation, why: 'failed' };
      if (canonical(again.result) === canonical(result)) continue;
      if (isLate) return { operation, why: 'differs' };
      isSame = false;
    }
    if (isSame) confirmation.wasRight(ROUND, nowMs());
    else confirmation.wasWrong(ROUND);
    if (!confirmation.needsMore(ROUND)) break;
    await pauseFor(isSame ? REPEAT_MS : PAUSE_MS, signal);
  }
  return undefined;
}
