import { expect, it } from 'vitest';

import { DEFAULT_LIMITS } from '../../raft/config.ts';
import { configuration } from '../../raft/configuration.ts';
import type { Effect } from '../../raft/effect.ts';
import type { Input } from '../../raft/input.ts';
import type { Message } from '../../raft/message.ts';
import { Raft } from '../../raft/raft.ts';
import { logIndex, nodeId, term } from '../../raft/types.ts';
import type { RaftView } from '../../raft/view.ts';
import { at, commandAt, diskOf, names } from '../internal/scripting.ts';
import { StepModel } from './index.ts';

const [N1, N2, N3] = names('n1', 'n2', 'n3') as [RaftView['id'], RaftView['id'], RaftView['id']];

/** A follower in a cluster of three, in term 1 and with two log entries, together with the model that checks it. */
class Watched {
  readonly raft: Raft;
  readonly model: StepModel;

  constructor() {
    const config = { ...DEFAULT_LIMITS, id: N1, bootstrap: configuration([N1, N2, N3]), seed: 1 };
    this.raft = new Raft(config, diskOf([1, 1], 1));
    this.model = new StepModel({ view: this.raft.view(), termAt: (index) => this.raft.termAt(index) });
  }

  /** Performs a step. `lie` can falsify the effects and the view before the model sees them. */
  step(input: Input, lie: Lie = (effects, view) => [effects, view]): void {
    const effects = this.raft.step(input);
    this.model.look(input, ...lie(effects, this.raft.view()));
    for (const effect of effects)
      if (effect.type === 'persist') this.step({ type: 'persisted', sequence: effect.sequence });
  }

  hear(from: RaftView['id'], message: Message, lie?: Lie): void {
    this.step({ type: 'receive', from, message }, lie);
  }

  lead(): this {
    this.step({ type: 'campaign' });
    this.hear(N2, { type: 'vote-response', term: term(2), granted: true });
    expect(this.raft.view().role).toBe('leader');
    return this;
  }
}

type Lie = (effects: readonly Effect[], view: RaftView) => [readonly Effect[], RaftView];

const sends = (to: RaftView['id'], message: Message): Lie => {
  return (effects, view) => [[...effects, { type: 'send', to, message, after: 0 }], view];
};
const seems = (changes: Partial<RaftView>): Lie => {
  return (effects, view) => [effects, { ...view, ...changes }];
};
const does = (effect: Effect): Lie => {
  return (effects, view) => [[...effects, effect], view];
};

const OLD_CANDIDATE = { type: 'vote-request', term: term(2), last: at(1, 1), transfer: false } as const;
const CANDIDATE = { ...OLD_CANDIDATE, last: at(2, 1) } as const;
const HEARTBEAT = { type: 'heartbeat-request', term: term(1), commit: logIndex(0), round: 0 } as const;
const APPEND = {
  type: 'append-request',
  term: term(1),
  previous: at(2, 1),
  entries: [commandAt(3, 1)],
  commit: logIndex(2),
  round: 0,
} as const;

it.each<[string, (node: Watched) => void]>([
  ['a vote for a log that lacks entries', (node) => node.hear(N2, OLD_CANDIDATE, seems({ votedFor: N2 }))],
  [
    'a second vote in a term',
    (node) => {
      node.hear(N2, CANDIDATE);
      node.hear(N3, CANDIDATE, seems({ votedFor: N3 }));
    },
  ],
  [
    'a vote that is told before it is durable',
    (node) =>
      node.hear(N2, CANDIDATE, (effects, view) => [
        effects.map((effect) => (effect.type === 'send' ? { ...effect, after: 0 } : effect)),
        view,
      ]),
  ],
  ['a term that nobody told', (node) => node.hear(N2, HEARTBEAT, seems({ term: term(7) }))],
  ['a leader without an election', (node) => node.step({ type: 'tick' }, seems({ role: 'leader' }))],
  [
    'a leader with no vote but its own',
    (node) => {
      node.step({ type: 'campaign' });
      node.hear(N2, { type: 'vote-response', term: term(2), granted: false }, seems({ role: 'leader' }));
    },
  ],
  [
    'entries removed that contradict nobody',
    (node) =>
      node.hear(
        N2,
        APPEND,
        does({ type: 'truncated', term: term(1), from: logIndex(2), through: logIndex(2) }),
      ),
  ],
  ['more committed than was compared', (node) => node.hear(N2, APPEND, seems({ commit: logIndex(3) }))],
  [
    'entries committed and not applied',
    (node) =>
      node.hear(N2, APPEND, (effects, view) => [effects.filter(({ type }) => type !== 'apply'), view]),
  ],
  [
    'a commit without a majority (openraft#1802)',
    (node) => {
      node.lead();
      node.hear(N2, { type: 'heartbeat-response', term: term(2), round: 0 }, seems({ commit: logIndex(3) }));
    },
  ],
  [
    'a follower told that more is committed than it holds',
    (node) =>
      node.lead().step({ type: 'tick' }, sends(N2, { ...HEARTBEAT, term: term(2), commit: logIndex(2) })),
  ],
  [
    'appends of a leader that has heard of a later term (hashicorp/raft#695)',
    (node) => {
      node.lead();
      node.hear(N3, { ...HEARTBEAT, term: term(3) }, sends(N2, { ...APPEND, term: term(2) }));
    },
  ],
  [
    'a read answered before anybody confirmed the leader',
    (node) =>
      node.lead().step({ type: 'read', id: 1 }, does({ type: 'read-ready', id: 1, index: logIndex(3) })),
  ],
  [
    'a log forgotten without a snapshot',
    (node) => node.step({ type: 'tick' }, does({ type: 'compact', through: at(1, 1) })),
  ],
  [
    'a log that is durable before it was written',
    (node) => node.hear(N2, APPEND, seems({ durable: logIndex(3) })),
  ],
])('the step model rejects %s', (_, play) => {
  expect(() => play(new Watched())).toThrow(/no transition of Raft/);
});

it('the step model accepts a node that is elected and then commits an entry', () => {
  const node = new Watched().lead();
  node.hear(nodeId('n2'), { type: 'append-accepted', term: term(2), match: logIndex(3), round: 0 });
  expect(node.raft.view().commit).toBe(3);
});
