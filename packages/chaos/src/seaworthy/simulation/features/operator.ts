import { isSeaworthyError, type Client } from '@seaworthy/client';

import type { FeatureEvent } from '../plan.ts';
import { GUEST_RIGHTS } from './accounts.ts';
import type { Checks } from './checks.ts';
import { attempt, type Host } from './host.ts';
import { raceForLease } from './lease-race.ts';
import type { Rebuilder } from './rebuilder.ts';
import type { RunContext } from './run-context.ts';
import { HELD_PREFIX, NOTICE_KEY } from './store-client.ts';
import type { Workload } from './workload.ts';

/**
 * The deadline for refusing a watch. It is less than the 10 s after which a server sends progress to an idle watch,
 * because that would end a denied watch anyway.
 */
const REFUSAL_SECONDS = 7;

/** Takes backups and replaces the cluster. The optional methods are needed only by the events of simulated plans. */
export type Rebuilds = Pick<Rebuilder, 'backUp' | 'restore' | 'recover'> &
  Partial<Pick<Rebuilder, 'sampleBackups' | 'wipe'>>;

export interface OperatorOptions {
  readonly run: RunContext;
  readonly host: Host;
  readonly checks: Checks;
  readonly workload: Workload;
  readonly rebuilder: Rebuilds;
  /** A client with all permissions. */
  readonly root: Client;
  /** Connects as the user whose rights are taken away. */
  readonly connectGuest: () => Client;
}

/** Carries out the events of a plan, one after the other. */
export class Operator {
  readonly #options: OperatorOptions;
  /**
   * Whether a grant of permissions has failed with an unknown outcome. Such a grant may still take effect, and undo a
   * later revocation.
   */
  #isGrantPending = false;

  constructor(options: OperatorOptions) {
    this.#options = options;
  }

  async execute(events: readonly FeatureEvent[]): Promise<void> {
    const { run, host } = this.#options;
    for (const event of events.filter(({ atMs }) => atMs < run.plan.durationMs)) {
      await host.wait(event.atMs - host.nowMs);
      run.note(`event ${JSON.stringify(event)}`);
      await this.#execute(event);
    }
  }

  async #execute(event: FeatureEvent): Promise<void> {
    const { run, host, workload, rebuilder } = this.#options;
    switch (event.type) {
      case 'backup':
        return await rebuilder.backUp();
      case 'sample-backups':
        return await this.#sampleBackups();
      case 'wipe':
        return await rebuilder.wipe?.(event);
      case 'restore':
        return await rebuilder.restore(event);
      case 'recover':
        return await rebuilder.recover(event);
      case 'delete-locks':
        return await this.#deleteLocks(event.share);
      case 'revoke':
        return await this.#revoke();
      case 'grant':
        return await this.#grant();
      case 'quiet': {
        const untilMs = Math.min(event.atMs + event.forMs, run.plan.durationMs);
        run.exercised.quietMinutes += Math.max(0, Math.floor((untilMs - host.nowMs) / 60_000));
        return workload.keepQuiet(untilMs);
      }
    }
  }

  async #sampleBackups(): Promise<void> {
    const { run, checks, rebuilder } = this.#options;
    const due = checks.revisions.highest;
    for (const { id, revision, possiblyStale } of (await rebuilder.sampleBackups?.()) ?? []) {
      run.note(`backup ${id} holds revision ${revision}${possiblyStale ? ', possibly stale' : ''}`);
      if (revision < due && !possiblyStale)
        checks.violate(
          'backup-current',
          `backup ${id} is said to be current at revision ${revision}, but clients had seen ${due}`,
        );
    }
  }

  async #deleteLocks(share: number): Promise<void> {
    const { host, checks, root } = this.#options;
    const keys = await attempt(lockKeys(root));
    if (isSeaworthyError(keys)) return;
    for (const key of keys.filter(() => host.random.chance(share))) {
      checks.holders.deleting(key);
      if (!isSeaworthyError(await attempt(root.delete(key)))) checks.holders.deleted(key);
    }
  }

  async #revoke(): Promise<void> {
    const { host, checks, root } = this.#options;
    const error = await attempt(root.access.setRole('guest', []));
    if (isSeaworthyError(error)) return;
    if (!this.#isGrantPending) checks.watches.revokedAtMs ??= host.nowMs;
    const notice = await attempt(root.put(NOTICE_KEY, 'revoked'));
    if (!isSeaworthyError(notice)) host.spawn('the guest', () => this.#watchNotice(notice.revision));
  }

  /**
   * Starts a guest's watch at an existing change. No further change follows, so the server must end the watch without
   * being prompted by one.
   */
  async #watchNotice(since: number): Promise<void> {
    const { run, checks, connectGuest } = this.#options;
    await using guest = connectGuest();
    let isAnswered = false;
    checks.deadlines.expect({
      property: 'watch-not-silent',
      failure: `the watch of a guest without rights has neither delivered revision ${since} nor ended`,
      isMet: () => isAnswered,
      boundSeconds: REFUSAL_SECONDS,
    });
    const answer = await attempt(guest.watch({ key: NOTICE_KEY, since }).revisions().next());
    isAnswered = true;
    run.note(`the guest's watch of ${NOTICE_KEY}: ${isSeaworthyError(answer) ? answer.code : 'delivered'}`);
  }

  async #grant(): Promise<void> {
    const { run, checks, root, connectGuest } = this.#options;
    checks.watches.revokedAtMs = null;
    const error = await attempt(root.access.setRole('guest', GUEST_RIGHTS));
    this.#isGrantPending ||= isSeaworthyError(error) && error.outcome === 'unknown';
    await using guest = connectGuest();
    await raceForLease(run, root, guest);
  }
}

async function lockKeys(root: Client): Promise<readonly string[]> {
  const keys: string[] = [];
  for await (const { key } of root.list({ prefix: HELD_PREFIX, keysOnly: true })) keys.push(key);
  return keys;
}
