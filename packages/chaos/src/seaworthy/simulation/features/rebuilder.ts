import type { JsonAnswer } from '@seaworthy/client';
import { KvStateMachine } from '@seaworthy/kv-server';
import { recoverBest, writeSuccessor } from '@seaworthy/kv-server/internal';
import { openStorage } from '@seaworthy/storage-fs';
import { SimulatedFileSystem } from '@seaworthy/storage-fs/testing';

import { DIRECTORY } from '../../../simulator/engine/world/simulated-node.ts';
import type { FeatureEvent } from '../plan.ts';
import { CLIENT_PORT, type StoreNode } from '../store-program.ts';
import type { StoreWorld } from '../store-world.ts';
import type { Headers, Host } from './host.ts';

const BACKUP_MS = 3_000;
const SAMPLE_MS = 900;
/** The minimum outage between two clusters. The last answers from the old cluster arrive within this time. */
const MIN_OUTAGE_MS = 50;

export interface RebuilderOptions {
  readonly world: StoreWorld;
  readonly host: Host;
  /** The current `Authorization` header of root; null without access control. */
  readonly authorization: () => string | null;
  /** Called right before a new cluster starts. */
  readonly onNewCluster: (isEmpty: boolean) => void;
}

/** A node's response to the start of a backup. */
export interface BackupSample {
  readonly id: string;
  readonly revision: number;
  readonly possiblyStale: boolean;
}

/**
 * Takes backups, and replaces the cluster by a new one at the same addresses, using the code of the server's
 * commands.
 */
export class Rebuilder {
  readonly #options: RebuilderOptions;
  #backup: readonly Uint8Array[] | null = null;
  /** A copy of the disk that the last recovery used, taken before that recovery. */
  #survivor: { readonly node: StoreNode; readonly disk: SimulatedFileSystem } | null = null;

  constructor(options: RebuilderOptions) {
    this.#options = options;
  }

  /** If the backup fails, the previous one is kept. */
  async backUp(): Promise<void> {
    const { world, host } = this.#options;
    const { leader } = world;
    if (leader === undefined) return;
    const url = `http://${leader.host}:${CLIENT_PORT}/v1/backups`;
    const pieces = await host.within(BACKUP_MS, (signal) => this.#download(url, signal)).catch(() => null);
    world.note(pieces === null ? 'the backup failed' : 'the backup is complete');
    this.#backup = pieces ?? this.#backup;
  }

  forgetBackup(): void {
    this.#backup = null;
  }

  /**
   * On every node, starts a backup at each consistency level and then ends it. Nodes that refuse or do not answer are
   * omitted from the result.
   */
  async sampleBackups(): Promise<readonly BackupSample[]> {
    const { world, host } = this.#options;
    const send = (method: 'POST' | 'DELETE', url: string): Promise<JsonAnswer | null> =>
      host
        .within(SAMPLE_MS, (signal) => host.requestJson({ method, url }, this.#headers, signal))
        .catch(() => null);
    const samples = world.nodes.flatMap((node) =>
      ['linearizable', 'serializable'].map(async (consistency) => {
        const url = `http://${node.host}:${CLIENT_PORT}/v1/backups`;
        const answer = await send('POST', `${url}?consistency=${consistency}`);
        if (answer?.status !== 200) return [];
        const sample = answer.body as BackupSample;
        await send('DELETE', `${url}/${sample.id}`);
        return [sample];
      }),
    );
    return (await Promise.all(samples)).flat();
  }

  /** Replaces the cluster with an empty one. Does nothing if access control is on. */
  async wipe({ forMs }: FeatureEvent & { readonly type: 'wipe' }): Promise<void> {
    const { world, authorization } = this.#options;
    const [first] = world.nodes;
    if (first === undefined || authorization() !== null) return;
    await this.#destroyCluster(forMs);
    this.#startCluster(first, null);
  }

  /** Replaces the cluster with one that is restored from the backup. Does nothing if there is no backup. */
  async restore({ node: number, forMs }: FeatureEvent & { readonly type: 'restore' }): Promise<void> {
    const { world, host } = this.#options;
    const [node, backup] = [world.find(number), this.#backup];
    if (node === undefined || backup === null) return;
    await this.#destroyCluster(forMs);
    const machine = new KvStateMachine([host.random.uint32(), host.random.uint32()]);
    await machine.restore(chunksOf(backup));
    const disk = new SimulatedFileSystem();
    const [name, { random, clock }] = [node.host, host];
    const storage = await openStorage({
      directory: DIRECTORY,
      clusterId: 'seaworthy',
      nodeId: name,
      fileSystem: disk,
      random,
      clock,
    });
    await writeSuccessor(storage, machine, { name, keepsAccess: true, skip: 0, random, clock });
    await storage.close();
    this.#startCluster(node, disk);
  }

  /**
   * Recovers the cluster from the disk of one surviving node. Does nothing unless that node is one of several voters,
   * because `recover` leaves a sole voter unchanged.
   */
  async recover({
    node: number,
    forMs,
    isRepeated,
  }: FeatureEvent & { readonly type: 'recover' }): Promise<void> {
    const { world, host } = this.#options;
    const earlier = isRepeated ? this.#survivor : null;
    const node = earlier?.node ?? world.find(number);
    const voters = node?.configuration?.configuration.voters ?? [];
    if (node === undefined || (earlier === null && (voters.length < 2 || !voters.includes(node.id)))) return;
    await this.#destroyCluster(forMs);
    this.#survivor = earlier ?? { node, disk: node.disk.copy() };
    const disk = this.#survivor.disk.copy();
    disk.capacityBytes = Infinity;
    await recoverBest([DIRECTORY], disk, host.random, host.clock);
    this.#startCluster(node, disk);
  }

  get #headers(): Headers {
    const authorization = this.#options.authorization();
    return authorization === null ? {} : { authorization };
  }

  async #download(url: string, signal: AbortSignal): Promise<readonly Uint8Array[] | null> {
    const [{ host }, headers] = [this.#options, this.#headers];
    const begun = await host.requestJson({ method: 'POST', url }, headers, signal);
    if (begun.status !== 200) return null;
    const { id } = begun.body as { id: string };
    const pieces: Uint8Array[] = [];
    for (;;) {
      const request = { method: 'GET', url: `${url}/${id}/${pieces.length}` } as const;
      const { status, body } = await host.requestJson(request, headers, signal);
      if (status !== 200) return null;
      const { data, isLast } = body as { data: string; isLast: boolean };
      if (isLast) return pieces;
      pieces.push(Buffer.from(data, 'base64'));
    }
  }

  async #destroyCluster(forMs: number): Promise<void> {
    const { world, host } = this.#options;
    for (const node of world.nodes) {
      // Otherwise the end of an earlier fault would restart the node.
      node.launch = null;
      node.crash(null);
    }
    await host.wait(Math.max(MIN_OUTAGE_MS, forMs));
  }

  #startCluster(first: StoreNode, disk: SimulatedFileSystem | null): void {
    const { world, onNewCluster } = this.#options;
    world.exercised.rebuilds++;
    world.note(`${first.host} begins a new cluster`);
    onNewCluster(disk === null);
    for (const node of world.nodes) {
      node.replaceDisk(node === first ? disk : null);
      node.launch =
        node === first || disk === null
          ? { type: 'listed', members: world.nodes.map(({ host }) => host) }
          : { type: 'joins', by: [first.host], as: 'voter' };
      node.start();
    }
  }
}

/** Describes how many nodes have joined a new cluster as voters. Returns null if all of them have. */
export function whyIncomplete({ leader, nodes }: StoreWorld): string | null {
  const voters = leader?.configuration?.configuration.voters.length ?? 0;
  return voters === nodes.length ? null : `${voters} of ${nodes.length} nodes are voters`;
}

async function* chunksOf(pieces: readonly Uint8Array[]): AsyncGenerator<Uint8Array, void, undefined> {
  for (const piece of pieces) yield await Promise.resolve(piece);
}
