import assert from 'node:assert/strict';

import { inMib, MIB } from '@seaworthy/test-support';

import { fill, withGrpc } from './fill.mjs';

const LISTS = 10;
const VALUE_BYTES = 4096;

/**
 * Lists all keys several times at once. Together, the answers are as large as the node's memory, and the node must
 * still serve all of them.
 */
export async function lists({ cluster, say, mebibytes }) {
  const keys = Math.floor((mebibytes * MIB) / LISTS / VALUE_BYTES);
  await fill(cluster, { from: 0, to: keys, valueBytes: VALUE_BYTES });
  await say(`filled with ${inMib(keys * VALUE_BYTES)}`);
  const list = async (client) => assert.equal((await client.range()).entries.length, keys);
  const outcomes = await Promise.allSettled(
    Array.from({ length: LISTS }, () => withGrpc(cluster, 'n1', list)),
  );
  const failures = outcomes.filter(({ status }) => status === 'rejected');
  await say(`${LISTS - failures.length} of ${LISTS} concurrent lists succeeded`);
  if (failures.length > 0) throw failures[0].reason;
}
