import { getHeapStatistics } from 'node:v8';

import type { Cancel, Clock } from '@seaworthy/core';
import {
  type Certificates,
  type DigestMonitor,
  type Disk,
  every,
  type Warning,
} from '@seaworthy/replica/internal';
import type { DiskSpace } from '@seaworthy/storage-fs';

import type { Headroom } from '../admission/headroom.ts';
import type { KeyValueStore } from '../machine/keys/key-value-store.ts';
import type { KvStateMachine } from '../machine/kv-state-machine.ts';
import { memoryLimit } from '../util/memory-limit.ts';
import { residentBytes } from '../util/used-bytes.ts';

/** A warning condition that an operator should fix before it becomes a failure. */
export interface Condition {
  readonly name: string;
  readonly ok: boolean;
  /** A description of the problem and its remedy, or the text `well` if there is no problem. */
  readonly detail: string;
}

/** The usage of a resource, and its limit. */
export interface Share {
  readonly used: number;
  readonly limit: number;
}

export interface ConditionsOptions {
  readonly clock: Clock;
  readonly stateMachine: Pick<KvStateMachine, 'liveBytes' | 'quotaBytes' | 'alarms'> & {
    readonly store: Pick<KeyValueStore, 'quotaUsedBytes' | 'quotaCountsOverhead'>;
  };
  /**
   * Provides the amount of memory that the process may use. By default, the limit of its container applies, if there is
   * one.
   */
  readonly headroom?: Headroom;
  /** Null while the storage is not open. */
  readonly disk: () => Disk | null;
  /** Free and total disk space, in bytes; null if unknown. */
  readonly space: () => Promise<DiskSpace | null>;
  /** Finds a part of the data directory that was deleted. Resolves with null if nothing is missing. */
  readonly findMissing?: () => Promise<string | null>;
  /** Why lines of the audit log are being lost; null if they are not. */
  readonly auditFailure?: (() => string | null) | undefined;
  /** Describes the problem if one of the listed nodes belongs to another cluster. Returns null otherwise. */
  readonly rival?: () => string | null;
  /** Describes the problem if the protection of a port needs the operator. Returns null otherwise. */
  readonly protection?: () => string | null;
  readonly certificates: readonly Pick<Certificates, 'expiry' | 'revocationsEndAt' | 'trouble'>[];
  readonly digests: Pick<DigestMonitor, 'diverged'>;
  /** A description of the problem for each member that is too small to hold the data. */
  readonly smallMembers: () => readonly string[];
  /**
   * The members that committed entries which the cluster has since replaced. Each member is mapped to the index of the
   * first replaced entry.
   */
  readonly conflicts: () => ReadonlyMap<string, number>;
  readonly onWarning: (warning: Warning) => void;
  /** The memory usage and its limits. By default, they are taken from this process and its container. */
  readonly memory?: () => readonly Share[];
}

const CHECK_MS = 5_000;
const DAY_MS = 86_400_000;
/**
 * Hysteresis: a condition begins when the usage reaches the share `NEARLY` of its limit, and ends only when the usage
 * falls below `ENOUGH_AGAIN`.
 */
const NEARLY = 0.8;
const ENOUGH_AGAIN = 0.75;
/** A disk is nearly full when its free space is below both a tenth of its size and 4 GiB. */
const SMALL_SHARE = 0.1;
const MUCH_SPACE = 4 * 2 ** 30;
/** The free disk space that the log may need at any time. The next snapshot needs additional space. */
const LOG_SPACE = 256 * 2 ** 20;
const SPACE_AGAIN = 1.25;
const SLOW_SYNC_MS = 100;
const FAST_AGAIN_MS = 50;
/** A change this large is a clock step, not drift. */
const JUMP_MS = 1_000;
const JUMP_REPORTED_MS = 600_000;
const CERTIFICATE_DAYS = 21;

/**
 * Returns a description of the problem and its remedy, or null if there is no problem. `wasWrong` tells whether the
 * previous check found the problem, so that a check can use hysteresis to prevent flapping.
 */
type ConditionCheck = (wasWrong: boolean) => string | null;

/**
 * Checks the warning conditions periodically. Each is reported once when it begins, and once when it ends.
 */
export class Conditions {
  readonly #options: ConditionsOptions;
  readonly #checks: ReadonlyMap<string, ConditionCheck>;
  readonly #wrong = new Map<string, string>();
  readonly #cancel: Cancel;
  /** The offset of the wall clock from the monotonic clock. */
  #lead: number;
  #space: DiskSpace | null = null;
  #missing: string | null = null;
  #jump: { readonly ms: number; readonly at: number } | null = null;

  constructor(options: ConditionsOptions) {
    this.#options = options;
    const { clock } = options;
    this.#lead = clock.wallNow() - clock.monotonicNow();
    this.#checks = new Map<string, ConditionCheck>([
      ['disk-full', () => this.#checkDiskFull()],
      ['disk-space', (wasWrong) => this.#checkDiskSpace(wasWrong)],
      ['disk-slow', (wasWrong) => this.#checkSyncs(wasWrong)],
      ['memory', (wasWrong) => this.#checkMemory(wasWrong)],
      ['quota', (wasWrong) => this.#checkQuota(wasWrong)],
      ['small-member', () => this.#checkSmallMembers()],
      ['clock', () => this.#checkClock()],
      ['certificates', () => this.#checkCertificates()],
      ['diverged', () => this.#checkDigests()],
      ['lost-writes', () => this.#checkConflicts()],
      ['alarm', () => this.#checkAlarms()],
      ['data-directory', () => this.#checkDirectory()],
      ['audit-log', () => this.#checkAuditLog()],
      ['rival-cluster', () => options.rival?.() ?? null],
      ['protection', () => options.protection?.() ?? null],
    ]);
    this.#examineDisk();
    this.#cancel = every(clock, CHECK_MS, () => this.check());
  }

  get all(): readonly Condition[] {
    return [...this.#checks.keys()].map((name) => {
      const wrong = this.#wrong.get(name);
      return { name, ok: wrong === undefined, detail: wrong ?? 'well' };
    });
  }

  isWrong(name: string): boolean {
    return this.#wrong.has(name);
  }

  stop(): void {
    this.#cancel();
  }

  /** Examines the disk in the background. The next check uses the result. */
  #examineDisk(): void {
    this.#options.space().then(
      (space) => (this.#space = space),
      () => (this.#space = null),
    );
    this.#options.findMissing?.().then(
      (missing) => (this.#missing = missing),
      () => undefined,
    );
  }

  /** Checks all conditions now. */
  check(): void {
    const { onWarning } = this.#options;
    for (const [name, check] of this.#checks) {
      const before = this.#wrong.get(name);
      const wrong = check(before !== undefined);
      if (wrong === null) this.#wrong.delete(name);
      else this.#wrong.set(name, wrong);
      if ((wrong === null) === (before === undefined)) continue;
      onWarning({ component: 'server', code: name, message: wrong ?? `${name}: this condition has ended` });
    }
    this.#examineDisk();
  }

  #checkDirectory(): string | null {
    if (this.#missing === null) return null;
    return `${this.#missing} was deleted or moved, so this node will lose its data when it stops. Take a backup now. Then start it with an empty --data-dir to rejoin its cluster, or restore the backup if it is the only member`;
  }

  #checkAuditLog(): string | null {
    const why = this.#options.auditFailure?.() ?? null;
    if (why === null) return null;
    return `the audit log cannot be written (${why}), so requests go unrecorded. Free space on the disk of --audit-log, or send SIGHUP to open the file again`;
  }

  #checkDiskFull(): string | null {
    if (this.#options.disk()?.isFull !== true) return null;
    return 'there is no disk space or file descriptor for the log, so writes are refused. Free space on the disk of --data-dir, or raise ulimit -n';
  }

  #checkDiskSpace(wasWrong: boolean): string | null {
    if (this.#space === null) return null;
    const { free, total } = this.#space;
    const { liveBytes } = this.#options.stateMachine;
    const enough = Math.max(Math.min(total * SMALL_SHARE, MUCH_SPACE), liveBytes + LOG_SPACE);
    if (free >= enough * (wasWrong ? SPACE_AGAIN : 1)) return null;
    return `the disk of --data-dir has ${Math.floor(free / 2 ** 20)} of ${Math.floor(total / 2 ** 20)} MiB left. When it is full, writes are refused: free space, or use a larger disk`;
  }

  #checkSyncs(wasWrong: boolean): string | null {
    const syncMs = this.#options.disk()?.syncMs ?? 0;
    if (syncMs < (wasWrong ? FAST_AGAIN_MS : SLOW_SYNC_MS)) return null;
    return `the disk takes ${Math.round(syncMs)} ms to make a write durable, and every write waits for it. Use a faster disk, or one that the node has to itself`;
  }

  #checkMemory(wasWrong: boolean): string | null {
    for (const share of this.#options.memory?.() ?? memoryOfProcess(this.#options))
      if (isNearlyAll(share, wasWrong))
        return `the process uses ${inWords(share)} of memory. It will be killed if it reaches the limit: give it more memory, delete keys, or lower --history-bytes`;
    return null;
  }

  #checkQuota(wasWrong: boolean): string | null {
    const { store, quotaBytes: limit } = this.#options.stateMachine;
    const used = store.quotaUsedBytes;
    if (!isNearlyAll({ used, limit }, wasWrong)) return null;
    if (store.quotaCountsOverhead)
      return `keys, values and leases use ${inWords({ used, limit })} of the quota, which follows from the memory of the smallest member. At 100 %, writes that add data are refused: delete keys, give every member more memory, or set --max-store-bytes`;
    return `keys and values use ${inWords({ used, limit })} of --max-store-bytes. At 100 %, writes that add data are refused: delete keys, or raise the limit`;
  }

  #checkSmallMembers(): string | null {
    const problems = this.#options.smallMembers();
    if (problems.length === 0) return null;
    return `${problems.join('. ')}, or remove it. The quota ignores a member that is too small, so that member may run out of memory`;
  }

  #checkClock(): string | null {
    const { clock } = this.#options;
    const now = clock.monotonicNow();
    const lead = clock.wallNow() - now;
    if (Math.abs(lead - this.#lead) >= JUMP_MS) this.#jump = { ms: Math.round(lead - this.#lead), at: now };
    this.#lead = lead;
    if (this.#jump === null || now - this.#jump.at > JUMP_REPORTED_MS) return null;
    return `the time of day jumped by ${this.#jump.ms} ms. Data and leases are not affected, but logs and certificates are: synchronize the clock with a time service (NTP)`;
  }

  #checkDigests(): string | null {
    const all = [...this.#options.digests.diverged];
    if (all.length === 0) return null;
    const names = all
      .map(([member]) => member)
      .sort()
      .join(', ');
    const index = Math.min(...all.map(([, one]) => one.index));
    const agreedAt = Math.min(...all.map(([, one]) => one.agreedAt));
    const when = `first seen at index ${index}${agreedAt === 0 ? '' : `, last equal at ${agreedAt}`}`;
    if (all.every(([, one]) => one.isOutvoted))
      return `the data of ${names} differs from that of the majority (${when}), so its answers may be wrong. Stop ${names}, move its --data-dir aside, and start it again: it rejoins with the data of the others`;
    return `the data of ${names} differs (${when}), and no majority agrees. Start the members that are down, and delete nothing until you know which is right`;
  }

  #checkConflicts(): string | null {
    const conflicts = this.#options.conflicts();
    if (conflicts.size === 0) return null;
    const names = [...conflicts.keys()].sort().join(', ');
    return `the cluster has lost acknowledged writes from index ${Math.min(...conflicts.values())} on, because a member voted with a disk that was rolled back. ${names} has them, and has stopped: keep a copy of its --data-dir, and see its log for the two ways to continue`;
  }

  #checkAlarms(): string | null {
    const kinds = new Set(this.#options.stateMachine.alarms.all.map(({ kind }) => kind));
    if (kinds.size === 0) return null;
    return `an operator has activated the alarm ${[...kinds].join(' and ')}, which refuses writes. To end it, run "etcdctl alarm disarm"`;
  }

  #checkCertificates(): string | null {
    const now = this.#options.clock.wallNow();
    for (const { expiry, revocationsEndAt, trouble } of this.#options.certificates) {
      if (trouble !== null) return trouble;
      const days = Math.floor((expiry.endsAt - now) / DAY_MS);
      const when = days < 0 ? 'has expired' : `expires in ${days} days`;
      if (days < CERTIFICATE_DAYS)
        return `the certificate ${expiry.what} ${when}. Replace the files in --tls-dir; the server reloads them automatically`;
      if (revocationsEndAt - now < DAY_MS)
        return `the list of revoked certificates ends at ${new Date(revocationsEndAt).toISOString()}, and every certificate of its authority is refused from then on. Replace ca.crl`;
    }
    return null;
  }
}

function isNearlyAll({ used, limit }: Share, wasWrong: boolean): boolean {
  return limit > 0 && used >= limit * (wasWrong ? ENOUGH_AGAIN : NEARLY);
}

function inWords({ used, limit }: Share): string {
  return `${Math.floor((used / limit) * 100)} % (${used} of ${limit} bytes)`;
}

/** A limit above this is more than any machine has, and means that there is no limit. */
const NO_LIMIT = 2 ** 50;

/**
 * The memory usage of the process and of its heap, with their limits. A server without the option `memoryBytes` does
 * not sample its memory. It is still killed at the limit of its container, so that limit is used instead.
 */
function memoryOfProcess({ headroom }: ConditionsOptions): readonly Share[] {
  const limit =
    headroom !== undefined && headroom.limitBytes < Infinity ? headroom.limitBytes : memoryLimit();
  const { used_heap_size: heap, heap_size_limit: heapLimit } = getHeapStatistics();
  const all = { used: headroom?.sample.chargedBytes || residentBytes(), limit: limit < NO_LIMIT ? limit : 0 };
  return [all, { used: heap, limit: heapLimit }];
}
