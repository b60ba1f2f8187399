import { join } from 'node:path';

import { inspectSurvivor } from '@seaworthy/replica/internal';
import { NodeFileSystem } from '@seaworthy/storage-fs/internal';
import { expect, it } from 'vitest';

import { ServerCluster } from '../../testing/server-cluster.ts';
import { cancelRecovery, recoverIfRequested, requestRecovery } from './deferred-recovery.ts';

it('a server carries out a requested recovery only if its log has not changed since the request', async ({
  onTestFinished,
}) => {
  const cluster = await ServerCluster.create();
  onTestFinished(() => cluster.close());
  await cluster.setMembers('n1', 'n2');
  await Promise.all(['n1', 'n2'].map((name) => cluster.start(name, { segmentBytes: 65_536 })));
  const { node } = await cluster.leader();
  await cluster.stop('n1', 'n2');
  const directory = join(cluster.directory, node?.id ?? '');
  const survivor = await inspectSurvivor(directory, new NodeFileSystem());

  await requestRecovery(survivor);
  expect(cancelRecovery(directory)).toBe(true);
  expect(await recoverIfRequested(directory)).toBeNull();

  await requestRecovery({ ...survivor, position: { ...survivor.position, index: 0 as never } });
  expect(await recoverIfRequested(directory)).toBe('outdated');

  await requestRecovery(survivor);
  expect(await recoverIfRequested(directory)).toMatchObject({ recovered: { kept: survivor.position } });
  expect(await recoverIfRequested(directory)).toBeNull();
  const { place } = await inspectSurvivor(directory, new NodeFileSystem());
  expect(place?.succeeds).toEqual({ identity: survivor.identity, ...survivor.position });
});
