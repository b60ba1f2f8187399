import { z } from 'zod';

import { showValue } from '../../util/show-value.ts';
import { OperationPairing, type CompletedOperation } from '../history/completed-operation.ts';
import { phaseOf } from '../history/run-notes.ts';
import type { Checker, CheckerViolation, ReportedResult, ReportedViolation } from './checker.ts';
import { Findings } from './findings.ts';
import { violationSchema } from './violation-schema.ts';

type Report = readonly ReportedViolation[] | ReportedResult;

/** Judges all operations, in the order of their invocations, after the run. An empty list means valid. */
export type CheckerFunction = (operations: readonly CompletedOperation[]) => Report | Promise<Report>;

export type Checkers =
  Checker<ReportedResult> | CheckerFunction | readonly (Checker<ReportedResult> | CheckerFunction)[];

interface Checked {
  readonly name: string;
  readonly checker: Checkers;
  readonly final?: unknown;
}

/** The checkers of a workload in one form. */
export function checkersOf({ name, checker, final }: Checked): Checker<ReportedResult>[] {
  const all = [checker].flat();
  return all.map((one, position) => {
    if (typeof one !== 'function') return one;
    const fallback = all.length === 1 ? name : `${name} ${position + 1}`;
    // An inline function takes the name of its field, `checker`, which says nothing about it.
    return fromFunction(['', 'checker'].includes(one.name) ? fallback : one.name, one, final !== undefined);
  });
}

function fromFunction(name: string, judge: CheckerFunction, hasFinal: boolean): Checker<ReportedResult> {
  return {
    name,
    start() {
      const pairing = new OperationPairing();
      const completed: CompletedOperation[] = [];
      let isInFinalPhase = false;
      return {
        observe(event) {
          const phase = phaseOf(event);
          if (phase !== undefined && phase !== 'end') isInFinalPhase = phase === 'final reads';
          // The function gets the operations of its workload, and not the runner's comparisons of the nodes.
          const isOwn = event.process !== 'nemesis' && event.comparison === undefined;
          const operation = isOwn ? pairing.add(event) : undefined;
          // A copy, since a checker that sorts a result must not change it for the others.
          if (operation !== undefined) completed.push(structuredClone(operation));
        },
        async finish() {
          const operations = [...completed, ...pairing.unfinished()].sort((a, b) => a.index - b.index);
          // Without the final reads, a checker would report everything as lost. A run that ends during the final reads
          // was interrupted.
          if (hasFinal && (isInFinalPhase || !haveFinalsSucceeded(operations)))
            return { verdict: 'unknown', violations: [], reason: 'the final operations did not succeed' };
          return resultOf(await judge(operations));
        },
      };
    },
  };
}

/**
 * Whether the final operations have succeeded. A process repeats a final operation until it succeeds, so only its last
 * attempt counts.
 */
function haveFinalsSucceeded(operations: readonly CompletedOperation[]): boolean {
  const last = new Map(operations.filter(({ final }) => final).map(({ process, type }) => [process, type]));
  return last.size > 0 && [...last.values()].every((type) => type === 'ok');
}

/**
 * A report that is already a complete result is returned unchanged, because the runner validates the result of every
 * checker.
 */
function resultOf(report: Report): ReportedResult {
  if (typeof report === 'object' && report !== null && 'verdict' in report) return report;
  const parsed = z.array(violationSchema).safeParse(report);
  if (!parsed.success)
    throw new TypeError(
      `expected a list of violations, each a sentence or { sentence, operations }, found ${showValue(report)}`,
    );
  const findings = new Findings();
  for (const one of parsed.data) findings.violation('violations', one as CheckerViolation);
  return findings.result();
}
