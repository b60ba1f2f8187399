import { z } from 'zod';

import { OperationPairing, type CompletedOperation } from '../history/completed-operation.ts';
import { isOfKeys } from '../history/event.ts';
import { showValue } from '../util/show-value.ts';
import type { Checker, CheckerResult, CheckerViolation } from './checker.ts';
import { Findings } from './findings.ts';

/** A violation as a {@link CheckerFunction} reports it: a sentence, alone or with the operations that show it. */
export type ReportedViolation =
  | string
  | (Omit<CheckerViolation, 'operations'> & {
      readonly operations?: readonly (CompletedOperation | number)[];
    });

type Report = readonly ReportedViolation[] | (Pick<CheckerResult, 'verdict'> & Partial<CheckerResult>);

/** Judges all operations, in the order of their invocations, after the run. An empty list means valid. */
export type CheckerFunction = (operations: readonly CompletedOperation[]) => Report | Promise<Report>;

export type Checkers = Checker | CheckerFunction | readonly (Checker | CheckerFunction)[];

interface Checked {
  readonly name: string;
  readonly checker: Checkers;
  readonly final?: unknown;
}

const index = z.union([z.int(), z.object({ index: z.int() }).transform((operation) => operation.index)]);
const violation = z.union([
  z.string().transform((sentence) => ({ sentence })),
  z.object({
    sentence: z.string(),
    operations: z.array(index).optional(),
    key: z.string().optional(),
  }),
]);

/** The checkers of a workload in one form. */
export function checkersOf({ name, checker, final }: Checked): Checker[] {
  const all = [checker].flat();
  return all.map((one, position) => {
    if (typeof one !== 'function') return one;
    const fallback = all.length === 1 ? name : `${name} ${position + 1}`;
    // A function that is written in place is named after the field.
    return fromFunction(['', 'checker'].includes(one.name) ? fallback : one.name, one, final !== undefined);
  });
}

function fromFunction(name: string, judge: CheckerFunction, hasFinal: boolean): Checker {
  return {
    name,
    start() {
      const pairing = new OperationPairing();
      const completed: CompletedOperation[] = [];
      return {
        observe(event) {
          const operation = isOfKeys(event) ? undefined : pairing.add(event);
          if (operation !== undefined) completed.push(operation);
        },
        async finish() {
          const operations = [...completed, ...pairing.unfinished()].sort((a, b) => a.index - b.index);
          // Without its final reads, a checker would take everything for lost.
          if (hasFinal && !haveFinalsSucceeded(operations))
            return { verdict: 'unknown', violations: [], reason: 'the final operations did not succeed' };
          return resultOf(await judge(operations));
        },
      };
    },
  };
}

/** A process repeats a final operation until it succeeds, so its last one tells. */
function haveFinalsSucceeded(operations: readonly CompletedOperation[]): boolean {
  const last = new Map(operations.filter(({ final }) => final).map(({ process, type }) => [process, type]));
  return last.size > 0 && [...last.values()].every((type) => type === 'ok');
}

/** A whole result is passed on as it is; the runner validates that of every checker. */
function resultOf(report: Report): CheckerResult {
  if (typeof report === 'object' && report !== null && 'verdict' in report)
    return { violations: [], ...report };
  const parsed = z.array(violation).safeParse(report);
  if (!parsed.success)
    throw new TypeError(
      `expected a list of violations, each a sentence or { sentence, operations }, found ${showValue(report)}`,
    );
  const findings = new Findings();
  for (const one of parsed.data) findings.violation('violations', one as CheckerViolation);
  return findings.result();
}
