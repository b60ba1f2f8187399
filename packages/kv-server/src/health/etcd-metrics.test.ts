import { doubling, Histogram } from '@seaworthy/replica/internal';
import { connect, constants, type ClientHttp2Stream } from 'node:http2';

import { until } from '@seaworthy/test-support';
import { expect, it, onTestFinished } from 'vitest';

import { putRequest, watchRequest } from '../api/etcd/messages.ts';
import { startAlone } from '../testing/server-cluster.ts';

it('a histogram counts a duration in the first bucket whose upper bound is at least that duration', () => {
  const histogram = new Histogram(doubling(0.001, 3));
  for (const ms of [0, 1, 1.5, 4, 4000]) histogram.observe(ms);
  expect(histogram.counts).toEqual([2, 1, 1, 1]);
  expect(histogram.sumSeconds).toBeCloseTo(4.0065, 6);
});

it('the server counts gRPC and gateway calls by method and status code, and measures the disk syncs that they cause', async () => {
  const server = await startAlone();
  const client = connect(server.clientUrl);
  onTestFinished(server.end);
  onTestFinished(() => client.destroy());
  const scrape = async (): Promise<string> => await (await fetch(`${server.clientUrl}/metrics`)).text();
  const valueOf = async (series: string): Promise<number> =>
    Number(new RegExp(`^${series}\\S* (.*)$`, 'm').exec(await scrape())?.[1]);
  const handled = (method: string, code: string): Promise<number> =>
    valueOf(`grpc_server_handled_total{grpc_code="${code}",grpc_method="${method}"`);
  const open = (path: string): ClientHttp2Stream =>
    client
      .request({ ':method': 'POST', ':path': `/etcdserverpb.${path}`, 'content-type': 'application/grpc' })
      .on('error', () => undefined)
      .resume();
  const call = (path: string, key: string): Promise<unknown> =>
    new Promise((resolve) =>
      open(path)
        .once('close', resolve)
        .end(putRequest.encodeFramed({ key: Buffer.from(key), value: Buffer.alloc(1000) })),
    );
  const post = (path: string, body: object, signal: AbortSignal | null = null): Promise<Response> =>
    fetch(`${server.clientUrl}/v3/${path}`, { method: 'POST', body: JSON.stringify(body), signal });

  const syncs = await valueOf('etcd_disk_wal_fsync_duration_seconds_count');
  await call('KV/Put', 'a');
  await call('KV/Put', '');
  await call('KV/Invented', 'a');
  await (await post('kv/put', { key: btoa('b') })).text();
  await (await post('kv/put', {})).text();
  expect([await handled('Put', 'OK'), await handled('Put', 'InvalidArgument')]).toEqual([2, 2]);
  expect(await valueOf('grpc_server_handling_seconds_bucket{grpc_method="Put"\\S*le=".Inf"')).toBe(4);
  expect(await valueOf('etcd_network_client_grpc_received_bytes_total')).toBe(2009);
  expect(await valueOf('etcd_network_client_grpc_sent_bytes_total')).toBeGreaterThan(10);
  expect(await valueOf('etcd_disk_wal_fsync_duration_seconds_count')).toBeGreaterThanOrEqual(syncs + 2);
  expect(await valueOf('etcd_server_proposals_pending')).toBe(0);
  expect(await scrape()).not.toContain('Invented');

  const watch = open('Watch/Watch');
  watch.write(watchRequest.encodeFramed({ create_request: { key: Buffer.from('a') } }));
  await new Promise((resolve) => watch.once('response', resolve));
  const abort = new AbortController();
  await post('watch', { create_request: { key: btoa('a') } }, abort.signal);
  expect(await valueOf('grpc_server_started_total{grpc_method="Watch"\\S*bidi_stream')).toBe(2);
  watch.close(constants.NGHTTP2_CANCEL);
  abort.abort();
  await until('both watches to end', async () => (await handled('Watch', 'Canceled')) === 2);

  await server.node?.takeSnapshot();
  expect(await valueOf('etcd_disk_backend_commit_duration_seconds_count')).toBeGreaterThan(0);
});
