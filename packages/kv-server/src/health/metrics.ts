import {
  add,
  addCounter,
  addGauge,
  MetricRegistry,
  observeMember,
  type MemberMetricSources,
} from '@seaworthy/replica/internal';

import { usedBytes } from '../util/used-bytes.ts';
import { observeAsEtcd, type EtcdMetricSources } from './etcd-metrics.ts';
import type { LoopDelay } from './loop-delay.ts';

/** The sources that the metrics are read from at each scrape. */
export interface MetricSources extends EtcdMetricSources, Pick<MemberMetricSources, 'certificates'> {
  readonly loopDelay: LoopDelay;
  readonly native: { readonly connections: number };
  readonly apis: () => { readonly connections?: number; readonly turnedAway?: number } | null;
}

const MS_PER_SECOND = 1000;

/** Metrics that are read when they are scraped; docs/operating/monitoring.md#metrics lists them. */
export class Metrics {
  readonly #registry = new MetricRegistry();

  constructor(sources: MetricSources) {
    observeMember(this.#registry, sources);
    observeConditions(this.#registry, sources);
    observeService(this.#registry, sources);
    observeAsEtcd(this.#registry, sources);
    this.#observeProcess(sources);
  }

  /** All metrics in the text format of Prometheus, or in that of OpenMetrics. */
  toText(isOpenMetrics = false): string {
    return this.#registry.toText(isOpenMetrics);
  }

  #observeProcess({ loopDelay }: MetricSources): void {
    const delay = 'seaworthy_event_loop_delay_seconds';
    add(this.#registry, 'summary', delay, 'Event loop delay since the last scrape', (observe) => {
      for (const [quantile, ms] of loopDelay.take([0.5, 0.99, 1]))
        observe(ms / MS_PER_SECOND, { quantile: String(quantile) });
    });
    const gauge = (name: string, help: string, read: () => number): void =>
      addGauge(this.#registry, name, help, read);
    gauge('seaworthy_used_memory_bytes', 'Memory of objects and buffers', usedBytes);
    gauge('seaworthy_resident_memory_bytes', 'Resident memory of the process', () =>
      process.memoryUsage.rss(),
    );
    gauge('seaworthy_uptime_seconds', 'Time since the process started', () => process.uptime());
  }
}

function observeConditions(registry: MetricRegistry, { monitor }: MetricSources): void {
  const help = '1 while something needs an operator; /readyz?verbose says what to do';
  add(registry, 'gauge', 'seaworthy_condition', help, (observe) => {
    for (const { name, ok } of monitor.conditions?.all ?? []) observe(ok ? 0 : 1, { name });
  });
  const lag = 'Age of the oldest write that the archive may lack; absent without an archiver';
  add(registry, 'gauge', 'seaworthy_archive_lag_seconds', lag, (observe) => {
    const behindMs = monitor.archiveBehindMs();
    if (behindMs !== undefined) observe(behindMs / MS_PER_SECOND);
  });
}

function observeService(registry: MetricRegistry, sources: MetricSources): void {
  const { service, native, apis, stateMachine } = sources;
  add(registry, 'counter', 'seaworthy_requests_total', 'Requests, by operation', (observe) => {
    for (const [operation, count] of service.requests) observe(count, { operation });
  });
  add(registry, 'counter', 'seaworthy_refusals_total', 'Refused requests, by error code', (observe) => {
    for (const [code, count] of service.refusals) observe(count, { code });
  });
  addCounter(registry, 'seaworthy_connections_refused', 'Client connections refused at the limit', () => {
    return apis()?.turnedAway ?? 0;
  });
  addCounter(registry, 'seaworthy_readers_dropped', 'Connections and streams ended for unread output', () => {
    return service.memoryGuard.output.drops;
  });
  const gauge = (name: string, help: string, read: () => number | undefined): void =>
    addGauge(registry, `seaworthy_${name}`, help, read);
  gauge('in_flight', 'Open requests', () => service.inFlight);
  gauge('request_memory_bytes', 'Memory of open requests', () => service.memory.taken);
  gauge(
    'bulk_share',
    'Share of the time for bulk work; below 1 while it is throttled for light clients',
    () => service.bulkThrottle.share,
  );
  gauge('native_connections', 'Open client WebSockets', () => native.connections);
  gauge('connections', 'Open client connections', () => apis()?.connections);
  gauge('revision', 'Revision of the store', () => stateMachine.revision);
  gauge('keys', 'Keys in the store', () => stateMachine.keys);
  gauge('store_bytes', 'Memory of keys and values', () => stateMachine.heldBytes);
  gauge('live_bytes', 'Bytes of all keys and their values', () => stateMachine.liveBytes);
  gauge('quota_used_bytes', 'Bytes that count against the quota', () => stateMachine.store.quotaUsedBytes);
  gauge('quota_bytes', 'Limit of quota_used_bytes; 0 means no limit', () => stateMachine.quotaBytes);
  gauge('access_bytes', 'Memory of users, roles and tokens', () => stateMachine.access.bytes);
  gauge('history_bytes', 'Bytes kept of earlier revisions', () => stateMachine.store.historyBytes);
  gauge('compacted_revision', 'Oldest revision that can be read', () => stateMachine.store.since);
  gauge('sessions', 'Open sessions', () => stateMachine.sessions);
  gauge('leases', 'Leases', () => stateMachine.leases);
  gauge('watches', 'Open watches', () => service.watching);
}
