import { chmodSync, chownSync, copyFileSync, readdirSync, statSync } from 'node:fs';
import { basename, join, posix, relative } from 'node:path';

import { ChaosError, messageOf } from '../../../../errors.ts';
import {
  escapeDollars,
  unescapeDollars,
  type ComposeModel,
  type Mount,
  type Service,
  type Volume,
} from './compose-model.ts';
import type { ServiceOptions } from './isolate-services.ts';
import { mountPointsIn } from './mount-points.ts';
import { leadsOutside, specialFilesIn } from './special-files.ts';

/** A word in a path that marks a folder as a store's data. */
const DATA = /data|(^|\/)var\/(lib|log)\/|(^|[/_.-])(db|logs?|store|storage|state|volumes?|wal)\d*$/i;
/** A path in a container that marks a folder as settings or scripts, whatever its name outside, as in `./db:/etc/mysql`. */
const SETTINGS = /\/(etc|conf|config|conf\.d|docker-entrypoint[^/]*)(\/|$)/i;

/** Begins the name of a volume that stands in for a folder. */
export const BIND_PREFIX = 'seaworthy-bind-';

export interface MountOptions extends Omit<ServiceOptions, 'nodes'> {
  /** The folder of the compose file. */
  readonly projectFolder: string;
  /** Where copies of files are put. */
  readonly scratch: string;
  /** The paths that the image of a service declares as volumes. */
  imageVolumes(service: string): readonly string[];
}

/**
 * Changes the mounts so that the run starts without data, and can write to nothing that was there before. Old data would look
 * like a violation. Returns a sentence for each change that the user may notice.
 */
export function isolateMounts(model: ComposeModel, options: MountOptions): string[] {
  const { labels, projectFolder, scratch } = options;
  const notes = { 'start empty': new Set<string>(), 'are read-only': new Set(), 'are copies': new Set() };
  const volumes: Record<string, Volume> = {};
  for (const [key, volume] of Object.entries(model.volumes ?? {})) {
    const { external, driver_opts: given } = volume ?? {};
    // Other options lead to a folder or a server that holds data.
    const isInMemory = given?.['type'] === 'tmpfs' && !/(^|,)r?bind(,|$)/.test(given['o'] ?? '');
    volumes[key] = { labels, ...(isInMemory ? { driver_opts: given } : {}) };
    if (external || given) notes['start empty'].add(`volume ${key}`);
  }
  const sources: string[] = [];
  const written = Object.values(model.services)
    .flatMap(({ volumes: mounts = [] }) => mounts.map(longForm))
    .flatMap(({ source, read_only: isReadOnly }) => (isReadOnly ? [] : [source]));
  const isolate = (service: string, mount: Mount): Mount => {
    const { source = '', target } = mount;
    const path = unescapeDollars(source);
    const stats = statSync(path, { throwIfNoEntry: false });
    // What one service writes to an empty folder, such as certificates, must reach those that only read it.
    const isFilled = written.includes(source) && stats?.isDirectory() === true && isEmpty(path);
    if (stats !== undefined && ((mount.read_only && !isFilled) || !(stats.isFile() || stats.isDirectory())))
      return mount;
    if (!sources.includes(source)) sources.push(source);
    const key = `${BIND_PREFIX}${sources.indexOf(source)}`;
    const inProject = relative(projectFolder, path);
    const shown = inProject.startsWith('..') ? path : `./${inProject}`;
    if (stats?.isFile()) {
      notes['are copies'].add(shown);
      const copy = join(scratch, key);
      copyFileSync(path, copy);
      if (process.getuid?.() === 0) chownSync(copy, stats.uid, stats.gid);
      // Otherwise the copy has another owner. Only the runner's user can enter its folder.
      else if (stats.uid !== process.getuid?.()) chmodSync(copy, stats.mode | 0o666);
      return { ...mount, source: escapeDollars(copy) };
    }
    const looksLikeData =
      [target, inProject.startsWith('..') ? basename(path) : inProject].some((each) => DATA.test(each)) ||
      options.imageVolumes(service).some((volume) => `${target}/`.startsWith(join(volume, '/')));
    const isData = stats === undefined || (looksLikeData && !SETTINGS.test(target)) || isEmpty(path);
    notes[isData ? 'start empty' : 'are read-only'].add(shown);
    // A store cannot start on a read-only folder, so data that is mistaken for scripts fails the start and not the check.
    if (!isData) return { ...mount, read_only: true };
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
    if (isolated.type !== 'bind') return [isolated];
    const targets = (model.services[service]?.volumes ?? []).map((each) =>
      posix.join(longForm(each).target, '/'),
    );
    const inner = targets.filter((target) => target.length > posix.join(mount.target, '/').length);
    const targetOf = (file: string): string => posix.join(mount.target, escapeDollars(file));
    const isVisible = (file: string): boolean =>
      !inner.some((covering) => `${targetOf(file)}/`.startsWith(covering));
    const hidden = isAllowed ? [] : specialFilesIn(path).filter(isVisible);
    for (const file of hidden) options.onWithheld(service, join(path, file));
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
  return Object.entries(notes).flatMap(([what, names]) =>
    names.size === 0 ? [] : [`these mounts ${what}: ${[...names].join(', ')}`],
  );
}

/** Compose mounts the `file` of a secret or a config, even if it is a socket. Returns the paths that were removed. */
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

/** A store's own data folder may be closed to the runner's user. */
function isEmpty(folder: string): boolean {
  try {
    return readdirSync(folder).every((name) => /^\.(git)?(keep|ignore)$/.test(name));
  } catch {
    return false;
  }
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
