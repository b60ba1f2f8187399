// The last step of starting a project. Compose has started the containers, and the runner waits until the nodes are up
// and the set-up services have finished.
import type { Caveat } from '../../../environment.ts';
import type { ComposeOptions } from '../compose-options.ts';
import type { ComposeProject } from '../compose-project.ts';
import type { ServiceContainer } from '../model/compose-model.ts';
import type { NodePorts } from '../network/choose-ports.ts';
import type { ComposeNode } from '../nodes/compose-node.ts';
import { awaitStart, hasSucceeded } from './await-start.ts';
import { GuessedPorts } from './guessed-ports.ts';
import { awaitSetUp } from './one-shot-services.ts';

export interface Start extends Pick<ComposeOptions, 'onWaiting' | 'clientNodes'> {
  readonly project: ComposeProject;
  readonly ports: ReadonlyMap<string, NodePorts>;
  readonly areNodesGuessed: boolean;
}

/**
 * Waits for the nodes to start. Throws `environment_failed` if a node exits or never listens. Returns the nodes that
 * have turned out to have no port, each with a warning that this conclusion is a guess.
 */
export async function awaitNodes(
  start: Start,
  nodes: readonly ComposeNode[],
  signal: AbortSignal,
): Promise<Map<string, string>> {
  const { project, ports, clientNodes = [] } = start;
  const withClients = [...ports.keys()].filter(
    (id) => clientNodes.length === 0 || clientNodes.includes(project.replicaOf(id).service),
  );
  const guesses = new GuessedPorts(project.model, ports, withClients);
  const portless = new Map<string, string>();
  const waits = nodes.map((node) => {
    const { id } = node;
    const hasHealthCheck = project.declarationOf(id).healthcheck !== undefined;
    const { named = [], isGuessed = false } = ports.get(id) ?? {};
    const port = named[0]?.port ?? 0;
    const what = `${id} to ${port === 0 ? 'run' : `listen on port ${port}`}${isGuessed ? ' (a guess from its image)' : ''}${hasHealthCheck ? ' and be healthy' : ''}`;
    const patience = isGuessed ? () => guesses.patienceWith(id) : undefined;
    const awaited = { node, hasHealthCheck, mayFinish: mayBeJob(start, id), port, patience };
    const wait = awaitStart(awaited, signal).then((outcome) => {
      if (outcome === 'listens' && port !== 0) guesses.confirm(id);
      if (outcome !== 'runs') return;
      const text = `${id} does not listen on port ${port}, which only its image declares, so the runner treats it as a worker without a port; if it is a server, name its port under expose`;
      portless.set(id, text);
    });
    return [what, wait] as const;
  });
  await awaitAll(start, new Map(waits));
  return portless;
}

/**
 * Waits for each service in `others` that may be preparing the system. `others` are the services that are not nodes.
 * Returns a caveat for each guess that was needed.
 */
export async function awaitSetUps(
  start: Start,
  { others, holders }: Readonly<Record<'others' | 'holders', readonly ServiceContainer[]>>,
  signal: AbortSignal,
): Promise<Caveat[]> {
  const { project } = start;
  const candidates = others.filter(({ service }) => project.isSetUp(service) !== false);
  const waits = candidates.map(({ service, id }) => {
    const declared = project.declarationOf(service);
    const isGuessed = project.isSetUp(service) === undefined;
    const holder = holders.find((one) => one.service === service)?.id;
    const what = `${service} to exit${isGuessed ? ' (a guess; see setUpServices)' : ''}`;
    return [what, awaitSetUp({ service, id, declared, isGuessed, holder }, signal)] as const;
  });
  const guesses = await awaitAll(start, new Map(waits));
  return guesses.flatMap((text) => (text === undefined ? [] : { text, doubts: 'nothing' }));
}

/** The services that were assumed to be nodes, but have turned out to be one-time jobs. */
export async function findFinishedJobs(start: Start, nodes: readonly ComposeNode[]): Promise<string[]> {
  const candidates = nodes.filter(({ id }) => mayBeJob(start, id));
  const finished = await Promise.all(candidates.map(({ container }) => hasSucceeded(container.name)));
  return candidates.filter((_, index) => finished[index]).map(({ id }) => id);
}

/** Unless the test names its nodes, a service without a declared port may be a job that runs once. */
function mayBeJob({ project, ports, areNodesGuessed }: Start, node: string): boolean {
  const { named = [], isGuessed = false } = ports.get(node) ?? {};
  return areNodesGuessed && (named.length === 0 || isGuessed) && project.isSetUp(node) === undefined;
}

/** Waits for all promises, and keeps telling the user which ones are still pending. */
async function awaitAll<Result>(
  { onWaiting }: Start,
  waits: Map<string, Promise<Result>>,
): Promise<Result[]> {
  const tell = (): unknown => waits.size > 0 && onWaiting?.([...waits.keys()].join(', '));
  tell();
  return await Promise.all(
    [...waits].map(([what, wait]) => wait.finally(() => waits.delete(what) && tell())),
  );
}
