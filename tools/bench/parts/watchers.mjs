import { mkdtemp } from 'node:fs/promises';
import { join } from 'node:path';

import { median } from '@seaworthy/test-support';

import { watchedSystems } from '../watches/clients.mjs';
import { checkEvents, WARM_UP, watchByThousand } from '../watches/delivery.mjs';
import { Rounds } from './rounds.mjs';

const CHANGES = 200;

/** The first load of `tools:bench watches`, in alternating rounds. */
export async function measureWatchers({ directory, etcd, rounds }) {
  const systems = [];
  const measured = new Rounds();
  try {
    for (const { start, open, ...system } of watchedSystems(etcd)) {
      systems.push(system);
      system.client = await open(await start(await mkdtemp(join(directory, 'watches-'))));
      await checkEvents(system.client);
      system.watchers = await watchByThousand(system.client);
      await system.watchers.timeChanges(WARM_UP);
    }
    for (let round = 0; round < rounds; round++)
      for (const system of systems) {
        const ms = median(await system.watchers.timeChanges(CHANGES));
        measured.add('one change to 1,000 watchers', system, { ms });
      }
    return measured.rows();
  } finally {
    for (const { client, watchers } of systems) {
      watchers?.close();
      await client?.close();
    }
  }
}
