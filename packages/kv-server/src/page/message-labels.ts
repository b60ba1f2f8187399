import { plural } from '@seaworthy/porcupine/page';

import type { Sent } from './message-log.ts';

/** The label on a message's arrow. */
export function labelOf({ type, granted, entries = 0 }: Sent): string {
  switch (type) {
    case 'pre-vote-request':
      return 'would you?';
    case 'vote-request':
      return 'vote?';
    case 'pre-vote-response':
    case 'vote-response':
      return granted === true ? 'yes' : 'no';
    case 'timeout-now':
      return 'lead!';
    case 'append-request':
      return entries > 0 ? `+${entries}` : '';
    default:
      return '';
  }
}

/** What a message says, as a sentence. */
export function sentenceOf({ from, to, type, term, granted, entries = 0, of }: Sent): string {
  const others = of > 1 ? ` (one of ${of} like it)` : '';
  const answers = granted === true ? 'says yes' : 'says no';
  switch (type) {
    case 'pre-vote-request':
      return `${from} asks ${to}: would you vote for me in term ${term}?`;
    case 'vote-request':
      return `${from} asks ${to} for its vote in term ${term}.`;
    case 'pre-vote-response':
      return `${to} hears from ${from}, which ${answers}; that binds nobody.`;
    case 'vote-response':
      return `${to} hears from ${from}, which ${answers} in term ${term}.`;
    case 'timeout-now':
      return `${from} hands the lead to ${to}.`;
    case 'append-request':
      return `${from} sends ${to} ${entries > 0 ? plural(entries, 'entry', 'entries') : 'a question about its log'}${others}.`;
    case 'append-accepted':
      return `${from} tells ${to} that it has them on its disk${others}.`;
    case 'append-rejected':
      return `${from} tells ${to} that its log lacks what comes before${others}.`;
    case 'heartbeat-request':
      return `${from} tells ${to} that it still leads${others}.`;
    case 'heartbeat-response':
      return `${from} tells ${to} that it heard it${others}.`;
    case 'read-request':
    case 'read-response':
      return `${from} and ${to} make sure that a read is current${others}.`;
    case 'propose-request':
      return `${from} passes writes on to ${to}${others}.`;
    case 'propose-accepted':
    case 'propose-refused':
      return `${from} answers ${to} about writes that were passed on${others}.`;
    case 'entries-request':
    case 'entries-response':
      return `${from} and ${to} mend a damaged log${others}.`;
  }
}
