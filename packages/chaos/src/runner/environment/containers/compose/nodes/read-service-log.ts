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
  // The stop saves the logs before it removes the containers.
  if (container === undefined) return await readFile(logFileOf(id), 'utf8').catch(() => '');
  return await readLogs(container.id);
}
