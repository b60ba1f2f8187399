import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';

import type { NodeDisks } from '../../../controls/disk/node-disks.ts';
import type { Caveat } from '../../../environment.ts';
import { volumeOptions } from '../../docker/container-disks.ts';
import { docker } from '../../docker/docker-cli.ts';
import { labelsOf } from '../../docker/labels.ts';
import type { ComposeProject } from '../compose-project.ts';
import type { Mount } from '../model/compose-model.ts';

const COPY_MS = 60_000;

/**
 * The volumes in which a node can keep data: the writable volumes that no other node mounts, and the volumes that only
 * its image declares. All of them are new and belong to the run; see `isolate-mounts.ts`.
 */
export function ownVolumes(project: ComposeProject, node: string, nodes: readonly string[]): Mount[] {
  const { services, volumes } = project.model;
  const mountsOf = (id: string): Mount[] =>
    (services[id]?.volumes ?? []).filter((mount) => typeof mount === 'object');
  const others = nodes.filter((id) => id !== node).flatMap(mountsOf);
  const isOwn = ({ type, source, read_only: isReadOnly }: Mount): boolean =>
    type === 'volume' &&
    isReadOnly !== true &&
    // A disk fault must not damage the program.
    !project.holdsInput(source) &&
    (!source || (!volumes?.[source]?.driver_opts && !others.some((other) => other.source === source)));
  const covered = [
    ...mountsOf(node).map(({ target }) => target),
    (services[node]?.['tmpfs'] as string | string[] | undefined) ?? [],
  ].flat();
  const implicit = Object.keys(project.imageOf(node).Volumes ?? {}).filter(
    (target) => !covered.some((each) => join(each.replace(/:.*/, ''), '/') === join(target, '/')),
  );
  return [...mountsOf(node).filter(isOwn), ...implicit.map((target) => ({ type: 'volume', target }))];
}

/** A change of version replaces the container, as `docker compose up` does. */
export function caveatOfNoVolume(service: string): Caveat {
  const text = `the service ${service} has no volume of its own, so a change of version discards the files in its container; if it stores data there, give it a volume, as in \`volumes: [/data]\``;
  return { text, doubts: 'nothing' };
}

/** The folder for one of a node's volumes is named after its path in the container. */
function folderName({ target }: Mount, index: number): string {
  return `${index + 1}${target.replaceAll(/[^\w.]+/g, '-')}`;
}

export async function copyVolumes(
  container: string,
  mounts: readonly Mount[],
  folder: string,
): Promise<void> {
  await mkdir(folder, { recursive: true });
  for (const [index, mount] of mounts.entries())
    await docker(['cp', `${container}:${mount.target}`, join(folder, folderName(mount, index))], {
      timeoutMs: COPY_MS,
    });
}

/** Moves a node's volumes to its disk, if it gets one. */
export async function moveToDisk(
  project: ComposeProject,
  disks: NodeDisks,
  {
    node,
    mounts,
    runId,
  }: { readonly node: string; readonly mounts: readonly Mount[]; readonly runId: string },
): Promise<void> {
  await disks.create(node);
  const dataDir = disks.dataDir(node);
  const service = project.model.services[node];
  if (dataDir === undefined || service === undefined) return;
  for (const [index, mount] of mounts.entries()) {
    const folder = join(dataDir, folderName(mount, index));
    await mkdir(folder);
    mount.source ||= `seaworthy-disk-${node}-${index}`;
    (project.model.volumes ??= {})[mount.source] = {
      labels: labelsOf(runId),
      driver_opts: volumeOptions(folder),
    };
    if (!service.volumes?.includes(mount)) (service.volumes ??= []).push(mount);
  }
}

/** Describes a `running` service that is not a node and has a node's volume mounted, if there is such a service. */
export function findSharedVolume(
  { model }: ComposeProject,
  byNode: ReadonlyMap<string, readonly Mount[]>,
  running: readonly string[],
): string | undefined {
  const sources = [...byNode.values()].flat().flatMap(({ source }) => source ?? []);
  const shares = (id: string): boolean =>
    (model.services[id]?.volumes ?? []).some(
      (mount) => typeof mount === 'object' && sources.includes(mount.source ?? ''),
    );
  const service = running.find((id) => !byNode.has(id) && shares(id));
  return service && `the service ${service} keeps a volume of a node mounted`;
}
