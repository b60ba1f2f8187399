import { fileURLToPath } from 'node:url';

import { prepareImage } from '../docker/image.ts';

/** The Dockerfile exists only in `src`, which is published beside `dist`. */
const FOLDER = fileURLToPath(
  new URL('../../../../../src/runner/environment/containers/compose/helper', import.meta.url),
);

let built: string | undefined;

/** An image with a shell, `iptables` and `ip`, which the user's images need not have. It is built on first use, and kept for this process. */
export async function helperImage(): Promise<string> {
  built ??= await prepareImage({
    dockerfile: `${FOLDER}/Dockerfile`,
    context: FOLDER,
    target: 'network-helper',
  });
  return built;
}
