import type { Verdict } from '@seaworthy/porcupine';

import { describeCounts } from '../../runner/verdict/all-checks.ts';
import type { CheckReport } from '../../runner/verdict/results.ts';
import { formatDuration } from '../../util/temporal.ts';

/** The result of `check`, ready to be printed as text or as JSON. */
export interface Outcome {
  readonly verdict: Verdict;
  readonly text: string;
  readonly json: object;
}

/** The result of a check as `--json` prints it. Transaction checks have a format of their own. */
export interface Summary {
  readonly verdict: Verdict;
  readonly model: string;
  readonly operations: number;
  readonly anomalies: readonly {
    readonly key: string | number | null;
    readonly kind?: string;
    readonly sentence: string;
    readonly operations: readonly number[];
    readonly minimal: boolean;
  }[];
  readonly reason?: string;
  readonly advice?: readonly string[];
  readonly milliseconds: number;
}

/** `lines` are printed between the verdict and the advice. */
export function outcomeOf(summary: Summary, lines = describeAnomalies(summary)): Outcome {
  const { verdict, model, operations, reason, advice = [], milliseconds } = summary;
  const why = reason === undefined ? '' : `: ${reason}`;
  const head = `${verdict.toUpperCase()}${why} (${operations} operations, model "${model}", ${formatDuration(milliseconds)})`;
  return { verdict, text: [head, ...lines, ...advice].join('\n'), json: summary };
}

export function outcomeOfReport(report: { verdict: Verdict; text: string; json: string }): Outcome {
  const { verdict, text, json } = report;
  return { verdict, text: `${verdict.toUpperCase()}: ${text}`, json: JSON.parse(json) as object };
}

export function withAdvice({ verdict, text, json }: Outcome, line: string): Outcome {
  const { advice = [] } = json as Partial<Summary>;
  return { verdict, text: `${text}\n${line}`, json: { ...json, advice: [...advice, line] } };
}

export function anomaliesOf(checks: readonly CheckReport[]): Summary['anomalies'] {
  return checks
    .flatMap(({ violations }) => violations)
    .map(({ key = null, sentence, operations = [], minimal = false }) => ({
      key,
      sentence,
      operations,
      minimal,
    }));
}

export function describeAnomalies({ anomalies }: Pick<Summary, 'anomalies'>): string[] {
  return anomalies.flatMap(({ sentence, operations, minimal }) => [
    `  - ${sentence}`,
    `    ${minimal ? 'The smallest set' : 'A set'} of operations that contradict each other, by index: ${operations.join(', ')}`,
  ]);
}

/** One line for each of the runner's checkers, such as `set: valid; 1200 acknowledged, 0 lost`. */
export function describeChecks(checks: readonly CheckReport[]): string[] {
  return checks.map((check) =>
    [`${check.name}: ${check.verdict}`, describeCounts(check)].filter(Boolean).join('; '),
  );
}
