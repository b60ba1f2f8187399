import { fileURLToPath } from 'node:url';

import { prepareImage } from '../docker/image.ts';

/** `src` is published beside `dist`, and holds the only copy. */
const FOLDER = fileURLToPath(new URL('../../../src/environment/compose/helper', import.meta.url));

/** An image with a shell, `iptables` and `ip`, which the user's images need not have. It is built on first use. */
export async function helperImage(): Promise<string> {
  return await prepareImage({
    dockerfile: `${FOLDER}/Dockerfile`,
    context: FOLDER,
    target: 'network-helper',
  });
}
