import { fileURLToPath } from 'node:url';

import { prepareImage } from '../docker/image.ts';

/** The Dockerfile exists only in `src`, which is published beside `dist`. */
const FOLDER = fileURLToPath(
  new URL('../../../../../src/runner/environment/containers/compose/helper', import.meta.url),
);

let built: string | undefined;

/**
 * An image with a shell, `iptables` and `ip`, since the user's images may lack these tools. It is built on first use,
 * and kept until this process exits.
 */
export async function helperImage(): Promise<string> {
  built ??= await prepareImage({
    dockerfile: `${FOLDER}/Dockerfile`,
    context: FOLDER,
    target: 'network-helper',
  });
  return built;
}
