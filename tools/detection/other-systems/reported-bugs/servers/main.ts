import type { ServerName } from '../reported-bug.ts';
import { startLock } from './lock.ts';
import { startOutbox } from './outbox.ts';
import { startPrimaryBackup } from './primary-backup.ts';
import type { Config, Handlers } from './protocol.ts';
import { startQuorum } from './quorum.ts';
import { startRaft } from './raft.ts';
import { serve } from './rpc.ts';

const STARTERS: Record<ServerName, (config: Config) => Handlers> = {
  raft: startRaft,
  quorum: startQuorum,
  'primary-backup': startPrimaryBackup,
  lock: startLock,
  outbox: startOutbox,
};

const [server, json] = process.argv.slice(2) as [ServerName, string];
const config = JSON.parse(json) as Config;
serve(config.addresses[config.index]!, STARTERS[server](config));
