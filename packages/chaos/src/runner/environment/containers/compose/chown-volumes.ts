import { docker } from '../docker/docker-cli.ts';
import { labelFlags } from '../docker/labels.ts';
import type { ComposeModel } from './compose-model.ts';
import { BIND_PREFIX } from './isolate-mounts.ts';

/**
 * Creates the volumes that stand in for the folders of a service with a numeric `user`, and gives them to that user. The file
 * relies on its folder being writable, but a new volume belongs to root or to the image's user.
 */
export async function chownVolumes(model: ComposeModel, runId: string, image: string): Promise<void> {
  const volumes = model.volumes ?? {};
  for (const { user = '', volumes: mounts = [] } of Object.values(model.services)) {
    if (!/^[1-9]\d*(:\d+)?$/.test(user)) continue;
    for (const mount of mounts) {
      if (typeof mount === 'string' || !mount.source?.startsWith(BIND_PREFIX)) continue;
      // The engine would copy the owner from the image.
      mount.volume = { nocopy: true };
      const name = `seaworthy-${runId}-${mount.source}`;
      const options = Object.entries(volumes[mount.source]?.driver_opts ?? {});
      const optionFlags = options.flatMap((option) => ['--opt', option.join('=')]);
      await docker(['volume', 'create', ...labelFlags(runId), ...optionFlags, name]);
      volumes[mount.source] = { name, external: true };
      const flags = ['--rm', '--network', 'none', ...labelFlags(runId), '--volume', `${name}:/volume`];
      await docker(['run', ...flags, '--entrypoint', 'chown', image, String(user), '/volume']);
    }
  }
}
