import { connect, type ClientHttp2Session, type IncomingHttpHeaders } from 'node:http2';

import { systemClock } from '@seaworthy/core';
import { SeededRandom } from '@seaworthy/core/testing';
import { until } from '@seaworthy/test-support';
import { expect, it, onTestFinished } from 'vitest';

import { startAlone } from '../../testing/server-cluster.ts';
import type { Field, MessageType } from '../grpc/message-type.ts';
import { GRPC } from '../grpc/status.ts';
import { createEtcdApi, type EtcdOptions } from './etcd-api.ts';

/** Methods that would lock the test out, or spend long hashing passwords. */
const LEFT_OUT = /AuthEnable|UserAdd|UserChangePassword/;
const VALUES = {
  bytes: ['', 'a', 'a', 'a/1', 'z', '\0', 'x'.repeat(65_537)].map((text) => Buffer.from(text)),
  string: ['', 'a', 'root', '\0', '__proto__'],
  int64: [0, 0, 1, 2, 30, -1, 2 ** 53 - 1, 2n ** 63n - 1n, -(2n ** 63n)],
  uint64: [0, 1, 2n ** 64n - 1n],
  uint32: [0, 1],
  bool: [false, false, true],
  enum: [0, 1, 2, 3, 4, 99],
} as const;

const random = new SeededRandom(1);
const below = (count: number): number => random.uint32() % count;

function draw({ fields }: MessageType, depth = 0): object {
  const one = ({ kind, type }: Field): unknown => {
    if (kind !== 'message') return VALUES[kind][below(VALUES[kind].length)];
    return type === undefined || depth > 3 ? {} : draw(type(), depth + 1);
  };
  const some = Object.entries(fields).filter(([name]) => name === 'key' || below(2) === 0);
  return Object.fromEntries(
    some.map(([name, field]) => [name, field.isList ? [one(field), one(field)] : one(field)]),
  );
}

it('every method answers unusual messages without an internal error, and no watch outlives its client', async () => {
  const server = await startAlone();
  const client: ClientHttp2Session = connect(server.clientUrl);
  onTestFinished(server.end);
  const internal: string[] = [];
  const methods = [...createEtcdApi({ clock: systemClock } as EtcdOptions).methods].filter(
    ([path]) => !LEFT_OUT.test(path),
  );
  for (let round = 0; round < 20; round++)
    for (const [path, method] of methods) {
      const call = client.request({ ':method': 'POST', ':path': path, 'content-type': 'application/grpc' });
      const hear = (headers: IncomingHttpHeaders): void => {
        if (Number(headers['grpc-status']) === GRPC.internal) internal.push(path);
      };
      call
        .on('response', hear)
        .on('trailers', hear)
        .on('error', () => undefined)
        .resume();
      const message = (): Buffer => method.request.encodeFramed(draw(method.request));
      if (below(2) === 0) call.write(message());
      call.end(message());
      if (method.kind === 'unary' && !method.isLongRunning)
        await new Promise((resolve) => call.once('close', resolve));
    }
  expect(internal).toEqual([]);
  const watches = async (): Promise<number> =>
    Number(/^seaworthy_watches (\d+)/m.exec(await (await fetch(`${server.clientUrl}/metrics`)).text())?.[1]);
  expect(await watches()).toBeGreaterThan(0);
  client.destroy();
  await until('all watches to end', watches, { accept: (found) => found === 0 });
});
