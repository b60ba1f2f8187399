import type { ReportedBug } from '../reported-bug.ts';

export const LOCK_BUGS: readonly ReportedBug[] = [
  {
    id: 'append-after-torn-record',
    server: 'lock',
    what: 'Recovery stops at a torn record but leaves it in the file, which hides all later records.',
    trigger:
      'A power loss tears a record. A lock granted afterwards is held through a second restart and granted again.',
    source: 'https://github.com/pmcfadin/cqlite/issues/1390',
  },
  {
    id: 'expiry-on-wall-clock',
    server: 'lock',
    what: 'Leases expire by the wall clock.',
    trigger:
      'The clock jumps forward past the expiry of a held lock, at most 30 s, and another owner asks for it.',
    source: 'https://github.com/gchq/stroom/pull/5772',
  },
  {
    id: 'log-not-replayed',
    server: 'lock',
    what: 'The log is written durably but not applied at startup.',
    trigger: 'The server restarts while a lock is held, and another owner asks for it within the lease.',
    source: 'https://github.com/mgodave/barge/issues/4',
  },
  {
    id: 'release-ignores-owner',
    server: 'lock',
    what: 'A release removes the lock whoever holds it.',
    trigger:
      'A client releases a lock that another holds, after an acquire with an unknown outcome, a repeated release or the end of its lease. A third then acquires it.',
    source: 'https://github.com/Eshajha19/agri/issues/2197',
  },
  {
    id: 'revocation-not-rechecked',
    server: 'lock',
    what: 'A background task finds expired leases and revokes them later without looking at them again.',
    trigger:
      'A lock is abandoned for 30 s, as after a lost answer or release. A new owner takes it within the 100 ms before the revocation, and another asks while that owner holds it.',
    source: 'https://github.com/PrefectHQ/prefect/issues/22983',
  },
  {
    id: 'acquire-not-atomic',
    server: 'lock',
    what: 'An acquire checks that the lock is free and stores its owner in a later step.',
    trigger: 'Two owners ask for a free lock within 2 ms, as after a pause of the server, and both get it.',
    source: 'https://github.com/RamaAditya49/titen/issues/24',
  },
  {
    id: 'expired-lease-kept',
    server: 'lock',
    what: 'An expired lease still blocks other owners.',
    trigger:
      'A lock is abandoned, as after a lost answer or release. Nobody can acquire it again, even after 30 s.',
    source: 'https://github.com/syncable-dev/memtrace-public/issues/20',
  },
  {
    id: 'expiry-timer-not-cancelled',
    server: 'lock',
    what: 'The expiry timer of a lock is not cancelled at its release, and later releases the lock of another owner.',
    trigger:
      'The server runs for 30 s after a grant. Another owner holds the same lock when the timer fires, and a third asks for it before that owner is done.',
    source: 'https://github.com/cozy/cozy-data-system/pull/159',
  },
  {
    id: 'expiry-stored-separately',
    server: 'lock',
    what: 'The owner of a lock and its expiry are stored in two writes: by the client in the report, and by the server here.',
    trigger:
      'The server is killed or loses power between the two writes, and no release from that owner reaches it afterwards. Nobody can acquire the lock again, even after 30 s.',
    source: 'https://github.com/bbangert/beaker/pull/164',
  },
];
