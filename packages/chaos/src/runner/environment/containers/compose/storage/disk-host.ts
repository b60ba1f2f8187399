import type { DiskHost, PlainDirectory } from '../../../controls/disk/node-disks.ts';
import { LOCAL_SHELL } from '../../../shell.ts';
import { besideContainer, containerTail } from '../../docker/container-disks.ts';
import { helperImage } from '../helper-image.ts';
import type { ComposeNode } from '../nodes/compose-node.ts';

/**
 * `node` is a function because the container does not exist yet. If the node has no disk of its own, faults reach only
 * `directory`, the path of its first volume.
 */
export function diskHostOf(node: () => ComposeNode, directory: string | undefined, runId: string): DiskHost {
  const plain = async (): Promise<PlainDirectory | undefined> =>
    directory === undefined
      ? undefined
      : { shell: besideContainer(node().container.name, await helperImage(), runId), directory };
  return {
    machine: LOCAL_SHELL,
    plain,
    pids: () => node().host.pids(),
    tail: (lines) => containerTail(node().container.name)(lines),
  };
}
