import { rmSync } from 'node:fs';

import { dockerNow } from '../../containers/docker/docker-cli.ts';
import { removeRunNow } from '../../containers/docker/labels.ts';
import { ProcessTree, type TreeRecord } from '../process-tree.ts';
import { runCommandSync } from '../run-command.ts';

/** Something that must not outlive the runner, as plain data, so that the watchdog can remove it too. */
export type Resource =
  | { readonly kind: 'processes'; readonly tree: TreeRecord }
  /** `argv` removes it, and prints something if it was there. */
  | { readonly kind: 'disk'; readonly argv: readonly string[] }
  | { readonly kind: 'containers'; readonly runId: string }
  | { readonly kind: 'tag'; readonly tag: string }
  | { readonly kind: 'folder'; readonly path: string };

/**
 * The order of removal. Disks come before containers, because a container cannot exit while its disk is frozen. Folders
 * are last, because processes and containers write to them.
 */
const ORDER: readonly Resource['kind'][] = ['processes', 'disk', 'containers', 'tag', 'folder'];

/**
 * Removes the resources of the runner `owner` synchronously, for a process that is about to exit. Returns whether anything was
 * still there or could not be removed.
 */
export function removeNow(resources: readonly Resource[], owner: string): boolean {
  const ordered = ORDER.flatMap((kind) => resources.filter((resource) => resource.kind === kind));
  return ordered.map((resource) => remove(resource, owner)).includes(true);
}

function remove(resource: Resource, owner: string): boolean {
  try {
    switch (resource.kind) {
      case 'processes':
        return new ProcessTree(resource.tree).killNow();
      case 'disk': {
        const { code, stdout } = runCommandSync(resource.argv, { timeoutMs: 20_000 });
        return code !== 0 || stdout !== '';
      }
      case 'containers':
        return removeRunNow(resource.runId, owner);
      case 'tag':
        return dockerNow(['image', 'rm', resource.tag]) !== '';
      case 'folder':
        rmSync(resource.path, { recursive: true, force: true });
        return false;
    }
  } catch {
    // One failure must not keep the other resources from being removed.
    return true;
  }
}
