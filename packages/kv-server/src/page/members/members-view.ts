import { count } from '@seaworthy/porcupine/page';
import type { VNode } from 'preact';

import { h } from '../element.ts';
import { size } from '../format.ts';
import { summaryOf } from '../headline.ts';
import { newestReport } from '../overview/numbers.ts';
import { problemsCard } from '../overview/problems-card.ts';
import { stat } from '../overview/status-card.ts';
import type { Frame } from '../recording.ts';
import { shown } from '../state.ts';
import { card, emptyState } from '../ui/index.ts';
import type { View } from '../view.ts';
import { closeAddDialog } from './add-dialog.ts';
import { endpointsOf } from './endpoints.ts';
import { members, watchMembers } from './member-changes.ts';
import { membersCard } from './members-card.ts';

export const membersView: View = {
  name: 'Members',
  path: 'members',
  render,
  watch: (end) => {
    watchMembers(end);
    end.addEventListener('abort', closeAddDialog);
  },
  hasTimeline: true,
};

function render(): VNode {
  const { frame } = shown.value;
  // The members come first, so that a newly listed problem does not move a button away from under the pointer.
  return h(
    'div',
    { class: 'stack' },
    membersCard(frame),
    frame && problemsCard(frame),
    frame && h('div', { class: 'card-pair' }, storageCard(frame), backupsCard(frame)),
  );
}

function storageCard(frame: Frame): VNode {
  const report = newestReport(frame);
  if (report === null) return card({ title: 'Storage' }, emptyState('Not known', 'No node responds.'));
  const { liveBytes, quotaBytes, quotaUsedBytes = liveBytes, status, conditions } = report;
  const isNearlyFull = conditions.some(({ name }) => name === 'quota');
  const share = quotaUsedBytes / quotaBytes;
  return card(
    { title: 'Storage' },
    h(
      'dl',
      { class: 'stats' },
      stat('Keys', count(status.keys), `revision ${count(status.revision)}`),
      stat('Size', size(liveBytes), 'of keys and values'),
      quotaBytes === 0
        ? stat('Quota', 'None', 'no limit')
        : stat(
            'Quota used',
            `${Math.floor(100 * share)} %`,
            `${size(quotaUsedBytes)} of ${size(quotaBytes)}`,
            isNearlyFull ? 'tone-warn' : undefined,
          ),
    ),
    quotaBytes === 0
      ? null
      : h(
          'div',
          { class: `quota-bar tone-${isNearlyFull ? 'warn' : 'info'}`, 'aria-hidden': 'true' },
          h('div', { style: { width: `${100 * Math.min(1, share)}%` } }),
        ),
  );
}

function backupsCard(frame: Frame): VNode {
  const endpoint = endpointsOf(location, members.value);
  const hasLeader = summaryOf(frame).leader !== null;
  return card(
    { title: 'Backups' },
    h(
      'div',
      { class: 'backup-steps' },
      h(
        'p',
        null,
        hasLeader
          ? 'Take a full backup while the cluster runs:'
          : 'Without a leader, a backup holds what one node has, and may lack the last writes:',
      ),
      h(
        'pre',
        null,
        `seaworthy --endpoints ${endpoint} backup my.backup${hasLeader ? '' : ' --serializable'}`,
      ),
      h('p', null, 'Check the file:'),
      h('pre', null, 'seaworthy backup verify my.backup'),
    ),
  );
}
