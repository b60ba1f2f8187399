import type { SdkOutput } from '../../../logs/sdk-output.ts';
import { openForContainers, SDK_VARIABLES, sdkVolume } from '../../docker/sdk-mount.ts';
import { helperImage } from '../helper-image.ts';
import { escapeDollars, type ComposeModel } from '../model/compose-model.ts';

/** Gives every service, whether or not it is a node, a folder for the output of Antithesis' SDKs. */
export async function mountSdkOutput(
  model: ComposeModel,
  output: SdkOutput,
  directory: string,
): Promise<void> {
  await openForContainers(output, await helperImage(), directory);
  for (const [name, service] of Object.entries(model.services)) {
    // Compose prints the variables as a map, even if the file has a list.
    const own = service['environment'] as Record<string, unknown> | undefined;
    const folder = output.folderOf(name, own);
    if (folder === undefined) return;
    service['environment'] = { ...own, ...SDK_VARIABLES };
    service.volumes = [...(service.volumes ?? []), escapeDollars(sdkVolume(folder))];
  }
}
