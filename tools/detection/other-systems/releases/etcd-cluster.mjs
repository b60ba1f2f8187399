// Code shared by the tests that run three members of the etcd on the PATH.
import example from '../../../../packages/chaos/examples/etcd.mjs';

export const { system } = example.definition;

/** Calls the JSON gateway of a member. */
export async function call(node, path, request, { signal, token } = {}) {
  const response = await fetch(`${node.url}/v3/${path}`, {
    method: 'POST',
    headers: token ? { authorization: token } : {},
    body: JSON.stringify(request),
    signal,
  });
  if (!response.ok) throw new Error(await response.text());
  return await response.json();
}

/** The range of all keys that begin with `folder/`. */
export const rangeOf = (folder) => ({ key: btoa(`${folder}/`), range_end: btoa(`${folder}0`) });

/** Performs an operation of the workload `set`, with one key for each element. */
export async function invokeOnSet(node, { f, key, value }, { lease, ...options }) {
  if (f === 'add') {
    await call(node, 'kv/put', { key: btoa(`${key}/${value}`), value: btoa(value), lease }, options);
    return { type: 'ok' };
  }
  const { kvs = [] } = await call(node, 'kv/range', rangeOf(key), options);
  return { type: 'ok', value: kvs.map((pair) => Number(atob(pair.value))) };
}
