import { docker, dockerNow, dockerQuietly, lines } from './docker-cli.ts';
import { removeLeftoverTags } from './image-tags.ts';
import { hasEnded, thisOwner } from './owner.ts';

const RUN = 'seaworthy.chaos';
/**
 * The label whose value is `OWNER/RUN_ID`. Objects are removed by this label and not by the run id alone, since two
 * runners may be given the same run id.
 */
const OWNER = 'seaworthy.chaos.owner';

/**
 * Finds the values of the owner label in a list of labels. The list has the form `a=b,c=d`, or `map[a:b c:d]` if
 * Podman's own command printed it.
 */
const OWNER_VALUES = /(?<=seaworthy\.chaos\.owner[=:])[^\s,\]]+/g;

/** In the order of removal. */
const KINDS = [
  { list: ['ps', '-a'], remove: ['rm', '-f', '-v'] },
  { list: ['network', 'ls'], remove: ['network', 'rm'] },
  { list: ['volume', 'ls'], remove: ['volume', 'rm'] },
] as const;

/** The labels of every container, network and named volume of a run. */
export function labelsOf(runId: string): Record<string, string> {
  return { [RUN]: runId, [OWNER]: `${thisOwner()}/${runId}` };
}

export function labelFlags(runId: string): string[] {
  return Object.entries(labelsOf(runId)).flatMap(([name, value]) => ['--label', `${name}=${value}`]);
}

/** Removes the containers of a run with their volumes, and its networks. */
export async function removeRun(runId: string, owner = thisOwner()): Promise<void> {
  for (const { list, remove } of removalsOf(runId, owner)) {
    const found = lines(await docker(list));
    if (found.length > 0) await docker([...remove, ...found]);
  }
}

/** Like {@link removeRun}, for a process that is about to exit. Returns whether there was anything to remove. */
export function removeRunNow(runId: string, owner: string): boolean {
  return removalsOf(runId, owner)
    .map(({ list, remove }) => {
      const found = lines(dockerNow(list));
      if (found.length > 0) dockerNow([...remove, ...found]);
      return found.length > 0;
    })
    .includes(true);
}

/** Removes what is left of runs whose process has certainly ended; returns the ids of those runs. */
export async function removeLeftovers(): Promise<string[]> {
  const format = ['--filter', `label=${OWNER}`, '--format', '{{.Labels}}'];
  const found = await Promise.all(KINDS.map(({ list }) => dockerQuietly([...list, ...format])));
  const runs: string[] = [];
  for (const label of new Set(found.join('\n').match(OWNER_VALUES))) {
    const [, owner = '', runId = ''] = /^(.*?)\/(.*)$/.exec(label) ?? [];
    if (!hasEnded(owner)) continue;
    // The watchdog of such a run may be removing it right now, and the engine refuses a second removal.
    await removeRun(runId, owner).catch(() => undefined);
    runs.push(runId);
  }
  await removeLeftoverTags();
  return runs;
}

/** The name of the run's copy of a compose project. */
export function projectName(runId: string): string {
  return `seaworthy-${runId.toLowerCase().replace(/[^a-z0-9-]/g, '-')}`;
}

/** The commands that list and remove the objects of a run, in the order in which they must be run. */
function removalsOf(runId: string, owner: string): Record<'list' | 'remove', readonly string[]>[] {
  const of = ({ list, remove }: (typeof KINDS)[number], ...labels: string[]) => ({
    list: [...list, '-q', ...labels.flatMap((label) => ['--filter', `label=${label}`])],
    remove,
  });
  // Compose does not give a service's labels to the containers of its `pre_start`.
  const hooks = of(KINDS[0], `com.docker.compose.project=${projectName(runId)}`, 'com.docker.compose.hook');
  return [hooks, ...KINDS.map((kind) => of(kind, `${OWNER}=${owner}/${runId}`))];
}
