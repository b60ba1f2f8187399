import type { PlantedBug } from './planted-bug.ts';

const STATE_MACHINE = 'kv-server/src/machine/kv-state-machine.ts';

export const SERVICE_BUGS: readonly PlantedBug[] = [
  {
    id: 'answers-before-commit',
    what: 'a write is answered when it is proposed',
    precedent: 'Redis and Sentinel',
    edits: [
      {
        file: 'kv-server/src/service/kv-service.ts',
        find: '    this.#batcher.write(encoded, respond, isLightClient, entry, cost, trace, sender);',
        replace: `    if (this.#node?.status().role === 'leader' && (op === 'put' || op === 'append')) {
      respond({ ok: true, answer: { succeeded: true, revision: 0, current: null, session: 0 } });
      respond = () => undefined;
    }
    this.#batcher.write(encoded, respond, isLightClient, entry, cost, trace, sender);`,
      },
    ],
  },
  {
    id: 'unknown-told-as-failed',
    what: 'a write whose outcome is not known is reported as not done',
    precedent: 'RethinkDB, aborted reads',
    edits: [
      {
        file: 'core/src/node/pending-proposals.ts',
        find: "    const error = new RaftError('outcome_unknown', reason);",
        replace: "    const error = new RaftError('not_leader', reason);",
      },
    ],
  },
  {
    id: 'no-sessions',
    what: 'a repeated write is carried out again',
    precedent: 'thesis 6.3',
    edits: [
      {
        file: 'replica/src/sessions/deduplicate.ts',
        find: '  if (first !== undefined) return first;',
        replace: '  if (first === null) return first;',
      },
    ],
  },
  {
    id: 'expired-session-revived',
    what: 'a write of an expired session is carried out as if the session were new, also one that was carried out before',
    precedent: 'thesis 6.3',
    edits: [
      {
        file: 'replica/src/sessions/deduplicate.ts',
        find: 'sequence, floor }: SessionKey,',
        replace: 'sequence, floor, op }: SessionKey & { op?: string },',
      },
      // A repeated transaction would be noticed by the check of ordered keys, and hide whether a repeated put is.
      {
        file: 'replica/src/sessions/deduplicate.ts',
        find: '  const session = sessions.use(id, now);',
        replace:
          "  if (op !== 'txn' && sessions.get(id) === undefined) sessions.open(id, now, Infinity);\n  const session = sessions.use(id, now);",
      },
    ],
  },
  {
    id: 'repeated-in-a-new-session',
    what: 'the client repeats a write of unknown outcome in a new session when the old one has expired',
    precedent: 'thesis 6.3',
    edits: [
      {
        file: 'client/src/connection/call.ts',
        find: "        if (this.#idempotencyKey !== undefined && !this.mayHaveHappened) return 'expired';",
        replace:
          "        this.indeterminateAttempts = 0;\n        if (this.#idempotencyKey !== undefined) return 'expired';",
      },
    ],
  },
  {
    id: 'sessions-evicted-by-batch',
    what: 'a session ends by what one node happens to apply at a time',
    precedent: 'thesis 6.3, expiry must be agreed upon',
    edits: [
      {
        file: STATE_MACHINE,
        find: '    const replies = entries.map((entry) => {',
        replace:
          '    if (entries.length > 1) this.#sessions.limit(2);\n    const replies = entries.map((entry) => {',
      },
    ],
  },
  {
    id: 'apply-depends-on-batches',
    what: 'a revision is counted once per batch, and batches differ from node to node',
    precedent: 'nondeterministic apply',
    edits: [
      {
        file: STATE_MACHINE,
        find: '    const replies = entries.map((entry) => {',
        replace:
          '    if (entries.length > 1) this.#store.countBatch();\n    const replies = entries.map((entry) => {',
      },
      {
        file: 'kv-server/src/machine/keys/key-value-store.ts',
        find: '  get size(): number {',
        replace: '  countBatch(): void {\n    this.#revision++;\n  }\n\n  get size(): number {',
      },
    ],
  },
  {
    id: 'compare-with-a-stale-value',
    what: 'a compare-and-set compares with what was there when the batch began',
    precedent: 'lost updates',
    edits: [
      {
        file: 'kv-server/src/machine/change-key.ts',
        find: 'return store.compareAndSet(',
        replace:
          'return store.get(command.key)?.version === 1 ? store.put(Buffer.concat([command.key, command.value]), command.keyLength) : store.compareAndSet(',
      },
    ],
  },
  {
    id: 'forwarded-twice',
    what: 'a write that was forwarded to the leader is appended as often as it arrives',
    precedent: 'Redis-Raft, proxy mode',
    edits: [
      {
        file: 'core/src/raft/forwarding.ts',
        find: '  if ((leadership.forwarded.get(sender) ?? 0) >= id) {',
        replace: '  if ((leadership.forwarded.get(sender) ?? 0) < 0) {',
      },
    ],
    overrides: {
      size: 3,
      spares: 0,
      forwardProposals: true,
      operationsPerSecond: 60,
      clients: 8,
      link: { minDelayMs: 0.5, maxDelayMs: 10, loss: 0.01, duplication: 0.2, reordering: 1 },
      faults: [],
    },
  },
];
