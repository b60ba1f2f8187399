// The places to which the benchmark archives.
import { randomBytes } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { devNull } from 'node:os';
import { join } from 'node:path';

import { startObjectStore } from '@seaworthy/test-support/servers';

/**
 * Each destination has a `name`, and the `pid` of its server if it has one. Its `newArchive` returns an unused
 * `location`, and the `keyFile` for it.
 */
export async function startDestinations(directory, withS3) {
  const keyFile = join(directory, 'key');
  await writeFile(keyFile, randomBytes(32).toString('hex'));
  let count = 0;
  const destination = (name, root, pid) => ({
    name,
    pid,
    newArchive: () => ({ location: `${root}/archive-${++count}`, keyFile }),
  });
  const local = destination('directory', directory);
  if (!withS3) return [local];
  const minio = await startObjectStore('minio', directory);
  useOnly(minio);
  return [local, destination('S3', `s3://${minio.bucket}`, minio.pid)];
}

/**
 * Points this process and its children at the store. The user's own settings are removed, because some of them take
 * precedence and would send the archives to a real bucket.
 */
function useOnly({ env }) {
  for (const name of Object.keys(process.env))
    if (name.startsWith('AWS_')) Reflect.deleteProperty(process.env, name);
  Object.assign(process.env, env, { AWS_CONFIG_FILE: devNull, AWS_SHARED_CREDENTIALS_FILE: devNull });
}
