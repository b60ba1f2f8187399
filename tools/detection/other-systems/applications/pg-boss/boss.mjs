import { once } from 'node:events';

import pg from 'pg';
import PgBoss from 'pg-boss';

import { postgres } from '../shared/connections.mjs';
import { log, onShutdown } from '../shared/service.mjs';

export const pool = new pg.Pool(postgres).on('error', log);

// The maintenance task of pg-boss retries the jobs of a crashed worker. By default, it runs every two minutes.
export const boss = new PgBoss({ ...postgres, maintenanceIntervalSeconds: 5 }).on('error', log);
await boss.start();
onShutdown(() => Promise.all([once(boss, 'stopped'), boss.stop()]));
