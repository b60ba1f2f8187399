import { execFileSync } from 'node:child_process';
import { copyFileSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { connect } from '@seaworthy/client';
import { freePorts, until } from '@seaworthy/test-support';
import { spawnProgram, startServers, stop } from '@seaworthy/test-support/servers';
import { expect, it } from 'vitest';

const path = (name) => fileURLToPath(new URL(`../../../${name}`, import.meta.url));
const hasPrometheus = () => {
  try {
    execFileSync('prometheus', ['--version'], { stdio: 'ignore' });
    return true;
  } catch {
    return false;
  }
};

const dashboard = JSON.parse(readFileSync(path('docker/monitoring/grafana-dashboard.json'), 'utf8'));
/** Each query selects a series only if a metric with etcd's name holds a plausible measurement. */
const ETCD_QUERIES = [
  'histogram_quantile(0.5, etcd_network_peer_round_trip_time_seconds_bucket{To=~"[0-9a-f]{16}"}) > 0',
  'rate(etcd_network_peer_sent_bytes_total{To!=""}[1m]) > 0',
  'rate(etcd_network_peer_received_bytes_total{From!=""}[1m]) > 0',
  'etcd_network_peer_sent_failures_total{To!=""}',
  'histogram_quantile(0.5, rate(etcd_disk_wal_fsync_duration_seconds_bucket[1m])) > 0',
  'etcd_server_proposals_applied_total > 1 and etcd_server_proposals_committed_total > 1',
  'grpc_server_started_total{grpc_method="Watch",grpc_type="bidi_stream"} == 0',
  'rate(process_cpu_seconds_total[1m]) > 0 and time() - process_start_time_seconds < 3600',
];
const queries = [
  ...dashboard.panels.flatMap(({ targets = [] }) => targets.map(({ expr }) => expr)),
  ...ETCD_QUERIES,
];

/** Writes a copy of the repository's Prometheus configuration, with the test's endpoints and shorter intervals. */
function configure(directory, endpoints) {
  copyFileSync(path('docker/monitoring/alerts.yml'), join(directory, 'alerts.yml'));
  const given = readFileSync(path('docker/monitoring/prometheus.yml'), 'utf8');
  const here = given
    .replace('15s', '1s\n  evaluation_interval: 1s')
    .replace(/targets: .*/, `targets: ${JSON.stringify(endpoints)}`);
  const file = join(directory, 'prometheus.yml');
  writeFileSync(file, here);
  return file;
}

it.skipIf(!hasPrometheus())(
  "Prometheus returns data for every query of the dashboard, and for etcd's metric names",
  async () => {
    const directory = mkdtempSync(join(tmpdir(), 'seaworthy-prometheus-'));
    const certs = join(directory, 'certs');
    execFileSync(process.execPath, [path('packages/kv-server/dist/cli.js'), 'certs', certs, 'node']);
    const flags = ['--tls-dir', join(certs, 'node'), '--tls-optional', '--max-store-bytes', '100000000'];
    const cluster = await startServers(directory, { nodes: 2, flags });
    // The nodes export the archive's lag only after an archiver has reported.
    const archive = join(directory, 'archive');
    mkdirSync(archive);
    const archiver = spawnProgram(process.execPath, [
      path('packages/client/dist/cli.js'),
      'backup',
      archive,
      '--continuous',
      '--endpoints',
      cluster.endpoints.join(','),
    ]);
    const [port] = await freePorts(1);
    const prometheus = spawnProgram('prometheus', [
      `--config.file=${configure(directory, cluster.endpoints)}`,
      `--storage.tsdb.path=${join(directory, 'prometheus')}`,
      `--web.listen-address=127.0.0.1:${port}`,
    ]);
    const kv = await connect({ endpoints: cluster.endpoints });
    const ask = async (question) => {
      const { status, data } = await (await fetch(`http://127.0.0.1:${port}/api/v1/${question}`)).json();
      expect([status, question]).toEqual(['success', question]);
      return data;
    };
    const answers = async (query) => {
      const here = query.replaceAll('$job', 'seaworthy').replaceAll('$__rate_interval', '1m');
      return (await ask(`query?query=${encodeURIComponent(here)}`)).result.length > 0;
    };
    try {
      await until('Prometheus to listen', () => ask('status/buildinfo'), { retryOnError: true });
      expect(queries.length).toBeGreaterThan(20);
      let unanswered = queries;
      await until(
        'all queries to be answered',
        async () => {
          await kv.put('key', 'value');
          await expect(kv.increment('key')).rejects.toMatchObject({ code: 'not_a_number' });
          const found = await Promise.all(unanswered.map(answers));
          unanswered = unanswered.filter((_, at) => !found[at]);
          return unanswered.length === 0;
        },
        { retryOnError: true },
      ).catch((error) => expect(unanswered, error.message).toEqual([]));
      const { groups } = await ask('rules');
      const health = groups.flatMap(({ rules }) => rules.map((rule) => rule.health));
      expect(health.length).toBeGreaterThan(5);
      expect(new Set(health)).toEqual(new Set(['ok']));
    } finally {
      await kv.close();
      await stop([prometheus, archiver]);
      await cluster.stop();
      rmSync(directory, { recursive: true });
    }
  },
);
