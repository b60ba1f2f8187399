import assert from 'node:assert/strict';

import { httpClient } from '../runner/clients.mjs';

/** Turns TLS on in a running cluster, in the two steps of docs/operating/kubernetes.md. */
export const tls = {
  name: 'tls',
  promises: ['available', 'noFailedRequest'],
  async run(release) {
    await release.install();
    const plainOptions = await release.clientOptions();
    const plain = await release.startWriter();
    await release.createTlsSecret();
    await release.upgrade({ tls: { enabled: true, existingSecret: 'seaworthy-tls', optional: true } });
    await plain.untilProgress();
    await plain.stop();

    await release.startWriter();
    await release.upgrade({ tls: { optional: false } });
    for (const { clientUrl } of await release.members()) assert.match(clientUrl, /^https:/);
    const unencrypted = httpClient(plainOptions, { keepAlive: false });
    await assert.rejects(unencrypted.write('unencrypted', ''), 'a write without TLS was accepted');
  },
};
