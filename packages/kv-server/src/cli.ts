#!/usr/bin/env node
import { EXIT } from './commands/exit-codes.ts';

const USAGE = `Usage: seaworthy-server [run] [flags]     one node of a cluster
       seaworthy-server up [flags]        a local cluster, each node a process
       seaworthy-server inspect DIR       what a data directory holds, verified
       seaworthy-server recover DIR…      a new cluster of what is left when a majority is lost for good
       seaworthy-server restore FILE      a new cluster of a backup, or of a snapshot of etcd
       seaworthy-server certs DIR NODE…   certificates for servers and clients
       seaworthy-server <command> --help  the flags of a command
`;

/** Each command imports only what it needs: loading all modules takes longer than the start itself. */
async function main([command = 'run', ...rest]: readonly string[]): Promise<number> {
  if (command === 'run') return await (await import('./commands/run/run.ts')).run(rest);
  if (command === 'up') return await (await import('./commands/up/up.ts')).up(rest);
  if (command === 'inspect') return await (await import('./commands/inspect.ts')).inspect(rest);
  if (command === 'recover') return await (await import('./commands/recover/recover.ts')).recover(rest);
  if (command === 'restore') return await (await import('./commands/restore/restore.ts')).restore(rest);
  if (command === 'certs') return (await import('./commands/certs/certs.ts')).certs(rest);
  if (command === 'help') {
    process.stdout.write(USAGE);
    return EXIT.ok;
  }
  if (command.startsWith('-')) return await main(['run', command, ...rest]);
  process.stderr.write(`seaworthy-server: there is no command ${JSON.stringify(command)}\n${USAGE}`);
  return EXIT.configuration;
}

process.exit(await main(process.argv.slice(2)));
