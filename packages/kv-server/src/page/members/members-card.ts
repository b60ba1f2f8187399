import { plural, visible } from '@seaworthy/porcupine/page';
import type { VNode } from 'preact';

import { h } from '../element.ts';
import { milliseconds } from '../overview/units.ts';
import type { Frame } from '../recording.ts';
import { isFile } from '../state.ts';
import { askToConfirm, badge, button, card, notice, table, type Column } from '../ui/index.ts';
import { unseen } from '../unseen.ts';
import { addDialog, isAdding, openAddDialog } from './add-dialog.ts';
import { changeMember, lastChange, members, obstacleOf } from './member-changes.ts';
import { effectOfRemoving, memberRowsOf, type MemberRow } from './member-rows.ts';

const STATES = {
  up: ['good', 'Up'],
  'cut off': ['warn', 'Cut off'],
  'no response': ['warn', 'No response'],
  'not started': ['neutral', 'Not started'],
} as const;

/** The members, and the controls that change them. */
export function membersCard(frame: Frame | null): VNode {
  // A recording from a file may show a different cluster, so do not combine it with the addresses of the live cluster.
  const rows = frame === null ? [] : memberRowsOf(frame, isFile.value ? [] : members.value);
  const obstacle = obstacleOf(frame);
  const last = lastChange.value;
  const disabledBecause = obstacle ?? (last?.tone === 'info' ? 'Another change is in progress.' : null);
  const learners = rows.filter(({ role }) => role === 'learner').length;
  const voters = plural(rows.length - learners, 'voter');
  return card(
    {
      title: 'Members',
      class: 'members-card',
      hint:
        frame === null ? undefined : learners === 0 ? voters : `${voters}, ${plural(learners, 'learner')}`,
      actions: [button('Add a node', () => openAddDialog(null), { kind: 'primary', disabledBecause })],
    },
    h(
      'div',
      { class: 'stack' },
      obstacle === null || frame === null ? null : notice('info', obstacle),
      frame === null
        ? unseen()
        : table<MemberRow>({
            label: 'Members',
            rows,
            keyOf: ({ id }) => id,
            columns: [
              { name: 'Node', cell: ({ id }) => visible(id) },
              { name: 'Role', cell: ({ role }) => (role === 'leader' ? h('b', null, role) : role) },
              { name: 'State', cell: ({ state }) => badge(STATES[state][0], STATES[state][1]) },
              detail('Client URL', ({ clientUrl }) => clientUrl && link(clientUrl)),
              detail('Peer address', ({ peerAddress }) => peerAddress && visible(peerAddress)),
              detail('Lag', ({ lag }) =>
                lag === null ? null : lag === 0 ? 'none' : plural(lag, 'entry', 'entries'),
              ),
              detail('Disk sync', ({ syncMs }) => (syncMs === null ? null : milliseconds(syncMs))),
              detail('Release', ({ release }) => release && visible(release)),
              { name: 'Actions', kind: 'actions', cell: (row) => actions(row, rows, disabledBecause) },
            ],
          }),
      // The live region is rendered even while it is empty, because screen readers announce only changes to an existing
      // region.
      h(
        'div',
        { role: 'status', class: 'change-result' },
        last === null || isAdding() ? null : notice(last.tone, visible(last.text)),
      ),
    ),
    addDialog(disabledBecause),
  );
}

/**
 * A column in which each cell carries the column's heading. On narrow screens, each row is shown as a block, and needs
 * these headings.
 */
function detail(name: string, valueOf: (row: MemberRow) => VNode | string | null): Column<MemberRow> {
  return {
    name,
    cell: (row) => h('span', { class: 'member-detail', 'data-name': name }, valueOf(row) ?? '–'),
  };
}

function link(url: string): VNode | string {
  return /^https?:\/\//.test(url) ? h('a', { href: url }, visible(url)) : visible(url);
}

function actions(row: MemberRow, rows: readonly MemberRow[], obstacle: string | null): VNode {
  const { id, role, state } = row;
  const name = visible(id);
  const path = `v1/members/${encodeURIComponent(id)}`;
  const unreachable = obstacle ?? (state === 'up' ? null : `The leader cannot reach ${name}.`);
  const leaving = obstacle ?? (role === 'leaving' ? `${name} is being removed.` : null);
  const isLastVoter = role === 'leader' && !rows.some((other) => other.role === 'voter');
  const lead = (): void =>
    void changeMember(id, `Transferring leadership to ${id}`, 'POST', 'v1/leader', { to: id });
  const promote = (): void => void changeMember(id, `Promoting ${id}`, 'POST', `${path}/promote`);
  const remove = async (): Promise<void> => {
    const stops = `${name} ${role === 'leader' ? 'hands over its leadership and stops' : 'stops'}, and can only join again with an empty data directory.`;
    const text = `${state === 'not started' ? '' : stops} ${effectOfRemoving(row, rows)}`;
    if (await askToConfirm({ title: `Remove ${name}?`, text, action: 'Remove' }))
      await changeMember(id, `Removing ${id}`, 'DELETE', path);
  };
  return h(
    'div',
    { class: 'actions' },
    role === 'voter'
      ? button('Make leader', lead, { disabledBecause: unreachable, label: `Make leader: ${name}` })
      : null,
    role === 'learner'
      ? button('Promote', promote, { disabledBecause: unreachable, label: `Promote ${name}` })
      : null,
    button('Replace…', () => openAddDialog(id), { disabledBecause: leaving, label: `Replace ${name}` }),
    button('Remove…', () => void remove(), {
      kind: 'danger',
      disabledBecause: leaving ?? (isLastVoter ? 'The only voter cannot be removed.' : null),
      label: `Remove ${name}`,
    }),
  );
}
