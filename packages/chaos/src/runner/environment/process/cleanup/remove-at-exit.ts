import { resolve } from 'node:path';
import { fileURLToPath } from 'node:url';

import { thisOwner } from '../../containers/docker/owner.ts';
import { Child } from '../child.ts';
import { atProcessEnd } from './process-end.ts';
import { removeNow, type Resource } from './resource.ts';

const RUNS_FROM_SOURCE = import.meta.url.endsWith('.ts');
const WATCHDOG = fileURLToPath(new URL(`./watchdog.${RUNS_FROM_SOURCE ? 'ts' : 'js'}`, import.meta.url));

const resources = new Set<Resource>();
let watchdog: Child | undefined;
let cancelAtEnd: (() => void) | undefined;

/**
 * Removes a resource if this process ends first. The process does that itself if it can, and a watchdog process does it
 * after SIGKILL or a crash. Returns a function that cancels the removal, to be called once the resource has been
 * removed in the ordinary way.
 */
export function removeAtExit(resource: Resource): () => void {
  resources.add(resource);
  publish();
  return () => {
    if (resources.delete(resource)) publish();
  };
}

export function removeFolderAtExit(path: string): () => void {
  return removeAtExit({ kind: 'folder', path: resolve(path) });
}

function publish(): void {
  if (resources.size === 0) {
    cancelAtEnd?.();
    watchdog?.kill();
    cancelAtEnd = watchdog = undefined;
    return;
  }
  cancelAtEnd ??= atProcessEnd(() => void removeNow([...resources], thisOwner()));
  watchdog ??= startWatchdog();
  watchdog.write(`${JSON.stringify([...resources])}\n`);
}

function startWatchdog(): Child {
  const child = new Child([process.execPath, WATCHDOG, thisOwner()], {
    // The watchdog outlives the runner, so it must not keep the user's directory in use.
    cwd: import.meta.dirname,
    // Detach on Windows too, where the watchdog would otherwise be ended together with the runner.
    detached: true,
    stdio: ['pipe', 'ignore', 'ignore'],
    env: { ...process.env, NODE_OPTIONS: '' },
  });
  void child.ended.then((end) => {
    if (watchdog !== child) return;
    // The next change to the resources starts a new watchdog.
    watchdog = undefined;
    process.emitWarning(`the watchdog that cleans up after SIGKILL has ended: ${child.explain(end)}`);
  });
  return child.unref();
}
