import { randomBytes, randomUUID } from 'node:crypto';

import { inBatches, inParallel } from '../load/in-parallel.mjs';

const NAMESPACE = 'bench';
const PATH = `/api/v1/namespaces/${NAMESPACE}/configmaps`;
const DATA_BYTES = 2048;
const PAGE_OBJECTS = 500;
/** etcd takes 128 operations in a transaction. */
const BATCH = { size: 100, width: 4 };
const CREATORS = 16;

function configMap(number, metadata) {
  return {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name: `map-${String(number).padStart(9, '0')}`, namespace: NAMESPACE, ...metadata },
    data: { text: randomBytes(DATA_BYTES / 2).toString('hex') },
  };
}

export async function createThroughApi(ask, count) {
  await ask('/api/v1/namespaces', { metadata: { name: NAMESPACE } });
  await inParallel(count, CREATORS, (number) => ask(PATH, configMap(number)));
}

/** Much faster than the API server, which stores Protocol Buffers but also reads JSON. */
export function writeToStore(client, from, to) {
  const pairOf = (number) => {
    const object = configMap(number, { uid: randomUUID(), creationTimestamp: new Date() });
    return [`/registry/configmaps/${NAMESPACE}/${object.metadata.name}`, Buffer.from(JSON.stringify(object))];
  };
  return inBatches({ from, to, ...BATCH }, (numbers) => client.putAll(numbers.map(pairOf)));
}

/** Yields the objects of each page. */
export async function* listInPages(ask) {
  let token = '';
  do {
    const { items, metadata } = JSON.parse(
      await ask(`${PATH}?limit=${PAGE_OBJECTS}&continue=${encodeURIComponent(token)}`),
    );
    yield items;
    token = metadata.continue;
  } while (token);
}
