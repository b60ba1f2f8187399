import { randomBytes } from 'node:crypto';
import { resolve } from 'node:path';

import { ChaosError, messageOf } from '../../../../errors.ts';
import { holdChange } from '../../process/cleanup/hold-change.ts';
import { removeAtExit } from '../../process/cleanup/remove-at-exit.ts';
import type { EnvironmentOptions } from '../../environment.ts';
import { LOCAL_SHELL, runIn, type NodeHost, type Shell } from '../../shell.ts';
import { diskTool, type DiskPlace } from './disk-tool.ts';
import type {
  CrashPoint,
  DamagedFile,
  DataFile,
  Disks,
  FileDamage,
  FreezeCycle,
  InterruptedWrite,
  PowerLoss,
} from './disks.ts';
import { Freezer } from './freezer.ts';
import { DEFAULTS } from '../../../../util/defaults.ts';

const MIN_MEGABYTES = 16;
/**
 * The folder in which disks are created. The run's folder is unsuitable because the system's user may not be able to
 * reach it, and `/tmp` because it may be in memory.
 */
const PARENT = '/var/tmp';
/** A container engine unmounts a container's volumes shortly after the container has exited. */
const RELEASE_SECONDS = 5;
const OUTPUT_LINES = 2000;

export interface PlainDirectory {
  readonly shell: Shell;
  readonly directory: string;
}

const NEEDS_ROOT =
  'a node cannot have a disk of its own: it needs root on Linux; run with sudo, or use --ssh';

/** What {@link NodeDisks} needs to know of a node. */
export interface DiskHost extends Pick<NodeHost, 'machine' | 'pids'> {
  /** The data directory of a node without a disk. It must hold only files that the run made. */
  plain?(): PlainDirectory | Promise<PlainDirectory | undefined>;
  /** The command, on this computer, that prints the last lines of the node's output. */
  tail(lines: number): readonly string[];
}

interface Disk {
  readonly machine: Shell;
  readonly folder: string;
  /** Cancels the automatic removal of the disk at the runner's death. */
  readonly release: () => unknown;
}

/**
 * Gives each node an ext4 filesystem on a loop device that is backed by a sparse file. An environment calls `create`
 * before a node's first start, `thaw` before it kills a node, `sync` after a wipe, and `remove` when it stops.
 */
export class NodeDisks implements Disks {
  readonly damaged = new Set<string>();
  wereMade = false;
  readonly #options: Omit<EnvironmentOptions, 'system'>;
  readonly #host: (node: string) => DiskHost;
  readonly #disks = new Map<string, Disk>();
  readonly #freezers = new Map<string, Freezer>();
  /** The commands that are under way; one of them may be about to mount a disk. */
  readonly #running = new Set<Promise<unknown>>();
  /** By node, what its disk held before the first operation. */
  readonly #initial = new Map<string, string>();
  #noDevice: string | undefined;

  /** `obstacle`: why this environment cannot give its nodes disks. */
  constructor(
    options: Omit<EnvironmentOptions, 'system'>,
    host: (node: string) => DiskHost,
    obstacle?: string,
  ) {
    const { diskMegabytes = DEFAULTS.diskMegabytes, facilities = [] } = options;
    if (!Number.isSafeInteger(diskMegabytes) || diskMegabytes < MIN_MEGABYTES)
      throw new ChaosError(
        'bad_arguments',
        `diskMegabytes: expected a whole number of at least ${MIN_MEGABYTES}, found ${diskMegabytes}`,
      );
    this.#options = options;
    this.#host = host;
    if (obstacle !== undefined) this.#noDevice = obstacle;
    else if (!facilities.includes('disk')) this.#noDevice = 'the run did not ask for the facility `disk`';
  }

  /** Makes the node's disk, unless it has one. Does nothing if the run needs no disks, or the machine cannot make them. */
  async create(node: string): Promise<void> {
    if (this.#noDevice !== undefined || this.#disks.has(node)) return;
    const { runId, diskMegabytes = DEFAULTS.diskMegabytes } = this.#options;
    const { machine } = this.#host(node);
    const name = `seaworthy-disk-${runId}-${node}-${randomBytes(4).toString('hex')}`;
    const folder = `${PARENT}/${name.replaceAll(/[^\w-]/g, '_')}`;
    const removal = diskTool('remove', `disk:${folder}`, 0);
    // A remote machine must clean up on its own, since the connection to it may be lost.
    const release =
      machine === LOCAL_SHELL
        ? removeAtExit({ kind: 'disk', argv: removal })
        : await holdChange(machine, { apply: ':', undo: '"$@"', args: removal });
    this.#disks.set(node, { machine, folder, release });
    try {
      await this.#onDisk(node, 'create', diskMegabytes * 2 ** 20);
      this.wereMade = true;
    } catch (cause) {
      this.#noDevice = `${node} cannot have a disk of its own: ${explain(cause)}`;
      // If Perl is missing, nothing was created and the removal fails too, so the disk is simply forgotten.
      await this.#remove(node).catch(() => this.#forget(node).catch(() => undefined));
    }
  }

  /** The empty directory, owned by root, that {@link NodeDisks.create} made for the node's data; undefined if none. */
  dataDir(node: string): string | undefined {
    const disk = this.#disks.get(node);
    return disk && `${disk.folder}/mnt/data`;
  }

  /** Removes all disks once the nodes are down. With `keepData`, disks of this computer are copied to the run's folder. */
  async remove(): Promise<void> {
    const { keepData = false, directory } = this.#options;
    this.#noDevice ??= 'the disks were removed';
    await Promise.allSettled(this.#running);
    const removals = [...this.#disks].map(async ([node, { machine }]) => {
      try {
        await this.thaw(node);
        if (keepData && machine === LOCAL_SHELL)
          await this.#onDisk(node, 'copy', resolve(directory, 'data', node));
      } finally {
        await this.#remove(node);
      }
    });
    await Promise.allSettled(removals);
    await Promise.all(removals);
  }

  async unavailable(need: 'device' | 'files'): Promise<string | undefined> {
    this.#noDevice ??= this.#lacksRoot() ? NEEDS_ROOT : undefined;
    if (need === 'device' || this.#noDevice === undefined) return this.#noDevice;
    try {
      const plain = await this.#host(this.#options.nodes[0] ?? '').plain?.();
      if (plain === undefined) return this.#noDevice;
      await runIn(plain.shell, ['perl', '-e', '1']);
      return undefined;
    } catch (cause) {
      return explain(cause);
    }
  }

  #lacksRoot(): boolean {
    const isRoot = process.platform === 'linux' && process.geteuid?.() === 0;
    return !isRoot && this.#host(this.#options.nodes[0] ?? '').machine === LOCAL_SHELL;
  }

  async sync(node?: string): Promise<void> {
    const nodes = [...this.#disks.keys()].filter((each) => node === undefined || each === node);
    await Promise.all(nodes.map((each) => this.#onDisk(each, 'sync')));
    if (node === undefined)
      await Promise.all(nodes.map(async (each) => this.#initial.set(each, await this.#content(each))));
  }

  async powerCycle(node: string): Promise<PowerLoss> {
    await this.thaw(node);
    const isUnused = this.#initial.has(node) && this.#initial.get(node) === (await this.#content(node));
    if (!isUnused) this.#initial.delete(node);
    const answer = await this.#onDisk(node, 'power-cycle');
    const [files = 0, lostFiles = 0, lostBytes = 0] = answer.split(' ').map(Number);
    return { files, lostFiles, lostBytes, isUnused };
  }

  async stopAt(node: string, point: CrashPoint, withinMs: number): Promise<InterruptedWrite | undefined> {
    const pids = await this.#host(node).pids();
    const answer = await this.#onDisk(node, 'stop', point, withinMs / 1000, ...pids);
    if (answer === '') return undefined;
    const append = answer.trim().split(' ').slice(1);
    return { tear: async () => append.length > 0 && (await this.#onDisk(node, 'tear', ...append)) !== '' };
  }

  async fill(node: string): Promise<void> {
    await this.#onDisk(node, 'fill');
  }

  async free(node: string): Promise<void> {
    await this.#onDisk(node, 'free');
  }

  async freeze(
    node: string,
    { frozenMs, thawedMs }: FreezeCycle = { frozenMs: 0, thawedMs: 0 },
  ): Promise<void> {
    const { machine, folder } = this.#disk(node);
    const pids = await this.#host(node).pids();
    await this.thaw(node);
    const freezer = new Freezer(
      machine(diskTool('freeze', `disk:${folder}`, frozenMs / 1000, thawedMs / 1000, ...pids)),
    );
    this.#freezers.set(node, freezer);
    await freezer.frozen;
  }

  blocked(node: string): Promise<number> {
    return Promise.resolve(this.#freezers.get(node)?.blocked ?? 0);
  }

  /** Without `node`, thaws all. A process that waits for a frozen disk cannot be killed. */
  async thaw(node?: string): Promise<void> {
    const freezers = [...this.#freezers].filter(([each]) => node === undefined || each === node);
    await Promise.all(freezers.map(([, freezer]) => freezer.thaw()));
  }

  async files(node: string): Promise<readonly DataFile[]> {
    const lines = (await this.#onFiles(node, 'list', [])).split('\n').filter((line) => line !== '');
    return lines.map((line) => {
      const [name = '', ...numbers] = line.split(' ');
      const [dataBytes = 0, secondsSinceWrite = 0, fingerprint = 0] = numbers.map(Number);
      return { path: Buffer.from(name, 'hex').toString(), dataBytes, secondsSinceWrite, fingerprint };
    });
  }

  async damage(node: string, path: string, damage: FileDamage): Promise<DamagedFile> {
    const name = Buffer.from(path).toString('hex');
    this.damaged.add(node);
    const answer = await this.#onFiles(node, damage.kind, [
      name,
      damage.at,
      'bit' in damage ? damage.bit : 0,
    ]);
    const [offset = '', size = '', fingerprint = '', former = ''] = answer.trim().split(' ');
    return {
      offset: Number(offset),
      bytes: former.length / 2,
      repair: async () =>
        (await this.#onFiles(node, 'repair', [name, offset, size, fingerprint], former)) !== '',
    };
  }

  async output(node: string): Promise<string> {
    return await runIn(LOCAL_SHELL, ['sh', '-c', '"$@" 2>&1', 'sh', ...this.#host(node).tail(OUTPUT_LINES)]);
  }

  async #content(node: string): Promise<string> {
    return JSON.stringify((await this.files(node)).map(({ path, fingerprint }) => [path, fingerprint]));
  }

  async #onDisk(node: string, command: string, ...args: readonly (string | number)[]): Promise<string> {
    const { machine, folder } = this.#disk(node);
    const answer = runIn(machine, diskTool(command, `disk:${folder}`, ...args));
    this.#running.add(answer);
    return await answer.finally(() => this.#running.delete(answer));
  }

  async #onFiles(
    node: string,
    command: string,
    args: readonly (string | number)[],
    input = '',
  ): Promise<string> {
    const plain = this.#disks.has(node) ? undefined : await this.#host(node).plain?.();
    const [shell, place]: [Shell, DiskPlace] =
      plain === undefined
        ? [this.#disk(node).machine, `disk:${this.#disk(node).folder}`]
        : [plain.shell, `plain:${plain.directory}`];
    return await runIn(shell, diskTool(command, place, ...args), { input });
  }

  async #remove(node: string): Promise<void> {
    await this.#onDisk(node, 'remove', RELEASE_SECONDS);
    await this.#forget(node);
  }

  async #forget(node: string): Promise<void> {
    const disk = this.#disks.get(node);
    this.#disks.delete(node);
    await disk?.release();
  }

  #disk(node: string): Disk {
    const disk = this.#disks.get(node);
    if (disk !== undefined) return disk;
    throw new ChaosError('fault_unsupported', this.#noDevice ?? `${node} has no disk`);
  }
}

function explain(cause: unknown): string {
  const message = messageOf(cause)
    .replace(/^perl: /, '')
    .replaceAll(/\s*\n\s*/g, '; ');
  return /perl.*(ENOENT|not found)/.test(message) ? 'it needs perl: apt-get install perl-base' : message;
}
