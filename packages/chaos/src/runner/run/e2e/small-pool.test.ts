import { expect, it } from 'vitest';

import { useVirtualTime } from '../../../util/virtual-time/use-virtual-time.test.support.ts';
import type { Client } from '../../clients/connection.ts';
import { workloads } from '../../workloads/workloads.ts';
import { runWorkload } from '../load/run-workload.test.support.ts';
import { MemoryStore } from '../testing/memory-store.test.support.ts';

useVirtualTime();

it("the final reads cover all keys of the transactions even if the client's pool is too small for all processes", async () => {
  const store = new MemoryStore('list-append');
  const connected = new Set<string>();
  const client: Client = ({ id }) => {
    if (connected.has(id)) throw new Error('the pool is exhausted');
    connected.add(id);
    return { invoke: (operation) => store.apply(operation), close: () => void connected.delete(id) };
  };
  const workload = workloads['list-append']({ writesPerKey: 2 });
  const { events, unread } = await runWorkload(workload, client, 400, { concurrency: 8 });
  expect(unread).toBe(0);
  expect(new Set(events.filter(({ final }) => final).map(({ type }) => type))).toEqual(
    new Set(['invoke', 'ok']),
  );
});
