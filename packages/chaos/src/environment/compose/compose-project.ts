import { writeFile } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';

import { ChaosError, messageOf } from '../../errors.ts';
import { removeAtExit } from '../cleanup/remove-at-exit.ts';
import { temporaryFolder, type TemporaryFolder } from '../cleanup/temporary-folder.ts';
import { docker, lines } from '../docker/docker-cli.ts';
import { labelsOf, removeLeftovers, removeRun } from '../docker/labels.ts';
import { chownVolumes } from './chown-volumes.ts';
import { ComposeCli } from './compose-cli.ts';
import type { ComposeModel } from './compose-model.ts';
import { createNetworks } from './create-networks.ts';
import { isolateMounts } from './isolate-mounts.ts';
import { isolateServices } from './isolate-services.ts';
import { prepareImages, type ImageConfig } from './prepare-images.ts';
import { readModel } from './read-model.ts';

export interface ProjectOptions {
  readonly files: readonly string[];
  readonly nodes: readonly string[];
  readonly runId: string;
}

/** A service's container. */
export interface ServiceContainer {
  readonly service: string;
  readonly id: string;
}

/**
 * A private copy of the user's compose project: its own name, networks, volumes and ports. Compose runs on a rewritten model and
 * not on an override file, since an override can add to a file but, in version 1, remove nothing.
 */
export class ComposeProject {
  /** What Compose will run. It may be changed until {@link ComposeProject.up}. */
  readonly model: ComposeModel;
  /** The services as the user wrote them. */
  readonly declared: ComposeModel['services'];
  /** What differs from the user's file, as sentences. */
  readonly notes: string[] = [];
  readonly #options: ProjectOptions;
  readonly #cli: ComposeCli;
  readonly #folder: string;
  #images = new Map<string, ImageConfig>();
  /** Outside the run's folder, which gets shared: the model holds the contents of `.env`. */
  #scratch: TemporaryFolder | undefined;
  #cancelRemoval: (() => void) | undefined;

  private constructor(options: ProjectOptions, cli: ComposeCli, model: ComposeModel) {
    this.#options = options;
    this.#cli = cli;
    this.#folder = dirname(resolve(options.files[0] ?? ''));
    this.model = model;
    this.declared = structuredClone(model.services);
  }

  /** Reads the files, builds or pulls the images, and isolates the services and their mounts. */
  static async load(options: ProjectOptions): Promise<ComposeProject> {
    const { files, nodes, runId } = options;
    const cli = await ComposeCli.find(projectName(runId));
    const project = new ComposeProject(options, cli, await readModel(cli, files, nodes));
    project.notes.push(...isolateServices(project.model, nodes, labelsOf(runId)));
    try {
      project.#images = await prepareImages(project.model, (args, env) => project.#compose(args, env));
      const notes = isolateMounts(project.model, {
        labels: labelsOf(runId),
        projectFolder: project.#folder,
        scratch: await project.#scratchPath(),
        imageVolumes: (service) => Object.keys(project.imageOf(service).Volumes ?? {}),
      });
      project.notes.push(...notes);
    } catch (error) {
      await project.#scratch?.remove();
      throw error;
    }
    return project;
  }

  imageOf(service: string): ImageConfig {
    return this.#images.get(service) ?? {};
  }

  async createNetworks(): Promise<void> {
    const { nodes, runId } = this.#options;
    await removeLeftovers();
    this.#cancelRemoval = removeAtExit({ kind: 'containers', runId });
    await createNetworks(this.model, nodes, runId);
  }

  /** Starts all services, each when those that it depends on are ready. */
  async up(): Promise<void> {
    try {
      await chownVolumes(this.model, this.#options.runId);
      await this.#compose(['up', '--detach', '--no-build']);
    } catch (cause) {
      throw new ChaosError('environment_failed', `the services did not start: ${messageOf(cause)}`, {
        cause,
      });
    }
  }

  async containers(): Promise<ServiceContainer[]> {
    const listed = await docker([
      ...['ps', '--all', '--no-trunc', '--format', '{{.ID}} {{.Label "com.docker.compose.service"}}'],
      ...['--filter', `label=com.docker.compose.project=${projectName(this.#options.runId)}`],
    ]);
    return lines(listed).map((line) => {
      const [id = '', service = ''] = line.split(' ');
      return { id, service };
    });
  }

  /** Ends a start that is still under way. */
  abort(): void {
    this.#cli.abort();
  }

  /** Removes by the run's label, and never by `down`, which goes by names. */
  async remove(): Promise<void> {
    await removeRun(this.#options.runId);
    await this.#scratch?.remove();
    this.#cancelRemoval?.();
  }

  async #compose(args: readonly string[], env?: Readonly<Record<string, string>>): Promise<string> {
    const file = join(await this.#scratchPath(), 'compose.json');
    await writeFile(file, JSON.stringify(this.model, null, 1));
    return await this.#cli.run(['--file', file, '--project-directory', this.#folder, ...args], env);
  }

  async #scratchPath(): Promise<string> {
    this.#scratch ??= await temporaryFolder('seaworthy-compose-');
    return this.#scratch.path;
  }
}

function projectName(runId: string): string {
  return `seaworthy-${runId.toLowerCase().replace(/[^a-z0-9-]/g, '-')}`;
}
