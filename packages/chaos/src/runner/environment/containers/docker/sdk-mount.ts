// Gives containers their folders for the output of Antithesis' SDKs.
import { resolve } from 'node:path';

import { SDK_FILE, SDK_VARIABLE, type SdkOutput } from '../../logs/sdk-output.ts';
import { mountObstacle } from './check-engine.ts';

const TARGET = '/.seaworthy-assertions';

export const SDK_VARIABLES: Readonly<Record<string, string>> = { [SDK_VARIABLE]: `${TARGET}/${SDK_FILE}` };

/**
 * Chooses a folder that the engine can mount. An engine in a virtual machine may share the user's files with this
 * computer, but not the temporary folder.
 */
export async function openForContainers(output: SdkOutput, image: string, directory: string): Promise<void> {
  await output.open([undefined, resolve(directory)], async (folder) =>
    (await mountObstacle(image, folder)) === undefined
      ? undefined
      : "the engine can mount neither the temporary folder (TMPDIR) nor the run's folder",
  );
}

/** The mount in the short syntax. Under SELinux, `z` lets the container write to it. */
export function sdkVolume(folder: string): string {
  return `${folder}:${TARGET}:z`;
}

/** For `docker create`. They must follow the node's own variables, which are in `own`. */
export function sdkFlags(output: SdkOutput, node: string, own?: Readonly<Record<string, string>>): string[] {
  const folder = output.folderOf(node, own);
  if (folder === undefined) return [];
  return ['--volume', sdkVolume(folder), '--env', `${SDK_VARIABLE}=${SDK_VARIABLES[SDK_VARIABLE]}`];
}
