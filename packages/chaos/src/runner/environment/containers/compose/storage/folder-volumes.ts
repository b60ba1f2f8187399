// The volumes that replace the user's writable folders. A helper container fills them, because it can preserve the
// owners of the files. Volumes are used because the engine can remove files that a service writes as root.
import { ChaosError, messageOf } from '../../../../../errors.ts';
import { LOCAL_SHELL, runIn } from '../../../shell.ts';
import { docker, dockerQuietly, lines } from '../../docker/docker-cli.ts';
import { labelFlags } from '../../docker/labels.ts';
import type { ComposeModel } from '../model/compose-model.ts';
import { isEmpty, type FolderContents } from './folder-contents.ts';

const COPY_MS = 300_000;
const SHOWN_FILES = 5;
/**
 * Exit code 1 of tar is tolerated. It means that a file changed during the copy, which can happen while the user's own
 * project is running.
 */
const COPY = `{ tar -c -C /folder --ignore-failed-read --no-recursion --null -T - "$@" || [ $? = 1 ]; } |
  tar -x -p --numeric-owner -C /volume`;
/**
 * Makes the folders writable for everyone, since an entry point may switch to any user. Files keep their modes, because
 * servers refuse keys and settings that are world-writable.
 */
const OPEN_FOLDERS = 'find /volume -type d -perm -o=x -exec chmod a+w {} +';

export interface FolderVolume {
  /** Its key among the volumes of the model. */
  readonly key: string;
  readonly path: string;
  /** The path as messages show it. */
  readonly shown: string;
  readonly contents: FolderContents;
}

interface Helper {
  readonly runId: string;
  readonly image: string;
}

/**
 * Creates the volume with its contents, and makes it writable for the services that mount it. `userOf` returns
 * undefined for a service that runs as root.
 */
export async function createFolderVolume(
  model: ComposeModel,
  { key, path, shown, contents }: FolderVolume,
  helper: Helper,
  userOf: (service: string) => Promise<string | undefined>,
): Promise<void> {
  const uses = Object.entries(model.services).flatMap(([service, { volumes = [] }]) =>
    volumes.flatMap((mount) => (typeof mount === 'object' && mount.source === key ? { service, mount } : [])),
  );
  const users = await Promise.all(uses.map(({ service }) => userOf(service)));
  const owner = users.find((user, index) => user !== undefined && !uses[index]?.mount.read_only);
  // Without `nocopy`, the engine would give the volume the owner that the folder has in the image.
  if (owner !== undefined) for (const { mount } of uses) mount.volume = { nocopy: true };

  const name = volumeName(key, helper);
  const options = Object.entries(model.volumes?.[key]?.driver_opts ?? {}).flatMap((option) => [
    '--opt',
    option.join('='),
  ]);
  await docker(['volume', 'create', ...labelFlags(helper.runId), ...options, name]);
  (model.volumes ??= {})[key] = { name, external: true };

  const hasOneOwner = owner !== undefined && users.every((user) => user === owner);
  const steps = [
    ...(isEmpty(contents) ? [] : [COPY]),
    ...(owner === undefined ? [] : [`chown ${hasOneOwner ? '-hR' : ''} ${owner} /volume`]),
    ...(hasOneOwner ? [] : [OPEN_FOLDERS]),
    // Sync the copy, so that a power loss on the node's disk cannot lose the settings.
    ...(options.length > 0 ? ['sync -f /volume'] : []),
  ];
  const source = isEmpty(contents)
    ? []
    : [`--mount=type=bind,readonly,target=/folder,"source=${path.replaceAll('"', '""')}"`];
  const command = [
    ...['docker', ...runFlags(key, helper), '--interactive', ...source, '--entrypoint=bash', helper.image],
    ...[
      '-eo',
      'pipefail',
      '-c',
      steps.join('\n'),
      'copy',
      ...contents.trees.flatMap((tree) => ['--recursion', `./${tree}`]),
    ],
  ];
  const input = contents.entries.map((entry) => `./${entry}\0`).join('');
  await runIn(LOCAL_SHELL, command, { input, timeoutMs: COPY_MS }).catch((cause: unknown) => {
    const text = `the engine cannot copy the folder ${shown} (${messageOf(cause)}); share it with the engine at the same path, and mount it with :ro if no service writes to it`;
    throw new ChaosError('environment_unavailable', text, { cause });
  });
}

/**
 * Returns a warning if a service has changed a copied file of an unknown kind, which suggests that the file held old
 * data.
 */
export async function describeOldData(
  { key, shown, contents }: FolderVolume,
  helper: Helper,
  sinceMs: number,
): Promise<string[]> {
  if (contents.uncertain.length === 0) return [];
  const listed = await dockerQuietly([
    ...[...runFlags(key, helper), '--entrypoint=find', helper.image],
    ...['/volume', '-type', 'f', '-newermt', `@${sinceMs / 1000}`, '-printf', '%P\\n'],
  ]);
  const written = new Set(lines(listed));
  const changed = contents.uncertain.filter((file) => written.has(file)).slice(0, SHOWN_FILES);
  if (changed.length === 0) return [];
  return [
    `a service wrote to its copy of ${changed.join(', ')} from ${shown}; if that is old data, the verdict may be wrong: move the old data out of the folder, and run again`,
  ];
}

function volumeName(key: string, { runId }: Helper): string {
  return `seaworthy-${runId}-${key}`;
}

function runFlags(key: string, helper: Helper): string[] {
  return [
    'run',
    '--rm',
    '--network=none',
    ...labelFlags(helper.runId),
    `--volume=${volumeName(key, helper)}:/volume`,
  ];
}
