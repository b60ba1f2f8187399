import { ElectionCheck } from './election-check.ts';
import { HolderCheck } from './holder-check.ts';
import { LivenessCheck } from './liveness-check.ts';
import type { MirrorCheck } from './mirror-check.ts';
import { MonotonicIdCheck } from './monotonic-id-check.ts';
import type { Violate } from './properties.ts';
import { WatchCheck } from './watch-check.ts';
import { WriteCheck } from './write-check.ts';

/** All checks of a feature run. They see only client responses and operator actions, never server state. */
export class Checks {
  readonly violate: Violate;
  readonly deadlines: LivenessCheck;
  readonly revisions: MonotonicIdCheck;
  readonly leaseIds: MonotonicIdCheck;
  readonly sessionIds: MonotonicIdCheck;
  readonly writes: WriteCheck;
  readonly holders: HolderCheck;
  readonly elections: ElectionCheck;
  readonly watches: WatchCheck;
  /** One check for each mirror, added once the mirror has read its keys. */
  readonly mirrors: MirrorCheck[] = [];
  /** For each writer, how many of its writes were acknowledged or failed for good. */
  readonly #answers = new Map<string, number>();
  #cluster = 0;

  constructor(boundSeconds: number, violate: Violate) {
    this.violate = violate;
    this.deadlines = new LivenessCheck(boundSeconds, violate);
    this.revisions = new MonotonicIdCheck('revision', violate);
    this.leaseIds = new MonotonicIdCheck('lease id', violate);
    this.sessionIds = new MonotonicIdCheck('session id', violate);
    this.writes = new WriteCheck(this.revisions, violate);
    this.holders = new HolderCheck(this.deadlines, violate);
    this.elections = new ElectionCheck(violate);
    this.watches = new WatchCheck(this.deadlines, violate);
  }

  /** The number of the current cluster. It grows with every restore, recovery and wipe. */
  get cluster(): number {
    return this.#cluster;
  }

  /** A write of `client` was acknowledged, or failed with a non-retryable error. */
  answered(client: string): void {
    this.#answers.set(client, (this.#answers.get(client) ?? 0) + 1);
  }

  /** Called when the old cluster is gone, its last answers have arrived, and the new cluster is about to start. */
  onNewCluster(nowMs: number, isEmpty = false): void {
    this.#cluster++;
    if (isEmpty)
      for (const check of [this.revisions, this.leaseIds, this.sessionIds, this.holders, this.elections])
        check.onEmptyCluster();
    this.writes.onNewCluster();
    this.holders.onNewCluster();
    this.watches.onNewCluster(nowMs);
    for (const mirror of this.mirrors) mirror.onNewCluster();
    for (const [client, answers] of this.#answers)
      this.deadlines.expect({
        property: 'new-cluster-noticed',
        failure: `${client} has neither written to the new cluster nor got a final error`,
        isMet: () => this.#answers.get(client) !== answers,
      });
  }
}
