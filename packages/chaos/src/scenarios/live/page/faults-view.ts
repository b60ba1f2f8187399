import { h, nowView, shown, summaryOf, timeOfDay, type Command } from '@seaworthy/kv-server/live/page';
import { count, plural, visible } from '@seaworthy/porcupine/page';
import { signal } from '@preact/signals';
import type { VNode } from 'preact';

import type { LiveVerdict } from '../checked-load.ts';
import type { FaultCommand } from '../manual-nemesis.ts';
import { drawing } from './drawing.ts';
import { injectFault, statusMessage, faultStatus, type FaultStatus } from './fault-feed.ts';

/** The source node of a link that the user is about to cut. */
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
    { class: 'stack' },
    h(
      'section',
      { class: 'card' },
      h('h2', null, 'Inject faults'),
      h(
        'div',
        { class: 'bar' },
        h(
          'button',
          {
            disabled: leader === null,
            onClick: () => void injectFault({ do: 'cut-off', nodes: [leader ?? ''] }),
          },
          'Isolate the leader',
        ),
        h(
          'button',
          { onClick: () => void injectFault({ do: 'cut-off', nodes: minority }) },
          `Isolate ${minority.join(' and ')}`,
        ),
        h('button', { class: 'heal', onClick: () => void injectFault({ do: 'heal' }) }, 'Heal all'),
        h(
          'button',
          {
            class: 'chip',
            'aria-pressed': now.blows,
            onClick: () => void injectFault({ do: 'blow', on: !now.blows }),
          },
          'Random faults',
        ),
        h(
          'button',
          {
            class: 'chip',
            'aria-pressed': now.readsCopies,
            title: 'Clients read the local state of one node, which may be stale',
            onClick: () => void injectFault({ do: 'read-copies', on: !now.readsCopies }),
          },
          'Stale reads',
        ),
        h('span', { role: 'status' }, visible(statusMessage.value)),
      ),
      h(
        'table',
        { class: 'data-table' },
        h('tbody', null, ...names.map((name) => controls(name, names, now))),
      ),
      now.cut.length === 0
        ? null
        : h('p', null, `Cut: ${now.cut.map((link) => `${link.from} → ${link.to}`).join(', ')}`),
    ),
    verdict(now),
    h(
      'p',
      { class: 'hint' },
      'Draw a line from one node to another to cut their link; with Shift, only in that direction.',
    ),
    drawing(nowView()),
  );
}

/** The fault commands for the command palette. */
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
    ...(leader === null ? [] : [act('Isolate the leader', { do: 'cut-off', nodes: [leader] })]),
    act(now.blows ? 'Stop random faults' : 'Start random faults', { do: 'blow', on: !now.blows }),
    ...[...frame.nodes.keys()].sort().flatMap((node) => {
      const [isStopped, isFrozen] = [now.stopped.includes(node), now.frozen.includes(node)];
      return [
        act(`${isStopped ? 'Start' : 'Kill'} ${node}`, { do: isStopped ? 'start' : 'stop', node }),
        act(`${isFrozen ? 'Resume' : 'Pause'} ${node}`, { do: isFrozen ? 'thaw' : 'freeze', node }),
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
        isStopped ? 'Start' : 'Kill',
      ),
      h(
        'button',
        {
          disabled: isStopped,
          onClick: () => void injectFault({ do: isFrozen ? 'thaw' : 'freeze', node: name }),
        },
        isFrozen ? 'Resume process' : 'Pause process',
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
              ? 'Cut the link to…'
              : begins
                ? '…choose another'
                : `…cut ${from.value} → ${name}`,
          ),
    ),
  );
}

/** How many operations were checked, and since which reset, if any. */
function judged({ operations, since }: LiveVerdict): string {
  const when = since === null ? '' : ` since the reset at ${timeOfDay(since)}`;
  return `${count(operations)} operations${when}`;
}

function verdict({ verdict: now }: FaultStatus): VNode {
  const { invalid, open, perSecond, p99Ms } = now;
  return h(
    'section',
    { class: 'card', 'aria-label': 'Verdict' },
    h('h2', null, 'Is the history linearizable?'),
    invalid.length === 0
      ? h(
          'p',
          { class: 'verdict-line' },
          `${judged(now)}, linearizable${open === 0 ? '' : `; ${count(open)} are not checked yet`}.`,
        )
      : h(
          'div',
          { role: 'alert' },
          ...invalid
            .slice(0, 5)
            .map(({ key, why }) => h('p', { class: 'notice alarm' }, `${visible(key)}: ${visible(why)}`)),
          h(
            'button',
            { onClick: () => void injectFault({ do: 'begin-anew' }) },
            'Heal all and reset the verdict',
          ),
        ),
    h(
      'p',
      { class: 'hint' },
      `${count(perSecond)} successful operations per second, p99 ${p99Ms === null ? '?' : Math.ceil(p99Ms)} ms.`,
    ),
  );
}

/** The verdict in a few words, for the page header. */
export function inShort(): VNode | null {
  const now = faultStatus.value?.verdict;
  if (now === undefined) return null;
  const { invalid } = now;
  return h(
    'p',
    { class: invalid.length === 0 ? 'hint' : 'notice alarm' },
    invalid.length === 0
      ? `${judged(now)}, linearizable.`
      : `Not linearizable for ${plural(invalid.length, 'key')}: see Faults.`,
  );
}
