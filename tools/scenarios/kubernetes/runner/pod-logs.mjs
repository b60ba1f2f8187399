import { link, mkdir, readdir } from 'node:fs/promises';
import { join } from 'node:path';

const SOURCE = '/var/log/pods';
const KEPT = '/var/log/kubernetes/pods';

/**
 * The kubelet deletes a pod's logs together with the pod. This preserves the logs by making a hard link to each log
 * file, until the returned function is called.
 */
export function keepPodLogs() {
  const timer = setInterval(() => linkLogs().catch(() => undefined), 2000);
  return () => clearInterval(timer);
}

async function linkLogs() {
  await mkdir(KEPT, { recursive: true });
  const kept = new Set(await readdir(KEPT));
  for (const path of await readdir(SOURCE, { recursive: true })) {
    const name = path.replaceAll('/', '_');
    if (name.endsWith('.log') && !kept.has(name)) await link(join(SOURCE, path), join(KEPT, name));
  }
}
