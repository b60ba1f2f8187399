import { connect } from '@seaworthy/client';
import { expect, it, onTestFinished } from 'vitest';

import {
  change,
  cluster,
  ProcessCluster,
  startReady,
  untilWhileRunning,
} from '../../testing/process-cluster.ts';

const memory = (mebibytes: number): string[] => ['--memory-bytes', String(mebibytes * 2 ** 20)];

it('a member with little memory lowers the quota only if the data still fits', async () => {
  const processCluster = await ProcessCluster.open();
  onTestFinished(() => processCluster.close());
  const [n1, n2, n3, learner, awaited] = await processCluster.machines('n1', 'n2', 'n3', 'n4', 'n5');
  const voters = [n1, n2, n3];
  await startReady(voters, ...cluster(...voters), ...memory(2048));
  const kv = await connect({ endpoints: voters.map(({ url }) => url), timeoutMs: 60_000 });
  onTestFinished(() => kv.close());
  const untilFound = (text: RegExp): Promise<unknown> =>
    untilWhileRunning(
      `doctor to say ${String(text)}`,
      async () => (await kv.examine()).find((finding) => text.test(finding.text)),
      ...voters,
    );
  const join = ['--join', n1.peers, '--join-as', 'learner'];

  await learner.start(...join, ...memory(256)).ready();
  await learner.kill();
  await untilFound(/of 8 MiB in use\. It is set by the memory of n4\.\./);

  await learner.start(...join, ...memory(2048)).ready();
  await untilFound(/of 548 MiB in use$/);
  for (let key = 0; key < 9; key++) await kv.put(`k${key}`, new Uint8Array(2 ** 20));
  await learner.kill();
  learner.start(...join, ...memory(256));
  await untilFound(/n4\.\.\w+ has too little memory: it allows a quota of 8 MiB, and the data take 10 MiB/);
  expect(await kv.examine()).not.toContainEqual(expect.objectContaining({ about: 'quota', level: 'note' }));
  await kv.put('more', new Uint8Array(2 ** 20));

  await learner.kill();
  await learner.empty();
  expect(await learner.start(...join, ...memory(256)).refusal()).toMatch(/^n4 has too little memory/);

  await change(n1, 'POST', '/v1/members', { address: awaited.peers, unstarted: true });
  expect(await awaited.start('--wait-to-be-added', ...memory(256)).refusal()).toMatch(
    /^n5 has too little memory/,
  );
});
