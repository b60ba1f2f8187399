import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';

import { isReady } from '../runner/release.mjs';
import { waitFor } from '../runner/wait.mjs';

const isAlive = (pid) => existsSync(`/proc/${pid}`);

export const rollingUpdate = {
  name: 'rolling-update',
  promises: ['available', 'noFailedRequest'],
  async run(release) {
    await release.install();
    await release.startWriter();
    await release.upgrade({ image: { tag: release.images.next } });
  },
};

export const hungPod = {
  name: 'hung-pod',
  promises: ['available'],
  async run(release) {
    await release.install();
    await release.startWriter();
    // The controller replaces pods from the highest ordinal down, without checking the health of the pods with lower
    // ordinals.
    const [hung] = await release.processesOf(['seaworthy-0']);
    const healthy = await release.processesOf(['seaworthy-1', 'seaworthy-2']);
    process.kill(hung, 'SIGSTOP');
    await waitFor('the pod to be unready', async () => !isReady((await release.pods())[0]));
    await release.beginUpgrade({ image: { tag: release.images.next } });
    await waitFor(
      'the hung server to be ended',
      () => {
        if (!isAlive(hung)) return true;
        assert.ok(healthy.every(isAlive), 'a healthy server stopped while the majority needed it');
        return false;
      },
      { retryOnError: false },
    );
    await release.untilHealthy();
  },
};
