import type { Configuration, Message, SnapshotOffer } from '@seaworthy/core';

/** A term and an index that are too large for a node to accept. */
const FAR_TERM = 2 ** 41;
const FAR_INDEX = 2 ** 52 + 1;
/** The messages that a node without a term can send. */
const MAY_LACK_TERM =
  /^(pre-vote-response|vote-response|append-accepted|append-rejected|heartbeat-response|entries-response)$/;

/** Returns malformed copies of a message. Each copy has one mistake that no correct node could make. */
export function malformedMessages(message: Message): readonly Message[] {
  const { term } = message;
  const changes: object[] = [{ term: FAR_TERM }, ...(MAY_LACK_TERM.test(message.type) ? [] : [{ term: 0 }])];
  for (const [name, value] of Object.entries(message) as [string, unknown][]) {
    if (typeof value === 'number') changes.push({ [name]: -1 }, { [name]: value + 0.5 });
    else if (typeof value === 'object' && value !== null && 'index' in value)
      changes.push(...wrongPositions(term).map((position) => ({ [name]: position })));
  }
  if (message.type === 'pre-vote-request' || message.type === 'vote-request')
    changes.push({ last: { index: 1, term } });
  if ('from' in message) changes.push({ from: 0 }, { from: FAR_INDEX });
  if (message.type === 'entries-request')
    changes.push({ through: message.from - 1 }, { entriesTerm: 0 }, { entriesTerm: term + 1 });
  if ('entries' in message && message.entries[0] !== undefined) {
    const [first] = message.entries;
    const wrong = [{ index: first.index + 1 }, { term: 0 }, { term: term + 1 }, { term: first.term - 0.5 }];
    const unreadable = ['{', '[]', '{"voters":[]}'].map((text) => ({
      kind: 'configuration',
      data: Buffer.from(text),
    }));
    changes.push(...[...wrong, ...unreadable].map((change) => ({ entries: [{ ...first, ...change }] })));
  }
  return changes.map((change) => ({ ...message, ...change }));
}

/**
 * Returns malformed snapshot offers, each with one mistake. They claim to come from a leader in `term` with the given
 * `configuration`.
 */
export function malformedOffers(term: number, configuration: Configuration): readonly SnapshotOffer[] {
  const meta = { index: 1_000_000, term, id: 'offered', configuration };
  const { voters } = configuration;
  const target = { voters, learners: [] };
  const members: readonly object[] = [
    { voters: [], outgoing: [], target: null },
    { voters: [...voters, ...voters] },
    { voters: ['not an id'] },
    { learners: voters },
    { learners: 'none' },
    { outgoing: [7] },
    { target: 'none' },
    { target: { ...target, extra: 1 } },
    { target, outgoing: voters },
    { addresses: 'none' },
    { addresses: { [String(voters[0])]: 7 } },
    { extra: 1 },
  ];
  const changes: readonly object[] = [
    ...wrongPositions(term),
    { index: 0, term: 0 },
    { id: '../offered' },
    { configuration: null },
    ...members.map((change) => ({ configuration: { ...configuration, ...change } })),
  ];
  return [
    ...[-1, term + 0.5, FAR_TERM].map((wrong) => ({ term: wrong, meta })),
    ...changes.map((change) => ({ term, meta: { ...meta, ...change } })),
  ] as unknown as readonly SnapshotOffer[];
}

function wrongPositions(term: number): readonly object[] {
  return [
    { index: -1, term: 1 },
    { index: 1.5, term: 1 },
    { index: FAR_INDEX, term: 1 },
    { index: 0, term: 1 },
    { index: 1, term: 0 },
    { index: 1, term: 0.5 },
    { index: 1, term: term + 1 },
  ];
}
