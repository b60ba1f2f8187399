import { describeApplication } from '../history/application.ts';
import { hasWrongAnswer } from './all-checks.ts';
import type { Results } from './results.ts';

/**
 * The services of an application, the versions of the nodes, and the figures by which programs for Maelstrom are graded,
 * each with its label.
 */
export function describeFigures({
  application,
  versions = [],
  messages,
  checks = [],
}: Results): [label: string, text: string][] {
  const figures: [string, string][] = [];
  if (application !== undefined) figures.push(['Services', describeApplication(application)]);
  if (versions.length > 0) figures.push(['Versions', describeVersions(versions)]);
  const invoked = messages?.operations ?? 0;
  const each = (count: number): string => (count / invoked).toFixed(2);
  if (messages !== undefined && invoked > 0)
    figures.push([
      'Messages',
      `${each(messages.servers)} per operation between servers (${messages.servers}), ${each(messages.all)} including the messages of clients`,
    ]);
  for (const { stableLatencies: ms } of checks)
    if (ms !== undefined)
      figures.push([
        'Stable in',
        `median ${ms['0.5']} ms, 95 % ${ms['0.95']} ms, 99 % ${ms['0.99']} ms, maximum ${ms['1']} ms`,
      ]);
  return figures;
}

/** Such as `n1, n2: 3.3, then 3.4; n3: 3.3`. */
function describeVersions(periods: NonNullable<Results['versions']>): string {
  const nodesByCourse = new Map<string, string[]>();
  for (const node of new Set(periods.map((period) => period.node))) {
    const course = periods.flatMap((period) => (period.node === node ? period.version : [])).join(', then ');
    nodesByCourse.set(course, [...(nodesByCourse.get(course) ?? []), node]);
  }
  return [...nodesByCourse].map(([course, nodes]) => `${nodes.join(', ')}: ${course}`).join('; ');
}

/** Leaves out the faults without evidence of an effect, since the system may have had nothing to recover from. */
export function feltRecoveries({ recoveries, faults }: Results): Results['recoveries'] {
  const isFelt = (faultId: string): boolean =>
    faults.windows.some(({ id, status }) => id === faultId && status === 'installed');
  return recoveries.filter(({ faultId, milliseconds }) => milliseconds === null || isFelt(faultId));
}

/** Words for what became of the data under a class of faults. */
export function describeData(data: string, results: Results): string {
  const hasPassed =
    !hasWrongAnswer(results) &&
    results.checks.every(({ verdict, counts }) => verdict === 'valid' && !counts?.['lost']);
  return data === 'undecided' && hasPassed ? 'safe as far as it was read' : data;
}

/** The clauses that limit what a verdict means, each after a semicolon. */
export function describeLimits({ verdict, exposure, waived = [] }: Results): string {
  // A violation may have ended the run before its time limit.
  const goals = verdict === 'invalid' ? undefined : exposure?.goals;
  return (
    (goals === undefined ? '' : `; only ${goals.met} of ${goals.all} goals were met within the time limit`) +
    (waived.length === 0 ? '' : `; the test waives ${waived.join(', ')}`)
  );
}
