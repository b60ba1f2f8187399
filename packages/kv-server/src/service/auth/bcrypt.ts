// eslint-disable-next-line no-restricted-imports -- reads the code of a library, as an import would
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { Worker } from 'node:worker_threads';

declare const SEAWORTHY_BCRYPT_SOURCE: string | undefined;

/**
 * The highest bcrypt cost that is accepted. Each increment doubles the work, and a verification delays all other
 * logins. etcd's default is 10.
 */
const MAX_COST = 14;
const MIN_COST = 4;
const HASH = /^\$2[aby]\$(\d\d)\$[./A-Za-z0-9]{53}$/;

/** Why a password cannot be verified against `hash`; null if it is a bcrypt hash with an acceptable cost. */
export function whyUnusable(hash: string): string | null {
  const cost = Number(HASH.exec(hash)?.[1] ?? 0);
  if (cost < MIN_COST) return 'the password hash is not a bcrypt hash';
  return cost > MAX_COST ? `the password has the bcrypt cost ${cost}; the maximum is ${MAX_COST}` : null;
}

/**
 * Verifies a password against a bcrypt hash, as etcd does. The verification runs in a separate thread, because bcryptjs
 * yields only every 100 ms, which would delay heartbeats.
 */
export function fitsBcrypt(password: string, hash: string): Promise<boolean> {
  const program = `${librarySource()}
    const { parentPort, workerData } = require('node:worker_threads');
    parentPort.postMessage(module.exports.compareSync(workerData.password, workerData.hash));`;
  return new Promise((resolve, reject) => {
    new Worker(program, { eval: true, execArgv: [], env: {}, workerData: { password, hash } })
      .once('message', (fits) => resolve(fits === true))
      .once('error', reject)
      .once('exit', () => reject(new Error('the thread for bcrypt ended without a result')));
  });
}

/** In a bundle, the library's source is inlined here, because a thread cannot import from a bundle. */
function librarySource(): string {
  if (typeof SEAWORTHY_BCRYPT_SOURCE === 'string') return SEAWORTHY_BCRYPT_SOURCE;
  const require = createRequire(import.meta.url);
  return readFileSync(require.resolve('bcryptjs'), 'utf8');
}
