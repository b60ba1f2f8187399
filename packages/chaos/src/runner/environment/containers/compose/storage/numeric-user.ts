import { docker, dockerQuietly } from '../../docker/docker-cli.ts';
import { labelFlags } from '../../docker/labels.ts';

/** A container's user as `uid` or `uid:gid`. Undefined for root, and for a name that the image does not know. */
export async function numericUser(user: string, image: string, runId: string): Promise<string | undefined> {
  const [name = ''] = user.split(':');
  if (['', '0', 'root'].includes(name)) return undefined;
  if (/^\d+$/.test(name)) return /^\d+(:\d+$)?/.exec(user)?.[0];
  // The container is created but never started, because the image may have no program that could print the file.
  const id = await docker([
    'create',
    ...labelFlags(runId),
    '--network=none',
    '--entrypoint=none',
    '--',
    image,
  ]);
  const archive = await dockerQuietly(['cp', '--follow-link', `${id}:/etc/passwd`, '-']);
  await docker(['rm', '--volumes', id]);
  const entry = archive.split(/[\0\n]/).find((line) => line.startsWith(`${name}:`));
  return /^[^:]*:[^:]*:(\d+:\d+):/.exec(entry ?? '')?.[1];
}
