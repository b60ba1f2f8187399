import { temporaryFolder } from '../../process/cleanup/temporary-folder.ts';
import type { DiskHost } from '../../controls/disk/node-disks.ts';
import type { Shell } from '../../shell.ts';
import { mountObstacle } from './check-engine.ts';
import { isEngineRemote } from './docker-cli.ts';
import { labelFlags } from './labels.ts';

/** Why containers cannot have disks of this computer; undefined if they can. */
export async function diskObstacle(image: string): Promise<string | undefined> {
  if (isEngineRemote()) return 'the Docker engine is on another machine';
  // The disks are created in this folder. If that is impossible, the later attempt to create one reports the reason.
  const folder = await temporaryFolder('seaworthy-probe-', '/var/tmp').catch(() => undefined);
  if (folder === undefined) return undefined;
  const obstacle = await mountObstacle(image, folder.path).finally(() => folder.remove());
  return (
    obstacle &&
    "the engine does not share this computer's /var/tmp, where the disks are made; use --env local as root on Linux"
  );
}

/**
 * The options of a local volume that is stored in `directory`. Unlike a bind mount, a volume gets its owner and its
 * first files from the image. The engine mounts the volume at each start of the container, so the container sees a disk
 * that has been remounted in the meantime.
 */
export function volumeOptions(directory: string): Readonly<Record<string, string>> {
  return { type: 'none', o: 'bind', device: directory };
}

/**
 * Returns a shell that runs programs as root in a separate container, which mounts the volumes of `container`. It works
 * even while `container` is stopped.
 */
export function besideContainer(container: string, image: string, runId: string): Shell {
  return ([program = '', ...args]) => [
    ...['docker', 'run', '--rm', '-i', ...labelFlags(runId), '--network', 'none', '--user', '0:0'],
    ...['--volumes-from', container, '--entrypoint', program, image, ...args],
  ];
}

export function containerTail(container: string): DiskHost['tail'] {
  return (lines) => ['docker', 'logs', '--tail', String(lines), container];
}
