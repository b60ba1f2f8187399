import { writeFile } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';

import { ChaosError, messageOf } from '../../../../errors.ts';
import { describeUnknown } from '../../../../util/unknown-names.ts';
import { settleAll } from '../../controls/network/settle-all.ts';
import type { Caveat, EnvironmentOptions } from '../../environment.ts';
import { removeAtExit } from '../../process/cleanup/remove-at-exit.ts';
import { temporaryFolder, type TemporaryFolder } from '../../process/cleanup/temporary-folder.ts';
import type { SystemUnderTest, VersionIndex } from '../../system.ts';
import { anonymousVolumesOf, removeVolumes } from '../docker/anonymous-volumes.ts';
import { docker, lines } from '../docker/docker-cli.ts';
import { labelsOf, projectName, removeLeftovers, removeRun } from '../docker/labels.ts';
import { loggingFor } from '../docker/logging.ts';
import { helperImage } from './helper-image.ts';
import type { ImageConfig } from './images/prepare-images.ts';
import { prepareVersions, type ServiceImages } from './images/service-versions.ts';
import { howToAllow } from './isolation/allow-outside.ts';
import { findDifferences, withholdUnknownSections } from './isolation/find-differences.ts';
import { isolateServices } from './isolation/isolate-services.ts';
import { ComposeCli, type ComposeCallOptions } from './model/compose-cli.ts';
import {
  dependenciesOf,
  type ComposeModel,
  type Service,
  type ServiceContainer,
} from './model/compose-model.ts';
import { resolveIncludedSecrets } from './model/included-secrets.ts';
import { ownProjectName } from './model/own-project-name.ts';
import { readModel } from './model/read-model.ts';
import { readMappings } from './model/service-ports.ts';
import { replicasOf, splitReplicas, type Replica } from './model/split-replicas.ts';
import { createNetworks, type Subnet } from './network/create-networks.ts';
import { confine, describeBlocked, holdersOf, joinHolders } from './network/network-holders.ts';
import { addAliases } from './network/service-names.ts';
import { checkMounts, checkPublishedPorts } from './startup/check-engine-access.ts';
import { isDeclaredSetUp, isNamedLikeSetUp } from './startup/one-shot-services.ts';
import { createFolderVolume, describeOldData, type FolderVolume } from './storage/folder-volumes.ts';
import { isolateMounts } from './storage/isolate-mounts.ts';
import { numericUser } from './storage/numeric-user.ts';

/**
 * Podman removes a container only after all containers that share its namespaces. It therefore takes several rounds to
 * remove a sidecar, then its service, and then the holder.
 */
const PODMAN_REMOVAL_ROUNDS = 4;

export interface ProjectOptions extends Pick<EnvironmentOptions, 'signal' | 'onWaiting'> {
  readonly files: readonly string[];
  readonly system?: SystemUnderTest | undefined;
  readonly engineVersion: string;
  readonly setUpServices: readonly string[] | undefined;
  /** If empty, the nodes are all services that can be nodes, except the set-up services. */
  readonly nodes: readonly string[];
  readonly allowOutside: readonly string[];
  readonly runId: string;
  readonly isPodman: boolean;
}

/**
 * A private copy of the user's compose project, with its own name, networks, volumes and ports. Compose is given a
 * rewritten model and not an override file, because in Compose version 1 an override can add settings but cannot remove
 * any.
 */
export class ComposeProject {
  /** What Compose will run. It may be changed until {@link ComposeProject.up}. */
  readonly model: ComposeModel;
  /** What differs from the user's file, as sentences. */
  readonly notes: string[] = [];
  /** Set once a service has changed its address. */
  hasMovedService = false;
  readonly #caveats: Caveat[];
  readonly #options: ProjectOptions;
  readonly #declared: ComposeModel['services'];
  #replicas = new Map<string, Replica>();
  readonly #cli: ComposeCli;
  readonly #folder: string;
  readonly #name: string;
  /** The settings and mounts that the runner has removed from each service. */
  readonly #withheld = new Map<string, string[]>();
  #folders: readonly FolderVolume[] = [];
  /** The values of the secrets that included files take from their own variables. */
  #secrets: Readonly<Record<string, string>> = {};
  #copiedAtMs: number | undefined;
  #helperImage = '';
  #subnets: readonly Subnet[] = [];
  /** The holders that have an egress filter. */
  #confined: readonly ServiceContainer[] = [];
  #images: ServiceImages = { configs: new Map(), versions: new Map() };
  /**
   * A temporary folder outside the run's folder, because users share that folder and the model contains the values of
   * `.env`.
   */
  #scratch: TemporaryFolder | undefined;
  /** The anonymous volumes of replaced containers. Their successors mount them by name, and so do not remove them. */
  readonly #inherited: string[] = [];
  readonly #removalRounds: number;
  readonly #cancelRemovals: (() => void)[] = [];

  private constructor(options: ProjectOptions, cli: ComposeCli, model: ComposeModel) {
    this.#cli = cli;
    this.#removalRounds = options.isPodman ? PODMAN_REMOVAL_ROUNDS : 1;
    this.#name = projectName(options.runId);
    this.#folder = dirname(resolve(options.files[0] ?? ''));
    this.model = model;
    this.#declared = structuredClone(model.services);
    this.#options = {
      ...options,
      nodes: options.nodes.length > 0 ? options.nodes : defaultNodes(model, options.setUpServices),
    };
    this.#caveats = findDifferences(model, options.allowOutside);
  }

  /** Reads the files, builds or pulls the images, and isolates the services and their mounts. */
  static async load(options: ProjectOptions): Promise<ComposeProject> {
    const { files, nodes, runId, allowOutside, setUpServices = [], signal } = options;
    const cli = await ComposeCli.find();
    const run = (args: readonly string[]): Promise<string> =>
      cli.run(['--project-name', projectName(runId), ...args]);
    const model = await readModel({ run }, files, nodes).catch(async (error: unknown) => {
      await cli.expectInstalled();
      throw error;
    });
    for (const [field, names] of Object.entries({ allowOutside, setUpServices })) {
      const unknown = names.find((service) => !Object.hasOwn(model.services, service));
      if (unknown !== undefined)
        throw new ChaosError(
          'bad_arguments',
          `${field}: ${describeUnknown('service', unknown, Object.keys(model.services))}`,
        );
    }
    const both = setUpServices.find((service) => nodes.includes(service));
    if (both !== undefined)
      throw new ChaosError('bad_arguments', `setUpServices: ${both} is a node, which must keep running`);
    const project = new ComposeProject(options, cli, model);
    const abort = (): void => cli.abort();
    signal?.addEventListener('abort', abort);
    try {
      await project.#isolate(await ownProjectName(files, model.name === undefined ? undefined : cli));
      return project;
    } catch (error) {
      await project.#scratch?.remove();
      throw error;
    } finally {
      signal?.removeEventListener('abort', abort);
    }
  }

  async #isolate(ownName: string): Promise<void> {
    const { model } = this;
    const { nodes, runId, allowOutside } = this.#options;
    const logging = loggingFor(this.#options.engineVersion);
    const onWithheld = (service: string, what: string): void =>
      void this.#withheld.set(service, [...(this.#withheld.get(service) ?? []), what]);
    const isolation = { nodes, allowOutside, onWithheld, logging, labels: labelsOf(runId) };
    withholdUnknownSections(model);
    this.notes.push(...isolateServices(model, isolation));
    if (allowOutside.length > 0) this.notes.push(`${allowOutside.join(', ')} may reach outside the run`);
    const scratch = await this.#scratchPath();
    this.#secrets = await resolveIncludedSecrets(model, {
      cli: this.#cli,
      files: this.#options.files,
      scratch,
    });
    const images = prepareVersions(model, {
      ...this.#options,
      project: ownName,
      scratch,
      onCaveat: (caveat) => this.#caveats.push(caveat),
      compose: (args, options) => this.#compose(this.#name, model, args, options),
    });
    const helper = helperImage();
    await settleAll([helper, images]);
    [this.#helperImage, this.#images] = await Promise.all([helper, images]);
    const { notes, folders } = isolateMounts(model, {
      ...isolation,
      projectFolder: this.#folder,
      scratch,
      imageVolumes: (service) => Object.keys(this.imageOf(service).Volumes ?? {}),
    });
    this.notes.push(...notes);
    this.#folders = folders;
    this.#replicas = splitReplicas(model, nodes);
    addAliases(model, this.#replicas, ownName);
  }

  /** Undefined unless the file or the test declares whether the service is a set-up service. */
  isSetUp(service: string): boolean | undefined {
    return isDeclaredSetUp(this.replicaOf(service).service, this.#declared, this.#options.setUpServices);
  }

  /** The services of the model that are nodes: one for each replica. */
  get nodes(): string[] {
    const ids = [...this.#replicas.keys()];
    return this.#options.nodes.flatMap((name) => ids.filter((id) => this.replicaOf(id).service === name));
  }

  /** Maps a service of the model to the service in the user's file and to its replica number. */
  replicaOf(service: string): Replica {
    return this.#replicas.get(service) ?? { service, number: 1, count: 1 };
  }

  /**
   * The service of the model that is the first replica of the service `name` in the user's file. Throws `bad_arguments`
   * if there is none.
   */
  firstReplicaOf(name: string): string {
    const ids = Object.keys(this.model.services);
    const id = ids.find((each) => each === name || this.replicaOf(each).service === name);
    if (id === undefined) throw new ChaosError('bad_arguments', describeUnknown('service', name, ids));
    return id;
  }

  /** A service as the user wrote it. */
  declarationOf(service: string): Service {
    return this.#declared[this.replicaOf(service).service] ?? {};
  }

  /** The TCP ports of this computer that the user's file publishes. */
  get hostPorts(): { service: string; port: number }[] {
    return Object.entries(this.#declared).flatMap(([service, { ports = [] }]) =>
      ports
        .flatMap(readMappings)
        .flatMap(({ protocol, hostPorts }) => (protocol === 'tcp' ? hostPorts : []))
        .map((port) => ({ service, port })),
    );
  }

  imageOf(service: string): ImageConfig {
    return this.#images.configs.get(this.replicaOf(service).service) ?? {};
  }

  async createNetworks(): Promise<void> {
    const { runId } = this.#options;
    await removeLeftovers();
    for (let round = 0; round < this.#removalRounds; round++)
      this.#cancelRemovals.push(removeAtExit({ kind: 'containers', runId }));
    this.#subnets = await createNetworks(this.model, this.nodes, runId);
  }

  /** Starts the holders and installs their egress filters. Then starts each service once its dependencies are ready. */
  async up(signal: AbortSignal): Promise<void> {
    const { runId, allowOutside, onWaiting } = this.#options;
    const start = async (name: string, model: ComposeModel): Promise<void> => {
      signal.throwIfAborted();
      await this.#compose(name, model, ['up', '--detach', '--no-build']).catch((cause: unknown) => {
        throw new ChaosError('environment_failed', `the services did not start: ${messageOf(cause)}`, {
          cause,
        });
      });
    };
    onWaiting?.('the networks and volumes');
    await settleAll([
      checkMounts(this.model, this.#helperImage).then(() => this.#copyFolders(signal)),
      start(`${this.#name}-holder`, holdersOf(this.model, this.#helperImage, labelsOf(runId))),
    ]);
    const holders = await this.holders();
    this.#confined = holders
      .map(({ id, service }) => ({ id, service: this.replicaOf(service).service }))
      .filter(({ service }) => !allowOutside.includes(service));
    await settleAll([confine(this.#confined, this.#subnets), checkPublishedPorts(this.model, holders)]);
    onWaiting?.(describeConditions(this.model));
    await start(this.#name, joinHolders(this.model, holders, this.#options.isPodman));
  }

  /**
   * Replaces the stopped container of a service by one with the image of a version, and does not start it. As in the
   * user's own upgrade, Compose keeps the volumes and nothing else.
   */
  async recreate(id: string, former: string, index: VersionIndex): Promise<void> {
    const image = this.#images.versions.get(this.replicaOf(id).service)?.[index];
    if (image === undefined) throw new RangeError(`expected a service that has versions, found ${id}`);
    this.model.services[id] = { ...this.model.services[id], image };
    this.#inherited.push(...(await anonymousVolumesOf(former)));
    const model = joinHolders(this.model, await this.holders(), this.#options.isPodman);
    await this.#compose(this.#name, model, [
      'up',
      '--no-start',
      '--no-deps',
      '--no-build',
      '--force-recreate',
      id,
    ]);
  }

  async #copyFolders(signal: AbortSignal): Promise<void> {
    const { runId } = this.#options;
    const userOf = (service: string): Promise<string | undefined> => {
      const { user = this.imageOf(service).User ?? '', image = '' } = this.model.services[service] ?? {};
      return numericUser(String(user), image, runId);
    };
    for (const folder of this.#folders) {
      signal.throwIfAborted();
      await createFolderVolume(this.model, folder, { runId, image: this.#helperImage }, userOf);
    }
    this.#copiedAtMs = Date.now();
  }

  /** Whether a volume of the model is the copy of a folder of settings or source code. */
  holdsInput(volume: string | undefined): boolean {
    return this.#folders.some(({ key, contents }) => key === volume && !contents.isData);
  }

  /** Sentences about the copied files that the services have treated as data. */
  async suspectedOldData(): Promise<string[]> {
    const sinceMs = this.#copiedAtMs;
    if (sinceMs === undefined) return [];
    const helper = { runId: this.#options.runId, image: this.#helperImage };
    return (
      await Promise.all(this.#folders.map((folder) => describeOldData(folder, helper, sinceMs)))
    ).flat();
  }

  /** How the run differs from the user's project so far, with the remedies. */
  async caveats(): Promise<Caveat[]> {
    const withheld = [...this.#withheld].map(([service, what]): Caveat => ({
      text: `the service ${service} runs without ${what.join(', ')}, which could give it access outside the run; ${howToAllow(service)}`,
      doubts: 'a violation',
    }));
    // A blocked connection casts no doubt on the verdict, since many programs check for updates or send statistics.
    const blocked = (await describeBlocked(this.#confined, this.#subnets, this.hasMovedService)).map(
      (text): Caveat => ({
        text,
        doubts: 'nothing',
      }),
    );
    return [...this.#caveats, ...withheld, ...blocked];
  }

  async containers(): Promise<ServiceContainer[]> {
    return await this.#list(this.#name);
  }

  /** The containers that hold the network namespaces of the services. */
  async holders(): Promise<ServiceContainer[]> {
    return await this.#list(`${this.#name}-holder`);
  }

  async #list(project: string): Promise<ServiceContainer[]> {
    const listed = await docker([
      ...['ps', '--all', '--no-trunc', '--format', '{{.ID}} {{.Label "com.docker.compose.service"}}'],
      ...['--filter', `label=com.docker.compose.project=${project}`],
      ...Object.entries(labelsOf(this.#options.runId)).flatMap((label) => [
        '--filter',
        `label=${label.join('=')}`,
      ]),
    ]);
    return lines(listed).map((line) => {
      const [id = '', service = ''] = line.split(' ');
      return { id, service };
    });
  }

  /** Aborts a start that is still in progress. */
  abort(): void {
    this.#cli.abort();
  }

  /** Removes everything by the run's label. `docker compose down` is never used, because it selects by name. */
  async remove(): Promise<void> {
    for (let round = 1; round < this.#removalRounds; round++)
      await removeRun(this.#options.runId).catch(() => undefined);
    await removeRun(this.#options.runId);
    await removeVolumes(this.#inherited.splice(0));
    await this.#scratch?.remove();
    for (const cancel of this.#cancelRemovals) cancel();
  }

  async #compose(
    name: string,
    model: ComposeModel,
    args: readonly string[],
    options: ComposeCallOptions = {},
  ): Promise<string> {
    const file = join(await this.#scratchPath(), 'compose.json');
    await writeFile(file, JSON.stringify(model, null, 1));
    this.#options.signal?.throwIfAborted();
    return await this.#cli.run(
      ['--project-name', name, '--file', file, '--project-directory', this.#folder, ...args],
      { ...options, env: { ...this.#secrets, ...options.env } },
    );
  }

  async #scratchPath(): Promise<string> {
    this.#scratch ??= await temporaryFolder('seaworthy-compose-');
    return this.#scratch.path;
  }
}

function defaultNodes({ services }: ComposeModel, setUps: readonly string[] | undefined): string[] {
  return Object.entries(services)
    .filter(([, service]) => service.network_mode === undefined && replicasOf(service) > 0)
    .map(([name]) => name)
    .filter((name) => !(isDeclaredSetUp(name, services, setUps) ?? isNamedLikeSetUp(name)));
}

/** What `up` waits for. */
function describeConditions({ services }: ComposeModel): string {
  const conditions = Object.values(services)
    .flatMap((service) => Object.entries(dependenciesOf(service)))
    .filter(([, { condition }]) => condition !== 'service_started')
    .map(([name, { condition }]) => `${name} to ${condition === 'service_healthy' ? 'be healthy' : 'exit'}`);
  return ['the services to start', ...new Set(conditions)].join(', ');
}
