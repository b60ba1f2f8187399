import { randomUUID } from 'node:crypto';
import { mkdir, rm } from 'node:fs/promises';

import { api, ignoreNotFound } from './api.mjs';

const VOLUMES = '/api/v1/persistentvolumes';
/** More volumes than any scenario claims. */
const SPARE = 12;

/** Acts as a volume provisioner: it deletes the volumes that were released, and creates empty volumes. */
export async function provideVolumes() {
  const { items } = await api('GET', VOLUMES);
  for (const { metadata, spec, status } of items) {
    if (status.phase !== 'Released' || metadata.deletionTimestamp !== undefined) continue;
    await api('DELETE', `${VOLUMES}/${metadata.name}`).catch(ignoreNotFound);
    await rm(spec.local.path, { recursive: true, force: true });
  }
  const available = items.filter(({ status }) => status.phase === 'Available').length;
  for (let count = available; count < SPARE; count++) await createVolume();
}

async function createVolume() {
  const name = `volume-${randomUUID().slice(0, 8)}`;
  const path = `/var/lib/volumes/${name}`;
  await mkdir(path, { recursive: true });
  const anyNode = { matchExpressions: [{ key: 'kubernetes.io/hostname', operator: 'Exists' }] };
  await api('POST', VOLUMES, {
    metadata: { name },
    spec: {
      capacity: { storage: '100Gi' },
      accessModes: ['ReadWriteOnce'],
      local: { path },
      nodeAffinity: { required: { nodeSelectorTerms: [anyNode] } },
    },
  });
}
