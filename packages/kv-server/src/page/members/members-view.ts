import { count, visible } from '@seaworthy/porcupine/page';
import { signal } from '@preact/signals';
import type { VNode } from 'preact';

import { h } from '../element.ts';
import { requestJson, messageOf } from '../api.ts';
import { fieldsOf } from '../fields.ts';
import { ago, size } from '../format.ts';
import { isSilent, summaryOf } from '../headline.ts';
import type { Frame } from '../recording.ts';
import { moment, shown } from '../state.ts';
import type { View } from '../view.ts';

interface Member {
  readonly id: string;
  readonly role: 'voter' | 'learner' | 'leaving';
  readonly leader: boolean;
  readonly peerAddress: string | null;
  readonly clientUrl: string | null;
}

const members = signal<readonly Member[]>([]);
/** The status or error of the last action. */
const notice = signal('');
/** The action that awaits a confirming click. */
const unconfirmed = signal('');
const CHECK_MS = 3_000;

async function refresh(): Promise<void> {
  ({ members: members.value } = await requestJson<{ members: readonly Member[] }>('v1/members'));
}

/** Polls the member list until `end`. */
function watch(end: AbortSignal): void {
  const poll = (): void => void refresh().catch(() => undefined);
  poll();
  const timer = window.setInterval(poll, CHECK_MS);
  end.addEventListener('abort', () => window.clearInterval(timer));
}

async function change(what: string, path: string, options: RequestInit): Promise<void> {
  notice.value = `${what}…`;
  unconfirmed.value = '';
  try {
    await requestJson(path, options);
    notice.value = `${what}: done.`;
  } catch (error) {
    notice.value = `${what}: ${messageOf(error)}`;
  }
  await refresh().catch(() => undefined);
}

export const membersView: View = { name: 'Members', path: 'members', render, watch };

function render(): VNode {
  const { frame } = shown.value;
  if (frame === null) return h('p', { class: 'hint' }, 'Connecting to the cluster…');
  return h(
    'div',
    { class: 'stack' },
    h('section', { class: 'card' }, h('h2', null, 'Warnings'), warnings(frame)),
    h(
      'section',
      { class: 'card' },
      h('h2', null, 'Members'),
      memberTable(frame),
      h('p', { role: 'status', class: 'notice' }, visible(notice.value)),
      addForm(),
    ),
    h('section', { class: 'card' }, h('h2', null, 'Storage and backups'), space(frame)),
  );
}

function warnings(frame: Frame): VNode {
  const { spare } = summaryOf(frame);
  const lines = [...frame.nodes].flatMap(([node, sample]) => {
    const { look, silentSince, why } = sample;
    if (isSilent(sample, frame.at)) {
      const rest =
        spare < 0
          ? 'The cluster has no quorum: restart this node now.'
          : `${spare} more may fail. Restart this node, or replace it below.`;
      return [
        { node, text: `no response for ${ago(frame.at - (silentSince ?? frame.at))} (${why}). ${rest}` },
      ];
    }
    return (look?.conditions ?? []).map(({ detail }) => ({ node, text: detail }));
  });
  if (lines.length === 0) return h('p', null, 'None: all nodes respond and report no problems.');
  return h(
    'ul',
    { class: 'troubles' },
    ...lines.map(({ node, text }) =>
      h('li', { key: `${node} ${text}` }, h('b', null, node), ` ${visible(text)}`),
    ),
  );
}

function memberTable(frame: Frame): VNode {
  const isPast = moment.value !== null;
  const act = (
    label: string,
    what: string,
    path: string,
    options: RequestInit,
    isDestructive = false,
  ): VNode =>
    h(
      'button',
      {
        class: isDestructive ? 'alarm' : '',
        disabled: isPast,
        title: isPast ? 'Not available while viewing the past' : '',
        onClick: () => {
          if (isDestructive && unconfirmed.value !== what) unconfirmed.value = what;
          else void change(what, path, options);
        },
      },
      unconfirmed.value === what ? `Confirm: ${label}` : label,
    );
  return h(
    'table',
    { class: 'data-table' },
    h(
      'thead',
      null,
      h(
        'tr',
        null,
        ...['Node', 'Role', 'Address', 'Version', 'Disk sync', 'Actions'].map((name) => h('th', null, name)),
      ),
    ),
    h(
      'tbody',
      null,
      ...members.value.map(({ id, role, leader, clientUrl }) => {
        const look = frame.nodes.get(id)?.look ?? null;
        const syncMs = look?.status.syncMs ?? null;
        const path = `v1/members/${encodeURIComponent(id)}`;
        return h(
          'tr',
          { key: id },
          h('th', { scope: 'row' }, id),
          h('td', null, leader ? 'leader' : role),
          h('td', null, clientUrl === null ? '' : h('a', { href: clientUrl }, visible(clientUrl))),
          h('td', null, look?.status.version ?? ''),
          h('td', null, syncMs === null ? '' : `${syncMs.toFixed(1)} ms`),
          h(
            'td',
            { class: 'actions' },
            !leader && role === 'voter'
              ? act('Make leader', `Transferring leadership to ${id}`, 'v1/leader', {
                  method: 'POST',
                  body: JSON.stringify({ to: id }),
                })
              : null,
            role === 'learner'
              ? act('Promote', `Promoting ${id}`, `${path}/promote`, { method: 'POST' })
              : null,
            members.value.length > 1
              ? act('Remove', `Removing ${id}`, path, { method: 'DELETE' }, true)
              : null,
          ),
        );
      }),
    ),
  );
}

function addForm(): VNode {
  const known = members.value.flatMap(({ peerAddress }) => peerAddress ?? []).join(',');
  const onSubmit = (event: SubmitEvent): void => {
    event.preventDefault();
    const field = fieldsOf(event);
    const [address, replaces] = [field('address'), field('replaces')];
    const body = JSON.stringify({ address, ...(replaces === '' ? {} : { replaces }) });
    const instead = replaces === '' ? '' : ` in place of ${replaces}`;
    void change(`Adding ${address}${instead}`, 'v1/members', { method: 'POST', body });
  };
  return h(
    'details',
    null,
    h('summary', null, 'Add or replace a node'),
    h(
      'p',
      null,
      'Run this on the new machine, with an empty data directory. The node joins, catches up, and becomes a voter:',
    ),
    h(
      'pre',
      null,
      `seaworthy-server --node-id NAME --join ${known} --listen-clients HOST:7400 --listen-peers HOST:7500`,
    ),
    h(
      'p',
      null,
      'To replace a lost node, remove it above once the new node votes, or select it below to have it removed automatically.',
    ),
    h(
      'form',
      { onSubmit },
      h(
        'label',
        null,
        'Or add a node that was started with --wait-to-be-added: ',
        h('input', { name: 'address', required: true, placeholder: 'HOST:7500', class: 'search' }),
      ),
      h(
        'label',
        null,
        ' in place of ',
        h(
          'select',
          { name: 'replaces' },
          h('option', { value: '' }, 'no node'),
          ...members.value.map(({ id }) => h('option', { key: id, value: id }, id)),
        ),
      ),
      ' ',
      h('button', null, 'Add'),
    ),
  );
}

function space(frame: Frame): VNode {
  const look = [...frame.nodes.values()].find((sample) => sample.look !== null)?.look ?? null;
  if (look === null) return h('p', null, 'Not known yet.');
  const { liveBytes, quotaBytes, quotaUsedBytes = liveBytes, status } = look;
  const limit =
    quotaBytes === 0
      ? 'no limit'
      : `${Math.floor((quotaUsedBytes / quotaBytes) * 100)} % of a quota of ${size(quotaBytes)}`;
  return h(
    'div',
    null,
    h(
      'p',
      null,
      `${count(status.keys)} keys, ${size(liveBytes)}, ${limit}. Revision ${count(status.revision)}.`,
    ),
    quotaBytes === 0 ? null : h('progress', { max: quotaBytes, value: quotaUsedBytes }),
    h('p', null, 'To take a full backup while the cluster runs:'),
    h('pre', null, `seaworthy --endpoints ${location.host} backup my.backup`),
  );
}
