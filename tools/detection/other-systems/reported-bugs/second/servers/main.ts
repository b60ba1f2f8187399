// Usage: node BUNDLE SERVER SETTINGS, where SETTINGS is JSON.
import { lease } from './lease.ts';
import { serve } from './network.ts';
import { primaryBackup } from './primary-backup.ts';
import { queue } from './queue.ts';
import { quorum } from './quorum.ts';
import { raft } from './raft.ts';
import type { Methods, Settings } from './types.ts';

const servers: Record<string, (settings: Settings) => Methods> = {
  raft,
  quorum,
  'primary-backup': primaryBackup,
  lease,
  queue,
};

const [name = '', json = ''] = process.argv.slice(2);
const start = servers[name];
if (!start) throw new Error(`There is no server "${name}".`);
const settings = JSON.parse(json) as Settings;
const address = settings.addresses[settings.self];
if (!address) throw new Error('The settings have no address for this node.');
serve(address, start(settings));
