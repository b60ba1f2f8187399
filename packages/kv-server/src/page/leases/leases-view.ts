import { signal } from '@preact/signals';
import type { VNode } from 'preact';

import { identity, refreshIdentity } from '../access/identity.ts';
import { messageOf } from '../api.ts';
import { h } from '../element.ts';
import { outage, Poller } from '../poller.ts';
import { route } from '../router.ts';
import { emptyState, notice } from '../ui/index.ts';
import type { View } from '../view.ts';
import { backLink } from './cells.ts';
import { readLeasePage } from './lease-page.ts';
import { forgetReads, LeaseReader } from './lease-reader.ts';
import { readListPage } from './list-page.ts';
import { readLockPage } from './lock-page.ts';
import { LockSearch } from './lock-search.ts';
import { outcome } from './revoke.ts';

/** The most recently read page, and the {@link subject} that it shows. */
const loaded = signal<{ readonly subject: string | null; readonly render: () => VNode } | null>(null);
let search = new LockSearch();
/** Aborted when the view is left. */
let visit = new AbortController().signal;

function subject(): string | null {
  const { lease, lock } = route.value.params;
  if (lease !== undefined) return `Lease ${lease}`;
  return lock === undefined ? null : `Lock ${lock}`;
}

function onChange(): void {
  forgetReads();
  poller.refresh();
}

function onSearch(ids: readonly number[]): void {
  const end = visit;
  if (identity.value === null) return;
  search.run(new LeaseReader(identity.value, end), ids).then(
    () => poller.refresh(),
    (error: unknown) => {
      if (!end.aborted) outcome.value = { tone: 'bad', text: `The search failed: ${messageOf(error)}.` };
    },
  );
}

const poller = new Poller(async (end) => {
  const [wanted, { lease, lock }] = [subject(), route.value.params];
  if (loaded.value?.subject !== wanted) outcome.value = null;
  const user = await refreshIdentity(end);
  if (user === null) return;
  const reader = new LeaseReader(user, end);
  const render = await (lease !== undefined
    ? readLeasePage(reader, lease, onChange)
    : lock !== undefined
      ? readLockPage(reader, lock, onChange)
      : readListPage(reader, { search, onSearch, onRefresh: onChange }));
  if (!end.aborted) loaded.value = { subject: wanted, render };
});

function render(): VNode {
  if (outage.value === 'recording')
    return emptyState('A recording holds no leases or locks', 'Go back to the cluster to see them.');
  const page = loaded.value?.subject === subject() ? loaded.value : null;
  const trouble = poller.notice('leases and locks', page !== null);
  return h(
    'div',
    { class: 'stack leases' },
    subject() === null ? null : backLink(),
    trouble,
    outcome.value === null ? null : notice(outcome.value.tone, outcome.value.text),
    page?.render() ??
      (outage.value === 'majority'
        ? emptyState(
            'Leases and locks wait for a majority',
            'They appear as soon as most nodes are reachable again.',
          )
        : emptyState(trouble === null ? 'Loading…' : 'Trying again…')),
  );
}

export const leasesView: View = {
  name: 'Leases and locks',
  path: 'leases',
  needsUser: true,
  render,
  subject,
  watch: (end) => {
    visit = end;
    search = new LockSearch();
    loaded.value = null;
    forgetReads();
    poller.start(end);
  },
};
