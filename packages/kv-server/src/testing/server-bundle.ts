import { copyFile } from 'node:fs/promises';

import { IS_BUILT } from '@seaworthy/test-support';

// @ts-expect-error: a plain script without types
import { bundleServer } from '../../bundle.mjs';

/**
 * Writes the server as a single file. If the bundle has just been built, it is copied. Otherwise, the sources are
 * bundled anew.
 */
export async function writeServerBundle(file: string): Promise<void> {
  if (IS_BUILT) await copyFile(new URL('../../bundle/seaworthy-server.mjs', import.meta.url), file);
  else await (bundleServer as (outfile: string) => Promise<void>)(file);
}
