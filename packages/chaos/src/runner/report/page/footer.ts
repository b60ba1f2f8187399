import { button, h, section } from '@seaworthy/porcupine/page';
import * as format from './format.ts';
import type { Model } from './model.ts';

/** The command that repeats the run, and links to the node logs. */
export function makeFooter({ data }: Model): HTMLElement {
  return section(
    'again',
    'Run it again',
    'The seed determines the faults and the operations, but not the timing of the processes.',
    data.command === null
      ? h('p', {}, `Start the same test again with the seed ${data.experiment.seed}.`)
      : commandLine(data.command),
    data.logs.length > 0 &&
      h(
        'p',
        { class: 'logs' },
        'Node logs: ',
        ...data.logs.flatMap(({ node, path }, i) => [
          i === 0 ? '' : ', ',
          h('a', { attributes: { href: relative(path) } }, format.visible(node)),
        ]),
      ),
    h(
      'p',
      { class: 'hint' },
      'Next to this page: history.jsonl (complete history), results.json (all results), experiment.json (configuration).',
    ),
  );
}

function commandLine(text: string): HTMLElement {
  const command = h('code', {}, format.visible(text));
  const copy = button('Copy', () => {
    navigator.clipboard.writeText(text).then(
      () => (copy.textContent = 'Copied'),
      () => getSelection()?.selectAllChildren(command),
    );
  });
  return h('div', { class: 'command' }, command, copy);
}

/** A path relative to the report, encoded so that a browser cannot read it as a scheme, a host or a script. */
function relative(path: string): string {
  return `./${path
    .split('/')
    .filter((part) => part !== '' && part !== '.')
    .map(encodeURIComponent)
    .join('/')}`;
}
