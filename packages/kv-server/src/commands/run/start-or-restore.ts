import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';

import { systemClock } from '@seaworthy/core';
import type { Address } from '@seaworthy/replica/internal';
import type { Logger } from 'pino';

import { createHealthServer } from '../../api/listener/health-server.ts';
import type { Configuration } from '../../config/configuration.ts';
import { startServer, type KvServer } from '../../server/kv-server.ts';
import type { KvServerOptions } from '../../server/server-options.ts';
import { listenAt } from '../../util/listen.ts';
import { EXIT, ExitError } from '../exit-codes.ts';
import { isClockPastLimit } from '../restore/clock-check.ts';

/**
 * The files in the directory of a node without data. Without `identity`, the directory counts as empty, so
 * `identity` is removed first.
 */
const BLANK_FILES = ['identity', 'note', 'wal', 'snapshots', 'lock', 'lock.guard'];

type ServerOptions = KvServerOptions & Pick<Configuration, 'clusterId' | 'members' | 'restore'>;

/**
 * Starts a server. With `--restore-from`, the backup is restored only if this node would otherwise form a new, empty
 * cluster. By that point, the bootstrap has verified that none of the initial members has data, and has chosen this
 * node. The other nodes wait during the restore, as they would for any initial member that does not respond, and then
 * join.
 */
export async function startOrRestore(
  logger: Pick<Logger, 'info' | 'warn'>,
  { restore, ...options }: ServerOptions,
): Promise<KvServer> {
  if (restore === undefined) return await startServer(options);
  const { nodeId: name, dataDirectory: directory, clusterId: cluster, members } = options;
  const { hasUnfinished, restoreExitCode, RestoreMistake, restoreNode, UNFINISHED } =
    await import('../restore/restore-node.ts');
  if (hasUnfinished(directory)) await dropUnfinished(directory, UNFINISHED);
  const joined = await startUnlessFirst(options);
  const { file, keyFile, endsLeases } = restore;
  if (joined !== null) {
    logger.info({ file }, 'the cluster already exists, so --restore-from is ignored');
    return joined;
  }

  logger.info({ file }, 'no node has data: restoring the file of --restore-from');
  await whileAlive(options.listenHealth, async () => {
    // Fail instead of warning. The node would serve at once, so nobody could act on a warning in time.
    if (isClockPastLimit(systemClock.wallNow()))
      throw new RestoreMistake(
        'the clock of this machine would give revisions more than 14 digits; correct it, or run "seaworthy-server restore"',
      );
    const key = keyFile === undefined ? null : readFileSync(keyFile);
    await removeBlankFiles(directory);
    const node = { name, directory, cluster, names: [...members.keys()], isUnattended: true };
    const { summary, warnings } = await restoreNode({
      file,
      key,
      skip: 0,
      keepsAccess: true,
      endsLeases,
      node,
    });
    for (const warning of warnings) logger.warn(warning);
    logger.info({ file }, `restored ${summary}`);
  }).catch((error: unknown) => {
    throw new ExitError(restoreExitCode(error) ?? EXIT.internal, `cannot restore ${file}`, error);
  });
  return await startServer(options);
}

/**
 * Removes the files of an interrupted restore, which the storage would refuse as foreign. A restore moves
 * `identity` out of its staging folder last. So if `identity` is still there, the files beside the folder belong to
 * the restore, and no server has run on them.
 */
async function dropUnfinished(directory: string, folder: string): Promise<void> {
  const entries = readdirSync(directory);
  if (entries.includes('identity')) return;
  if (existsSync(join(directory, folder, 'identity'))) await removeBlankFiles(directory);
  else if (entries.some((entry) => BLANK_FILES.includes(entry))) return;
  await rm(join(directory, folder), { recursive: true });
}

async function removeBlankFiles(directory: string): Promise<void> {
  for (const entry of BLANK_FILES) await rm(join(directory, entry), { recursive: true, force: true });
}

/**
 * Resolves when the server belongs to a cluster. If the server would have formed a new cluster, stops it and
 * resolves with null.
 */
async function startUnlessFirst(options: KvServerOptions): Promise<KvServer | null> {
  const { promise: isFirst, resolve: setFirst } = Promise.withResolvers<boolean>();
  const { promise: hasLeader, resolve: onLeader } = Promise.withResolvers<void>();
  const onEvent: KvServerOptions['onEvent'] = (event) => {
    if (event.type === 'role' && event.leader !== null) onLeader();
    options.onEvent?.(event);
  };
  const server = await startServer({ ...options, onNewCluster: () => setFirst(true), onEvent });
  if (server.hasData) return server;
  // If the server ends before it is ready, `onFailure` reports the cause, so the rejection is ignored here.
  const settled = Promise.race([hasLeader, server.ready().catch(() => undefined)]);
  if (!(await Promise.race([isFirst, settled.then(() => false)]))) return server;
  await server.stop();
  return null;
}

/** Answers the liveness probe during `work`, which may take longer than an orchestrator waits. */
async function whileAlive(address: Address | undefined, work: () => Promise<void>): Promise<void> {
  if (address === undefined) return await work();
  const server = createHealthServer(({ url }) =>
    new URL(url).pathname.startsWith('/livez')
      ? Response.json({ ok: true })
      : Response.json({ code: 'busy', error: 'this server is restoring a backup' }, { status: 503 }),
  );
  await listenAt(server, address);
  try {
    await work();
  } finally {
    await new Promise((resolve) => server.close(resolve).closeAllConnections());
  }
}
