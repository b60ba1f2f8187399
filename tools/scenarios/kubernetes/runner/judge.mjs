import { LIBRARY } from './clients.mjs';

/** Far more than an election on a busy machine. */
const MAX_GAP_MS = 15_000;

/**
 * Returns a sentence for each promise that a scenario broke. Every scenario promises to lose no write. `promises` may
 * add `available`, which applies to the client library, and `noFailedRequest`, which applies to all clients.
 */
export function brokenPromises({ figures, lost }, promises = []) {
  const broken = [];
  if (lost.length > 0) broken.push(`${lost.length} acknowledged writes are lost, such as ${lost[0]}`);
  for (const { name, failures, gapMs } of figures) {
    if (promises.includes('noFailedRequest') && failures.length > 0)
      broken.push(`${name}: ${failures.length} requests failed`);
    if (promises.includes('available') && name === LIBRARY && gapMs > MAX_GAP_MS)
      broken.push(`${name}: no write was acknowledged for more than ${MAX_GAP_MS / 1000} s`);
  }
  return broken;
}
