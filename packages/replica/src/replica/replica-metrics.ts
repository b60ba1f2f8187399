import type { DigestMonitor } from '../digest/digest-monitor.ts';
import type { Member } from '../node/member.ts';
import { LeaderChanges } from '../metrics/leader-changes.ts';
import { observeMember } from '../metrics/member-metrics.ts';
import { MetricRegistry } from '../metrics/metric-registry.ts';
import type { TimedLogStore } from '../metrics/timed-log-store.ts';
import type { Certificates } from '../tls/certificates.ts';

/** The sources of a replica's metrics, which are read only when a program asks for them. */
export class ReplicaMetrics {
  readonly leaderChanges = new LeaderChanges();
  readonly certificates: Certificates[] = [];
  /** Set once the storage is open. */
  log: TimedLogStore | null = null;
  readonly #member: Pick<Member<unknown>, 'node' | 'scrubber'>;
  readonly #digests: DigestMonitor;

  constructor(member: Pick<Member<unknown>, 'node' | 'scrubber'>, digests: DigestMonitor) {
    this.#member = member;
    this.#digests = digests;
  }

  toText(): string {
    const { leaderChanges, log, certificates } = this;
    const { node, scrubber } = this.#member;
    const registry = new MetricRegistry();
    observeMember(registry, {
      status: () => node?.status() ?? null,
      monitor: { leaderChanges, log, scrubber: () => scrubber, digests: this.#digests },
      certificates: () => certificates,
    });
    return registry.toText(false);
  }
}
