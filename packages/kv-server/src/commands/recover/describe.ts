import type { Survivor } from '@seaworthy/replica/internal';

import { at, type Report } from './report.ts';

const WIDTH = 110;

/** Formats a report for the terminal, with a final newline. */
export function describeReport(report: Report): string {
  const { survivors, best, why, missing, recovered, next } = report;
  const found = survivors.flatMap((survivor) => [...linesOf(survivor), '']);
  const lines = [
    ...(recovered === null
      ? [...found, ...paragraph(`Best copy: ${best}. ${why}.`)]
      : paragraph(
          `${best} contains a new cluster now, with ${recovered.member} as its only voter. It refuses the nodes of the old cluster.`,
        )),
    '',
    ...paragraph(`${missing}.`),
    ...next.flatMap(({ what, commands }) => [
      '',
      ...paragraph(`${what}:`),
      ...commands.map((it) => `  ${it}`),
    ]),
  ];
  return `${lines.join('\n')}\n`;
}

function linesOf(survivor: Survivor): readonly string[] {
  const { directory, name, cluster, identity, member, members, term, position, snapshot } = survivor;
  const { damage, isHalfDone } = survivor;
  const facts: readonly (readonly [string, string])[] = [
    ['node', `${name} of cluster ${cluster}`],
    ['identity', identity === null ? 'unknown' : identity || 'none: the cluster was formed without one'],
    ['member', `${member}, ${roleOf(survivor)}`],
    ['voters', members === null ? 'unknown: only configured by flags' : members.voters.join(', ')],
    ...(members?.learners.length ? [['learners', members.learners.join(', ')] as const] : []),
    ['in term', String(term)],
    ['position', at(position)],
    ['snapshot', snapshot === null ? 'none' : at(snapshot)],
    ['state', damage.length === 0 ? 'whole' : `damaged: ${damage.join('; ')}`],
    ...(isHalfDone ? [['recovery', 'was interrupted; start it again'] as const] : []),
  ];
  return [directory, ...facts.map(([title, fact]) => `  ${title.padEnd(10)}${fact}`)];
}

function roleOf({ member, members, place }: Survivor): string {
  if (place?.removed === true) return 'removed from its cluster';
  if (members === null) return 'perhaps a voter';
  if (members.voters.includes(member) || members.outgoing.includes(member)) return 'a voter';
  return members.learners.includes(member) ? 'a learner' : 'not a member according to its log';
}

function paragraph(text: string): readonly string[] {
  const lines: string[] = [''];
  for (const word of text.split(' ')) {
    const last = lines.at(-1) ?? '';
    if (last !== '' && last.length + 1 + word.length > WIDTH) lines.push(word);
    else lines[lines.length - 1] = last === '' ? word : `${last} ${word}`;
  }
  return lines;
}
