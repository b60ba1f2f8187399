import { execFile } from 'node:child_process';
import { dirname } from 'node:path';
import { promisify } from 'node:util';

import { etcdVersion, startEtcd } from '@seaworthy/test-support/servers';

import { withEtcdTarget } from './seaworthy.mjs';

const run = promisify(execFile);

/**
 * Finds the etcd to compare with, and the etcdctl next to it. Returns undefined if no program was named and etcd is not
 * installed.
 */
export async function findEtcd(named) {
  const program = named ?? 'etcd';
  const version = await etcdVersion(program);
  if (version === undefined && named !== undefined) throw new Error(`--etcd: ${named} cannot be run`);
  if (version === undefined) return undefined;
  const label = `etcd ${version}`;
  const start = async (directory, options) =>
    withEtcdTarget({ ...(await startEtcd(directory, { ...options, program })), name: 'etcd', label });
  const beside = program.includes('/') ? await findEtcdctl(`${dirname(program)}/etcdctl`) : undefined;
  return { name: 'etcd', program, version, label, start, etcdctl: beside ?? (await findEtcdctl('etcdctl')) };
}

async function findEtcdctl(program) {
  const printed = await run(program, ['version']).catch(() => undefined);
  return printed && { program, label: printed.stdout.split('\n')[0].replace(' version:', '') };
}
