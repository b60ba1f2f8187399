import { lease } from './lease.ts';
import { primaryBackup } from './primary-backup.ts';
import { queue } from './queue.ts';
import { quorum } from './quorum.ts';
import { raft } from './raft.ts';
import { serve } from './rpc.ts';
import type { Methods, Settings } from './types.ts';

const SERVERS: Record<string, (settings: Settings) => Methods> = {
  raft,
  quorum,
  'primary-backup': primaryBackup,
  lease,
  queue,
};

const [name = '', json = ''] = process.argv.slice(2);
const settings = JSON.parse(json) as Settings;
const start = SERVERS[name];
const address = settings.addresses[settings.self];
if (!start || !address)
  throw new Error('The arguments must be the name of a server and its settings as JSON.');
serve(address, { ...start(settings), ping: () => true }, settings.bug);
