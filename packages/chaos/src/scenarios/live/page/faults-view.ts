import { h, nowView, shown, summaryOf, timeOfDay, type Command } from '@seaworthy/kv-server/live/page';
import { count, plural, visible } from '@seaworthy/porcupine/page';
import { signal } from '@preact/signals';
import type { VNode } from 'preact';

import type { LiveVerdict } from '../checked-load.ts';
import type { FaultCommand } from '../manual-nemesis.ts';
import { drawing } from './drawing.ts';
import { injectFault, statusMessage, faultStatus, type FaultStatus } from './fault-feed.ts';

/** The beginning of a link that is about to be cut. */
const from = signal('');
const HOUR_MS = 3_600_000;

export function faultsView(): VNode {
  const { frame } = shown.value;
  const now = faultStatus.value;
  if (frame === null || now === null) return h('p', { class: 'hint' }, 'Waiting for the cluster…');
  const names = [...frame.nodes.keys()].sort();
  const { leader } = summaryOf(frame);
  const minority = names.filter((name) => name !== leader).slice(0, Math.floor((names.length - 1) / 2));
  return h(
    'div',
    { class: 'care' },
    h(
      'section',
      { class: 'card' },
      h('h2', null, 'Hurt the cluster'),
      h(
        'div',
        { class: 'bar' },
        h(
          'button',
          {
            disabled: leader === null,
            onClick: () => void injectFault({ do: 'cut-off', nodes: [leader ?? ''] }),
          },
          'Cut off the leader',
        ),
        h(
          'button',
          { onClick: () => void injectFault({ do: 'cut-off', nodes: minority }) },
          `Cut off ${minority.join(' and ')}`,
        ),
        h('button', { class: 'heal', onClick: () => void injectFault({ do: 'heal' }) }, 'Heal all'),
        h(
          'button',
          {
            class: 'chip',
            'aria-pressed': now.blows,
            onClick: () => void injectFault({ do: 'blow', on: !now.blows }),
          },
          'Automatic storm',
        ),
        h(
          'button',
          {
            class: 'chip',
            'aria-pressed': now.readsCopies,
            title: 'Clients read what one node has, which may be old',
            onClick: () => void injectFault({ do: 'read-copies', on: !now.readsCopies }),
          },
          'Read from any copy',
        ),
        h('span', { role: 'status' }, visible(statusMessage.value)),
      ),
      h('table', { class: 'members' }, h('tbody', null, ...names.map((name) => controls(name, names, now)))),
      now.cut.length === 0
        ? null
        : h('p', null, `Cut: ${now.cut.map((link) => `${link.from} → ${link.to}`).join(', ')}`),
    ),
    verdict(now),
    h(
      'p',
      { class: 'hint' },
      'Draw a line from one node to another to cut the way between them; with Shift, only in that direction.',
    ),
    drawing(nowView()),
  );
}

/** What can be done to the cluster, by name. */
export function faultCommands(): readonly Command[] {
  const [now, { frame }] = [faultStatus.value, shown.value];
  if (now === null || frame === null) return [];
  const { leader } = summaryOf(frame);
  const act = (name: string, command: FaultCommand): Command => ({
    name,
    act: () => void injectFault(command),
  });
  return [
    act('Heal all', { do: 'heal' }),
    ...(leader === null ? [] : [act('Cut off the leader', { do: 'cut-off', nodes: [leader] })]),
    act(now.blows ? 'End the automatic storm' : 'Begin an automatic storm', { do: 'blow', on: !now.blows }),
    ...[...frame.nodes.keys()].sort().flatMap((node) => {
      const [isStopped, isFrozen] = [now.stopped.includes(node), now.frozen.includes(node)];
      return [
        act(`${isStopped ? 'Start' : 'Stop'} ${node}`, { do: isStopped ? 'start' : 'stop', node }),
        act(`${isFrozen ? 'Thaw' : 'Freeze'} ${node}`, { do: isFrozen ? 'thaw' : 'freeze', node }),
      ];
    }),
  ];
}

function controls(
  name: string,
  names: readonly string[],
  { stopped, frozen, clocks, disks }: FaultStatus,
): VNode {
  const isStopped = stopped.includes(name);
  const isFrozen = frozen.includes(name);
  const begins = from.value === name;
  const link = (): void => {
    if (from.value === '' || begins) from.value = begins ? '' : name;
    else {
      void injectFault({ do: 'cut', from: from.value, to: name });
      from.value = '';
    }
  };
  return h(
    'tr',
    { key: name },
    h('th', { scope: 'row' }, name),
    h(
      'td',
      { class: 'actions' },
      h(
        'button',
        { onClick: () => void injectFault({ do: isStopped ? 'start' : 'stop', node: name }) },
        isStopped ? 'Start' : 'Stop',
      ),
      h(
        'button',
        {
          disabled: isStopped,
          onClick: () => void injectFault({ do: isFrozen ? 'thaw' : 'freeze', node: name }),
        },
        isFrozen ? 'Thaw' : 'Freeze',
      ),
      h(
        'button',
        {
          disabled: isStopped || clocks.includes(name),
          onClick: () => void injectFault({ do: 'clock', node: name, offsetMs: HOUR_MS }),
        },
        'Clock 1 h ahead',
      ),
      ...(disks === null
        ? []
        : (['slow', 'full'] as const).map((fault) =>
            h(
              'button',
              {
                disabled: disks.includes(name),
                onClick: () => void injectFault({ do: 'disk', node: name, fault }),
              },
              fault === 'slow' ? 'Slow disk' : 'Full disk',
            ),
          )),
      names.length < 2
        ? null
        : h(
            'button',
            { 'aria-pressed': begins, onClick: link },
            from.value === ''
              ? 'Cut the way to…'
              : begins
                ? '…choose another'
                : `…cut ${from.value} → ${name}`,
          ),
    ),
  );
}

/** So many answers were looked at, and since when, if that was not the beginning. */
function judged({ operations, since }: LiveVerdict): string {
  const when = since === null ? '' : ` since the verdict began anew at ${timeOfDay(since)}`;
  return `${count(operations)} operations${when}`;
}

function verdict({ verdict: now }: FaultStatus): VNode {
  const { invalid, open, perSecond, p99Ms } = now;
  return h(
    'section',
    { class: 'card', 'aria-label': 'Verdict' },
    h('h2', null, 'Does it keep its promises?'),
    invalid.length === 0
      ? h(
          'p',
          { class: 'verdict-line' },
          `${judged(now)}, all explained${open === 0 ? '' : `; ${count(open)} are still looked at`}.`,
        )
      : h(
          'div',
          { role: 'alert' },
          ...invalid
            .slice(0, 5)
            .map(({ key, why }) => h('p', { class: 'notice alarm' }, `${visible(key)}: ${visible(why)}`)),
          h('button', { onClick: () => void injectFault({ do: 'begin-anew' }) }, 'Heal all and begin again'),
        ),
    h(
      'p',
      { class: 'hint' },
      `${count(perSecond)} succeed per second, 99 of 100 within ${p99Ms === null ? '?' : Math.ceil(p99Ms)} ms.`,
    ),
  );
}

/** The verdict in a few words, for the head of the page. */
export function inShort(): VNode | null {
  const now = faultStatus.value?.verdict;
  if (now === undefined) return null;
  const { invalid } = now;
  return h(
    'p',
    { class: invalid.length === 0 ? 'hint' : 'notice alarm' },
    invalid.length === 0
      ? `${judged(now)}, all explained.`
      : `The answers for ${plural(invalid.length, 'key')} cannot all be right: see Storm.`,
  );
}
