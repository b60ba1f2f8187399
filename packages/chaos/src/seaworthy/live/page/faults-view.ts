import { signal } from '@preact/signals';
import {
  button,
  card,
  clusterCard,
  emptyState,
  eventsCard,
  h,
  isFile,
  logsCard,
  notice,
  shown,
  summaryOf,
  type Command,
  type Frame,
  type View,
} from '@seaworthy/kv-server/live/page';
import { visible } from '@seaworthy/porcupine/page';
import type { VNode } from 'preact';

import type { FaultCommand } from '../manual-nemesis.ts';
import { drawing } from './drawing.ts';
import { failure, faultStatus, injectFault, pendingCommands, type FaultStatus } from './fault-feed.ts';
import { recordingView } from './recording-view.ts';
import { verdictCard } from './verdict-card.ts';

/** The source node of a link that the user is about to cut. */
const source = signal('');
const HOUR_MS = 3_600_000;

export const faultsView: View = { name: 'Faults', path: 'faults', render, hasTimeline: true };

const inject = (command: FaultCommand) => (): void => void injectFault(command);

function render(): VNode {
  if (isFile.value) return recordingView();
  const { recording } = shown.value;
  // The controls always act on the current state of the cluster, even while the picture replays the past.
  const frame = recording.frameAt(recording.to);
  const status = faultStatus.value;
  if (frame === null || status === null) return emptyState('Waiting for the cluster…');
  return h(
    'div',
    { class: 'workbench' },
    h(
      'div',
      { class: 'workbench-side' },
      verdictCard(status.verdict),
      controlsCard(frame, status),
      eventsCard(),
    ),
    h(
      'div',
      { class: 'workbench-cluster' },
      drawing(clusterCard('Drag from one node to another to cut their link; with Shift, in one direction.')),
      logsCard(),
    ),
  );
}

function controlsCard(frame: Frame, status: FaultStatus): VNode {
  const names = [...frame.nodes.keys()].sort();
  const { leader } = summaryOf(frame);
  const minority = names.filter((name) => name !== leader).slice(0, Math.floor((names.length - 1) / 2));
  const { hasRandomFaults, usesStaleReads } = status;
  return card(
    {
      title: 'Inject faults',
      class: 'fault-controls',
      hint: h('span', { role: 'status' }, pendingCommands.value > 0 ? 'Applying…' : ''),
      actions: [button('Heal all', inject({ do: 'heal' }), { kind: 'primary' })],
    },
    failure.value === '' ? null : notice('bad', visible(failure.value)),
    h(
      'div',
      { class: 'bar' },
      button('Isolate the leader', inject({ do: 'cut-off', nodes: [leader ?? ''] }), {
        disabledBecause: leader === null ? 'There is no leader' : null,
      }),
      minority.length === 0
        ? null
        : button(`Isolate ${minority.join(', ')}`, inject({ do: 'cut-off', nodes: minority })),
      button('Random faults', inject({ do: 'blow', on: !hasRandomFaults }), { isPressed: hasRandomFaults }),
      h(
        'span',
        { title: 'Clients read the local state of one node, which may be stale' },
        button('Stale reads', inject({ do: 'read-copies', on: !usesStaleReads }), {
          isPressed: usesStaleReads,
        }),
      ),
    ),
    ...names.map((name) =>
      h(
        'div',
        { key: name, class: 'node-controls', role: 'group', 'aria-label': name },
        h('b', null, name),
        ...nodeButtons(name, status),
        names.length < 2 ? null : linkButton(name),
      ),
    ),
  );
}

function nodeButtons(node: string, { stopped, frozen, clocks, disks }: FaultStatus): readonly VNode[] {
  const [isStopped, isFrozen] = [stopped.includes(node), frozen.includes(node)];
  const whenStopped = isStopped ? `${node} is not running` : null;
  return [
    button(isStopped ? 'Start' : 'Kill', inject({ do: isStopped ? 'start' : 'stop', node })),
    button(isFrozen ? 'Resume' : 'Pause', inject({ do: isFrozen ? 'thaw' : 'freeze', node }), {
      disabledBecause: whenStopped,
      label: isFrozen ? 'Resume process' : 'Pause process',
    }),
    button('Clock +1 h', inject({ do: 'clock', node, offsetMs: HOUR_MS }), {
      disabledBecause: clocks.includes(node)
        ? `The clock of ${node} is skewed until you heal all`
        : whenStopped,
    }),
    ...(disks === null ? [] : (['slow', 'full'] as const)).map((fault) =>
      button(fault === 'slow' ? 'Slow disk' : 'Full disk', inject({ do: 'disk', node, fault }), {
        disabledBecause:
          disks?.includes(node) === true ? `The disk of ${node} is faulty until you heal all` : null,
      }),
    ),
  ];
}

/**
 * A button for cutting a link in one direction without dragging. The first press chooses the sender, and the second
 * press chooses the receiver.
 */
function linkButton(node: string): VNode {
  const from = source.value;
  if (from === '') return button('Cut to…', () => (source.value = node));
  if (from === node) return button('Cancel', () => (source.value = ''));
  const cut = (): void => {
    source.value = '';
    void injectFault({ do: 'cut', from, to: node });
  };
  return button(`${from} → ${node}`, cut, { kind: 'danger', label: `Cut ${from} → ${node}` });
}

/** The fault commands for the command palette. */
export function faultCommands(): readonly Command[] {
  const [now, { recording }] = [faultStatus.value, shown.value];
  const frame = recording.frameAt(recording.to);
  if (now === null || frame === null || isFile.value) return [];
  const { leader } = summaryOf(frame);
  const act = (name: string, command: FaultCommand): Command => ({
    name,
    act: inject(command),
  });
  return [
    act('Heal all', { do: 'heal' }),
    ...(leader === null ? [] : [act('Isolate the leader', { do: 'cut-off', nodes: [leader] })]),
    act(now.hasRandomFaults ? 'Stop random faults' : 'Start random faults', {
      do: 'blow',
      on: !now.hasRandomFaults,
    }),
    ...[...frame.nodes.keys()].sort().flatMap((node) => {
      const [isStopped, isFrozen] = [now.stopped.includes(node), now.frozen.includes(node)];
      return [
        act(`${isStopped ? 'Start' : 'Kill'} ${node}`, { do: isStopped ? 'start' : 'stop', node }),
        act(`${isFrozen ? 'Resume' : 'Pause'} ${node}`, { do: isFrozen ? 'thaw' : 'freeze', node }),
      ];
    }),
  ];
}
