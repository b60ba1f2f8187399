import { describeApplication } from '../history/application.ts';
import type { Results } from './results.ts';

/** The services of an application, and the figures by which programs for Maelstrom are graded, each with its label. */
export function describeFigures({
  application,
  messages,
  checks = [],
}: Results): [label: string, text: string][] {
  const figures: [string, string][] = [];
  if (application !== undefined) figures.push(['Services', describeApplication(application)]);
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
