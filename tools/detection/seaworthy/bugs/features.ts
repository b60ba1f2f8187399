import type { PlantedBug } from './planted-bug.ts';

const STATE_MACHINE = 'kv-server/src/machine/kv-state-machine.ts';
const IDENTITY = 'client/src/connection/cluster-identity.ts';
const BACKUPS = 'kv-server/src/service/backups.ts';
const LEASES = 'kv-server/src/machine/leases/leases.ts';

const BUGS: readonly Omit<PlantedBug, 'precedent' | 'needsFeatures' | 'overrides'>[] = [
  {
    id: 'recover-keeps-numbers',
    what: 'a recovered cluster goes on with the revisions, leases and sessions of its survivor',
    edits: [
      {
        file: 'kv-server/src/commands/recover/recover-best.ts',
        find: 'floorAt(clock.wallNow(), highest)',
        replace: '1',
      },
      {
        file: STATE_MACHINE,
        find: 'if (succession !== null) return',
        replace:
          'if (succession?.floor === 1) return success(this.revision);\n    if (succession !== null) return',
      },
    ],
  },
  {
    id: 'uncommitted-revisions-kept',
    what: 'a recovered leader keeps the revisions of entries that it could not commit',
    edits: [
      { file: STATE_MACHINE, find: 'if (committed !== null) renumber(', replace: 'if (false) renumber(' },
    ],
  },
  {
    id: 'successors-share-numbers',
    what: 'numbers go on at a fixed distance above the data, so two clusters of the same data give out the same ones',
    edits: [
      {
        file: 'replica/src/util/floor.ts',
        find: 'return Math.max(0, Math.floor(wallMs) - epochMs) * perMs;',
        replace: 'return 0;',
      },
    ],
  },
  {
    id: 'lease-ids-repeat',
    what: 'a restored cluster goes on with the lease ids of its backup',
    edits: [{ file: LEASES, find: 'this.#chosen = floor;', replace: '' }],
  },
  {
    id: 'session-ids-repeat',
    what: 'a restored or recovered cluster numbers its sessions by the indexes of its own log',
    edits: [{ file: STATE_MACHINE, find: 'this.#sessionBase = floor - index;', replace: '' }],
  },
  {
    id: 'old-leases-renewed',
    what: 'leases of the old cluster can be renewed in the new one',
    edits: [{ file: LEASES, find: 'lease.isInherited = true;', replace: '' }],
  },
  {
    id: 'first-revision-compacted',
    what: 'a watch cannot begin at the first revision of a restored cluster',
    edits: [
      { file: STATE_MACHINE, find: 'this.succeed(floor - 1, true);', replace: 'this.succeed(floor, true);' },
      { file: STATE_MACHINE, find: 'this.#store.passRevision();', replace: '' },
    ],
  },
  {
    id: 'quiet-store-refuses-watch',
    what: 'compaction forgets the changes of the revision that reads return',
    edits: [
      {
        file: 'kv-server/src/machine/keys/compaction.ts',
        find: 'store.compact(revision);',
        replace: 'store.forgetBefore(revision);',
      },
    ],
  },
  {
    id: 'client-waits-for-old-cluster',
    what: 'a client refuses a restored cluster for 30 s',
    edits: [
      {
        file: IDENTITY,
        find: 'if (!(isSuccessor || isTheOnlyOne) ||',
        replace: 'if (now < this.#lastSeenAt + ABANDON_AFTER_MS ||',
      },
    ],
  },
  {
    id: 'lock-ignores-etcd-holders',
    what: "a native lock does not count the keys of etcd's clients",
    edits: [
      {
        file: 'client/src/wire/lease-ids.ts',
        find: ' || suffix === hex || suffix === String(lease)',
        replace: '',
      },
    ],
  },
  {
    id: 'deleted-lock-unnoticed',
    what: 'the holder of a lock does not watch its key',
    edits: [
      {
        file: 'client/src/keys/lock.ts',
        find: 'void lock.#watchKey(inBackground(backend), encoding);',
        replace: '',
      },
    ],
  },
  {
    id: 'semaphore-one-too-many',
    what: 'a semaphore admits one holder more than it has permits',
    edits: [
      {
        file: 'client/src/recipes/semaphore.ts',
        find: 'semaphore: { permits,',
        replace: 'semaphore: { permits: permits + 1,',
      },
    ],
  },
  {
    id: 'semaphore-permits-unchecked',
    what: 'a semaphore admits clients that disagree about its permits',
    edits: [
      {
        file: 'client/src/recipes/semaphore.ts',
        find: 'this.#value = `permits=${permits}`;',
        replace: "this.#value = '';",
      },
    ],
  },
  {
    id: 'observer-misnames-token',
    what: "an observer reports the version of the leader's key as its token",
    edits: [
      {
        file: 'client/src/recipes/election.ts',
        find: 'token: holder.createRevision',
        replace: 'token: holder.version',
      },
    ],
  },
  {
    id: 'observer-misses-changes',
    what: 'an observer watches from a revision far in the future',
    edits: [
      {
        file: 'client/src/recipes/election.ts',
        find: 'since: revision + 1',
        replace: 'since: revision + 1_000_000',
      },
      {
        file: 'client/src/recipes/election.ts',
        find: 'since: leader.revision + 1',
        replace: 'since: leader.revision + 1_000_000',
      },
    ],
  },
  {
    id: 'registration-unwatched',
    what: 'a registration does not notice that its key was deleted',
    edits: [
      {
        file: 'client/src/recipes/registration.ts',
        find: 'since: revision + 1, signal };',
        replace: "since: revision + 1, signal, only: 'puts' as const };",
      },
    ],
  },
  {
    id: 'registration-outlives-close',
    what: 'a closed registration goes on renewing its lease',
    edits: [
      {
        file: 'client/src/recipes/registration.ts',
        find: 'await this.#lease?.release(options);',
        replace: '',
      },
    ],
  },
  {
    id: 'release-throws',
    what: 'releasing rejects where the cluster cannot be reached, over any error of the block',
    edits: [{ file: 'client/src/keys/lease.ts', find: 'onError?.(error);', replace: 'throw error;' }],
  },
  {
    id: 'watch-tied-to-endpoint',
    what: 'a watch waits for its only configured endpoint, although the client knows other members',
    edits: [
      {
        file: 'client/src/connection/leader-finder.ts',
        find: 'if (!anyMember) return [];',
        replace: 'return [];',
      },
    ],
  },
  {
    id: 'stalled-follower-keeps-watches',
    what: 'a follower that cannot apply keeps its watches, which stay silent',
    edits: [
      {
        file: 'kv-server/src/service/watch/watch-service.ts',
        find: '(isStalled) => this.watches.stall(isStalled)',
        replace: '() => undefined',
      },
    ],
  },
  {
    id: 'denied-watch-stays-silent',
    what: 'a watch that is denied the changes that waited for it does not end',
    edits: [
      {
        file: 'kv-server/src/service/watch/guard-watch.ts',
        find: 'if (why !== null) open.end();',
        replace: '',
      },
    ],
  },
  {
    id: 'rights-judged-on-arrival',
    what: 'a write is authorized when it arrives, and not again when it is applied',
    edits: [
      {
        file: 'kv-server/src/machine/access/admit.ts',
        find: 'sender === null ? null : replyOf(whyDenied(state, sender, command))',
        replace: 'null',
      },
    ],
  },
  {
    id: 'watch-ends-with-login',
    what: "a watch of etcd's clients ends when their login expires",
    edits: [
      {
        file: 'kv-server/src/api/etcd/watch.ts',
        find: 'this.#admitted = pastLogin(call);',
        replace: 'this.#admitted = call;',
      },
    ],
  },
  {
    id: 'renewal-ends-with-login',
    what: "the lease renewals of etcd's clients end when their login expires",
    edits: [{ file: 'kv-server/src/api/etcd/lease.ts', find: '...pastLogin(call),', replace: '...call,' }],
  },
  {
    id: 'client-refuses-empty-cluster',
    what: 'a client refuses a new, empty cluster for 30 s, although that answers at all its endpoints',
    edits: [
      { file: IDENTITY, find: 'this.#endpoints.every((each) => endpoints.has(each)) || ', replace: '' },
    ],
  },
  {
    id: 'ids-carried-to-empty-cluster',
    what: 'a client takes its session, leases and watches along to a new, empty cluster',
    edits: [
      {
        file: IDENTITY,
        find: 'this.#onChange(endpoint,',
        replace: 'if (isSuccessor) this.#onChange(endpoint,',
      },
    ],
  },
  {
    id: 'watch-on-undecided-node',
    what: 'a watch stays on a node that had no cluster when the client connected, and goes on in the new one',
    edits: [
      {
        file: 'client/src/connection/leader-finder.ts',
        find: '!book.cluster.isUndecided(welcome)',
        replace: 'true',
      },
    ],
  },
  {
    id: 'cut-off-node-gives-current-backup',
    what: 'a node begins a backup without asking a majority, and calls it current',
    edits: [
      {
        file: BACKUPS,
        find: 'await this.#readAnyKey(serializable);',
        replace: 'await this.#readAnyKey(true);',
      },
    ],
  },
  {
    id: 'stale-backup-unmarked',
    what: 'the backup of a node without a majority is not marked as possibly stale',
    edits: [
      { file: BACKUPS, find: 'const possiblyStale = serializable;', replace: 'const possiblyStale = false;' },
    ],
  },
  {
    id: 'doctor-needs-own-addresses',
    what: 'doctor takes members for dead whose advertised address it cannot reach',
    edits: [
      {
        file: 'client/src/admin/doctor.ts',
        find: 'if (own.status !== null) return own;',
        replace: 'return own;',
      },
    ],
  },
  {
    id: 'status-not-passed-on',
    what: 'the status of a member is requested at its own address only',
    edits: [
      {
        file: 'client/src/admin/members/membership.ts',
        find: 'fetchRelayedStatus(this.#settings,',
        replace: 'fetchRelayedStatus({ ...this.#settings, endpoints: [member.clientUrl] },',
      },
    ],
  },
];

/** Bugs that show where features meet. None has a schedule of its own: generated plans must find them. */
export const FEATURE_BUGS: readonly PlantedBug[] = BUGS.map((bug) => ({
  ...bug,
  precedent: 'earlier versions of Seaworthy',
  needsFeatures: true,
}));
