import { readFile } from 'node:fs/promises';

import { readLogs } from '../../docker/save-logs.ts';
import type { ComposeProject } from '../compose-project.ts';

/** What the first replica of a service has printed so far. */
export async function readServiceLog(
  project: ComposeProject,
  service: string,
  logFileOf: (id: string) => string,
): Promise<string> {
  const id = project.firstReplicaOf(service);
  const container = (await project.containers()).find((each) => each.service === id);
  // A container's output is saved before the container is removed, at a change of version or at the stop.
  const saved = await readFile(logFileOf(id), 'utf8').catch(() => '');
  return container === undefined ? saved : saved + (await readLogs(container.id));
}
