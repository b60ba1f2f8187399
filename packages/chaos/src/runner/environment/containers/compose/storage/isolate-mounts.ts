import { chmodSync, chownSync, copyFileSync, statSync } from 'node:fs';
import { basename, join, posix, relative } from 'node:path';

import { ChaosError, messageOf } from '../../../../../errors.ts';
import type { ServiceOptions } from '../isolation/isolate-services.ts';
import {
  escapeDollars,
  unescapeDollars,
  type ComposeModel,
  type Mount,
  type Service,
  type Volume,
} from '../model/compose-model.ts';
import { DATA_FOLDER, INPUT_FOLDER, isEmpty, selectContents, type Purpose } from './folder-contents.ts';
import type { FolderVolume } from './folder-volumes.ts';
import { mountPointsIn } from './mount-points.ts';
import { leadsOutside, specialFilesIn } from './special-files.ts';

/**
 * Matches a path in a container that marks a folder as settings or scripts, whatever the folder is called on the host,
 * as in `./db:/etc/mysql`.
 */
const SETTINGS = /\/(etc|conf|config|conf\.d|docker-entrypoint[^/]*)(\/|$)/i;

/** A larger folder would take too long to copy for each run. */
const MAX_COPY_BYTES = 2 ** 30;
const SHOWN_NAMES = 12;

export interface MountOptions extends Omit<ServiceOptions, 'logging'> {
  /** The folder of the compose file. */
  readonly projectFolder: string;
  /** Where copies of files are put. */
  readonly scratch: string;
  /** The paths that the image of a service declares as volumes. */
  imageVolumes(service: string): readonly string[];
}

/**
 * Changes the mounts so that the run starts without data, and can write to nothing that was there before. Old data would look
 * like a violation. Returns a sentence for each change that the user may notice, and the volumes that must be filled.
 */
export function isolateMounts(
  model: ComposeModel,
  options: MountOptions,
): { notes: string[]; folders: FolderVolume[] } {
  const { labels, projectFolder, scratch } = options;
  const notes = {
    'start empty': new Set<string>(),
    'are too large to copy, so they are read-only': new Set<string>(),
    'are copies': new Set<string>(),
    'were copied without files that look like old data': new Set<string>(),
  };
  const volumes: Record<string, Volume> = {};
  for (const [key, volume] of Object.entries(model.volumes ?? {})) {
    const { external, driver_opts: given } = volume ?? {};
    volumes[key] = { labels, ...(given && isInMemory(volume) && { driver_opts: given }) };
    if (external || given) notes['start empty'].add(`volume ${key}`);
  }
  const sources: string[] = [];
  const folders = new Map<string, FolderVolume>();
  const written = Object.entries(model.services)
    .flatMap(([service, { volumes: mounts = [] }]) =>
      mounts.map((mount) => ({ ...longForm(mount), service })),
    )
    .filter((use) => !use.read_only);
  const isolate = (service: string, mount: Mount): Mount => {
    const { source = '', target } = mount;
    const path = unescapeDollars(source);
    const stats = statSync(path, { throwIfNoEntry: false });
    const writers = written.filter((use) => use.source === source);
    // Files that one service writes, such as certificates, must be visible to the services that mount the same folder
    // read-only.
    const isFilled = stats?.isDirectory() === true && writers.some((writer) => writer.service !== service);
    if (stats !== undefined && ((mount.read_only && !isFilled) || !(stats.isFile() || stats.isDirectory())))
      return mount;
    if (!sources.includes(source)) sources.push(source);
    const key = `seaworthy-bind-${sources.indexOf(source)}`;
    const inProject = relative(projectFolder, path);
    const shown = inProject.startsWith('..') ? path : `./${inProject}`;
    if (stats?.isFile()) {
      notes['are copies'].add(shown);
      const copy = join(scratch, key);
      copyFileSync(path, copy);
      if (process.getuid?.() === 0) chownSync(copy, stats.uid, stats.gid);
      // Unless the runner is root, the copy cannot keep the file's owner, so everyone is allowed to read and write it.
      // This is safe because only the runner's user can enter the folder that holds the copy.
      else if (stats.uid !== process.getuid?.()) chmodSync(copy, stats.mode | 0o666);
      return { ...mount, source: escapeDollars(copy) };
    }
    const name = inProject.startsWith('..') ? basename(path) : inProject;
    const contents = folders.get(key)?.contents ?? selectContents(path, purposeOf(name, writers, options));
    if (contents.bytes > MAX_COPY_BYTES) {
      notes['are too large to copy, so they are read-only'].add(shown);
      options.onWithheld(service, `the right to write to ${shown}`);
      return { ...mount, read_only: true };
    }
    notes[isEmpty(contents) ? 'start empty' : 'are copies'].add(shown);
    if (!isEmpty(contents))
      for (const file of contents.leftOut)
        notes['were copied without files that look like old data'].add(posix.join(shown, file));
    folders.set(key, { key, path, shown, contents });
    volumes[key] = { labels };
    return { type: 'volume', source: key, target, ...(mount.read_only ? { read_only: true } : {}) };
  };
  const confine = (service: string, mount: Mount): Mount[] => {
    if (['volume', 'tmpfs', 'image'].includes(mount.type)) return [mount];
    const isAllowed = options.allowOutside.includes(service);
    const path = unescapeDollars(mount.source ?? '');
    if (mount.type !== 'bind' || leadsOutside(path)) {
      if (!isAllowed) options.onWithheld(service, `the mount ${path}`);
      else if (statSync(path, { throwIfNoEntry: false })?.isDirectory())
        return [{ ...mount, read_only: true }];
      return isAllowed ? [mount] : [];
    }
    const isolated = isolate(service, mount);
    if (!isAllowed && folders.get(isolated.source ?? '')?.contents.isData) return [isolated];
    const targets = (model.services[service]?.volumes ?? []).map((each) =>
      posix.join(longForm(each).target, '/'),
    );
    const inner = targets.filter((target) => target.length > posix.join(mount.target, '/').length);
    const targetOf = (file: string): string => posix.join(mount.target, escapeDollars(file));
    const isVisible = (file: string): boolean =>
      !inner.some((covering) => `${targetOf(file)}/`.startsWith(covering));
    const hidden = isAllowed ? [] : specialFilesIn(path).filter(isVisible);
    for (const file of hidden) options.onWithheld(service, join(path, file));
    if (isolated.type !== 'bind') {
      // Sockets cannot be copied. A service in `allowOutside` therefore gets the user's original sockets mounted,
      // unless they are in a store's data folder.
      const kept = isAllowed && !DATA_FOLDER.test(mount.target) ? specialFilesIn(path).filter(isVisible) : [];
      return [
        isolated,
        ...kept.map((file) => ({
          type: 'bind',
          source: escapeDollars(join(path, file)),
          target: targetOf(file),
        })),
      ];
    }
    // Before Docker 25, a filesystem that is mounted inside a read-only folder stays writable.
    const covers = [...new Set([...mountPointsIn(path).filter(isVisible), ...hidden])].map((file): Mount => {
      const source = hidden.includes(file) ? '/dev/null' : escapeDollars(join(path, file));
      return { type: 'bind', source, target: targetOf(file), read_only: true };
    });
    return [isolated, ...covers];
  };
  for (const [name, service] of Object.entries(model.services)) {
    if (!options.allowOutside.includes(name))
      for (const path of withholdSpecialSecrets(model, service)) options.onWithheld(name, path);
    service.volumes = (service.volumes ?? []).map(longForm).flatMap((mount) => {
      try {
        return confine(name, mount);
      } catch (cause) {
        const text = `the mount ${mount.target} of the service ${name} cannot be isolated: ${messageOf(cause)}`;
        throw new ChaosError('unreadable_file', text, { cause });
      }
    });
  }
  model.volumes = volumes;
  const sentences = Object.entries(notes).flatMap(([what, names]) =>
    names.size === 0 ? [] : [`these mounts ${what}: ${listNames([...names])}`],
  );
  return { notes: sentences, folders: [...folders.values()] };
}

/** Whether the volume is a tmpfs. Any other `driver_opts` refer to a folder or a server that may hold data. */
export function isInMemory(volume: Volume | null): boolean {
  const { type, o = '' } = volume?.driver_opts ?? {};
  return type === 'tmpfs' && !/(^|,)r?bind(,|$)/.test(o);
}

/**
 * Removes the secrets and configs whose `file` gives access outside the run, since Compose mounts that file even if it
 * is a socket. Returns the paths that were removed.
 */
function withholdSpecialSecrets(model: ComposeModel, service: Service): string[] {
  const withheld: string[] = [];
  for (const kind of ['secrets', 'configs'] as const) {
    const kept = service[kind]?.filter((use) => {
      const path = unescapeDollars(model[kind]?.[typeof use === 'string' ? use : use.source]?.file ?? '');
      const isSpecial = path !== '' && (leadsOutside(path) || specialFilesIn(path).length > 0);
      if (isSpecial) withheld.push(path);
      return !isSpecial;
    });
    if (kept !== undefined) service[kind] = kept;
  }
  return withheld;
}

/** A mount of a service. */
interface Use extends Mount {
  readonly service: string;
}

function purposeOf(name: string, writers: readonly Use[], options: MountOptions): Purpose {
  const isForData = ({ service, target }: Use): boolean =>
    !SETTINGS.test(target) &&
    ([target, name].some((path) => DATA_FOLDER.test(path)) ||
      options.imageVolumes(service).some((volume) => `${target}/`.startsWith(posix.join(volume, '/'))));
  if (writers.some(isForData)) return 'data';
  const isForInput = ({ service, target }: Use): boolean =>
    !options.nodes.includes(service) ||
    SETTINGS.test(target) ||
    [target, name].some((path) => INPUT_FOLDER.test(path));
  return writers.every(isForInput) ? 'input' : 'unknown';
}

function listNames(names: readonly string[]): string {
  const more = names.length - SHOWN_NAMES;
  return names.slice(0, SHOWN_NAMES).join(', ') + (more > 0 ? ` and ${more} more` : '');
}

/** Version 1 prints `source:target:mode`, or a target alone. */
function longForm(mount: string | Mount): Mount {
  if (typeof mount !== 'string') return mount;
  const [, source, target = mount, mode = ''] = /^(.+?):(\/[^:]*)(?::(.*))?$/.exec(mount) ?? [];
  if (source === undefined) return { type: 'volume', target };
  const flags = mode.split(',');
  return {
    type: /[/\\]/.test(source) ? 'bind' : 'volume',
    source,
    target,
    ...(flags.includes('ro') ? { read_only: true } : {}),
    ...(flags.includes('nocopy') ? { volume: { nocopy: true } } : {}),
  };
}
