import assert from 'node:assert/strict';

import { api } from '../runner/api.mjs';
import { waitFor } from '../runner/wait.mjs';

/** Evicts a pod as a drain does, which the disruption budget may refuse for a while. */
async function evict(release, name) {
  const eviction = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name } };
  await waitFor(`the eviction of ${name}`, () =>
    api('POST', `${release.path('pods')}/${name}/eviction`, eviction),
  );
}

async function assertNoRestart(release) {
  for (const { metadata, status } of await release.pods())
    assert.equal(status.containerStatuses[0].restartCount, 0, `the server of ${metadata.name} was restarted`);
}

export const scale = {
  name: 'scale',
  promises: ['available'],
  async run(release) {
    await release.install();
    const writer = await release.startWriter();
    await release.upgrade({ replicas: 5 });
    await release.upgrade({ replicas: 3 });
    await evict(release, await release.leader());
    await writer.untilProgress();
    await release.untilHealthy();
    // The two pods come back with the volumes of members that were removed.
    await release.upgrade({ replicas: 5 });
    await assertNoRestart(release);
    for (const replicas of [1, 3]) {
      await release.kubectl('scale', 'statefulset/seaworthy', `--replicas=${replicas}`);
      await release.untilHealthy();
    }
    // kubectl now owns the field `replicas`, while the Helm release still specifies five replicas.
    await release.helm('upgrade', 'seaworthy', 'docker/chart', '--reuse-values', '--force-conflicts');
    await release.untilHealthy();
    assert.equal((await release.pods()).length, 5);
  },
};
