import type { PlantedBug } from './planted-bug.ts';

const LOG_TIME_TICKER = 'kv-server/src/service/leader/log-time-ticker.ts';
const TICKER = 'core/src/node/ticker.ts';
const STATED_TIMES = 'the times in docs/concepts/guarantees.md';
/** What comes before the quiet phase only costs time here. */
const SHORT: PlantedBug['overrides'] = { durationMs: 4_000 };

/** Bugs that only delay something, and mostly only in a quiet cluster. */
export const TIMER_BUGS: readonly PlantedBug[] = [
  {
    id: 'leader-sleeps-through-lease',
    what: 'an idle leader does not bring its lease check forward when a lease is granted',
    precedent: STATED_TIMES,
    overrides: SHORT,
    edits: [{ file: LOG_TIME_TICKER, find: ') this.#checkLeases();', replace: ') return;' }],
  },
  {
    id: 'session-check-not-repeated',
    what: 'a leader checks only once whether idle sessions must expire',
    precedent: STATED_TIMES,
    overrides: SHORT,
    edits: [{ file: LOG_TIME_TICKER, find: '      this.#checkSessions();\n    });', replace: '    });' }],
  },
  {
    id: 'tick-not-brought-forward',
    what: 'a node that sleeps through ticks does not wake earlier for work that arrives',
    precedent: STATED_TIMES,
    overrides: SHORT,
    edits: [
      { file: TICKER, find: 'if (span === this.#span) return;', replace: 'if (span <= this.#span) return;' },
    ],
  },
  {
    id: 'input-postpones-heartbeat',
    what: 'the ticks that a node has slept through are lost when an input arrives',
    precedent: STATED_TIMES,
    overrides: SHORT,
    edits: [{ file: TICKER, find: '    this.#host.tick(passed, now);\n', replace: '' }],
  },
  {
    id: 'heartbeat-interval-doubled',
    what: 'followers hear of a commit up to two heartbeat intervals late',
    precedent: STATED_TIMES,
    overrides: SHORT,
    edits: [
      {
        file: 'core/src/raft/heartbeats.ts',
        find: 'oldest + config.heartbeatTicks',
        replace: 'oldest + 2 * config.heartbeatTicks',
      },
    ],
  },
  {
    id: 'watcher-waits-for-heartbeat',
    what: 'a follower with open watches hears of a commit only with the next heartbeat',
    precedent: STATED_TIMES,
    overrides: SHORT,
    edits: [
      {
        file: 'kv-server/src/service/kv-service.ts',
        find: 'this.watching > 0;',
        replace: 'this.watching < 0;',
      },
    ],
  },
  {
    id: 'distant-follower-waits-for-leader',
    what: 'a write through a distant follower takes two round trips',
    precedent: STATED_TIMES,
    overrides: {
      ...SHORT,
      size: 3,
      leaseDrift: null,
      forwardProposals: true,
      site: { regions: 3, roundTripMs: 100, syncMs: 1 },
    },
    edits: [
      {
        file: 'core/src/node/distances.ts',
        find: 'const FAR_FROM_MS = 5;',
        replace: 'const FAR_FROM_MS = 5_000;',
      },
    ],
  },
  {
    id: 'forwarder-waits-for-heartbeat',
    what: 'a follower that has forwarded a write hears of its commit only with the next heartbeat',
    precedent: STATED_TIMES,
    overrides: SHORT,
    edits: [
      {
        file: 'core/src/raft/forwarding.ts',
        find: '  awaitCommit(state, leadership, from, first + commands.length - 1);',
        replace: '  awaitCommit(state, leadership, from, 0);',
      },
    ],
  },
  {
    id: 'reader-waits-for-heartbeat',
    what: 'a follower hears of the commit that its read waits for only with the next heartbeat',
    precedent: STATED_TIMES,
    overrides: SHORT,
    edits: [
      {
        file: 'core/src/raft/read-index.ts',
        find: '  awaitCommit(state, leadership, follower, readIndex(state, leadership));',
        replace: '  awaitCommit(state, leadership, follower, 0);',
      },
    ],
  },
];
