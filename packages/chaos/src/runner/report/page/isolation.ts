import { drawLevels, h, levelFacts, section } from '@seaworthy/porcupine/page';
import type { IsolationFindings } from '../../checkers/checker.ts';
import * as format from './format.ts';
import type { Model } from './model.ts';

/**
 * Makes a section for each check of transactions. It shows which isolation levels hold, and any signs that the test
 * itself is faulty.
 */
export function makeIsolation({ data: { checks } }: Model): HTMLElement[] {
  return checks
    .flatMap(({ name, isolation }) => (isolation === undefined ? [] : [{ name, isolation }]))
    .map(({ name, isolation }, i) =>
      section(
        i === 0 ? 'isolation' : `isolation-${i + 1}`,
        'Isolation levels',
        format.visible(name),
        makeLevels(isolation),
      ),
    );
}

function makeLevels(findings: IsolationFindings): HTMLElement {
  const levels = { ...findings, isolation: findings.level };
  const facts = [
    ['Checked', `${findings.level}: ${findings.levels[findings.level].replaceAll('-', ' ')}`],
    ...levelFacts(levels),
    ...findings.mistakes.map(({ sentence }) => ['Mistake in the test', format.visible(sentence)]),
  ];
  return h(
    'div',
    { class: 'with-levels' },
    h(
      'dl',
      { class: 'facts' },
      ...facts.map(([name, text]) => h('div', {}, h('dt', {}, name), h('dd', {}, text))),
    ),
    drawLevels(levels),
  );
}
