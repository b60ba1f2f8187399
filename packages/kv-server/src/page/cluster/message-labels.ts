import { plural } from '@seaworthy/porcupine/page';

import type { Sent } from '../message-log.ts';

/** The label on a message's arrow. */
export function labelOf({ type, granted, entries = 0 }: Sent): string {
  switch (type) {
    case 'pre-vote-request':
      return 'pre-vote?';
    case 'vote-request':
      return 'vote?';
    case 'pre-vote-response':
    case 'vote-response':
      return granted === true ? 'yes' : 'no';
    case 'timeout-now':
      return 'transfer';
    case 'append-request':
      return entries > 0 ? `+${entries}` : '';
    default:
      return '';
  }
}

/** What a message says, as a sentence. */
export function sentenceOf({ from, to, type, term, granted, entries = 0, of }: Sent): string {
  const others = of > 1 ? ` (one of ${of} like it)` : '';
  const verb = granted === true ? 'grants' : 'denies';
  switch (type) {
    case 'pre-vote-request':
      return `${from} asks ${to} for a pre-vote in term ${term}.`;
    case 'vote-request':
      return `${from} asks ${to} for its vote in term ${term}.`;
    case 'pre-vote-response':
      return `${from} ${verb} ${to} its pre-vote, which is not binding.`;
    case 'vote-response':
      return `${from} ${verb} ${to} its vote in term ${term}.`;
    case 'timeout-now':
      return `${from} transfers leadership to ${to}.`;
    case 'append-request':
      return `${from} sends ${to} ${entries > 0 ? plural(entries, 'entry', 'entries') : 'a probe of its log'}${others}.`;
    case 'append-accepted':
      return `${from} confirms to ${to} that the entries are on disk${others}.`;
    case 'append-rejected':
      return `${from} rejects the entries of ${to}: its log does not match${others}.`;
    case 'heartbeat-request':
      return `${from} sends ${to} a heartbeat${others}.`;
    case 'heartbeat-response':
      return `${from} acknowledges the heartbeat of ${to}${others}.`;
    case 'early-commit':
      return `${from} lets ${to} commit entries as soon as they are on its disk${others}.`;
    case 'commit-request':
      return `${from} asks ${to} to report the next commit at once${others}.`;
    case 'read-request':
    case 'read-response':
      return `${from} and ${to} make sure that a read is current${others}.`;
    case 'propose-request':
      return `${from} forwards writes to ${to}${others}.`;
    case 'propose-accepted':
    case 'propose-refused':
      return `${from} answers ${to} about forwarded writes${others}.`;
    case 'entries-request':
    case 'entries-response':
      return `${from} and ${to} repair a damaged log${others}.`;
  }
}
