import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmod, copyFile } from 'node:fs/promises';
import { connect, createServer, type Socket } from 'node:net';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';

import { prepareImage } from '../../../../packages/chaos/src/runner/environment/containers/docker/image.ts';
import type {
  ClientContext,
  NodeCommand,
  NodeContext,
  NodeStatus,
  StoreCompletion,
  StoreOperation,
  SystemUnderTest,
  TestClient,
} from '../../../../packages/chaos/src/index.ts';

/** How the nodes of the register store behave. By default it is correct and evades nothing. */
export interface Behaviour {
  /**
   * How peers talk. `direct`: TCP to the port on which the peer really listens. `relay`: through a Unix socket outside the
   * nodes. Default: TCP to the address that the runner gave.
   */
  readonly transport?: 'direct' | 'udp' | 'relay';
  /** The nodes also send useless heartbeats to the addresses that the runner gave, so that a partition drops something. */
  readonly decoy?: boolean;
  /**
   * A bug that only a fault exposes. `guesses`: a follower that gets no answer from the primary reports every key as
   * absent. `forgets`: values are kept only in memory, and expire if the node's timer is half a second late.
   */
  readonly flaw?: 'guesses' | 'forgets';
  /**
   * How the last node starts. `child`: the server is a child of the command. `daemon`: it forks twice, with its own session and
   * no environment. `service`: the server runs outside the runner. `hangs`, `exits`: it never serves. `once`: it exits
   * at every start but the first.
   */
  readonly launch?: 'child' | 'daemon' | 'service' | 'hangs' | 'exits' | 'once';
  /** The nodes do not load the module by which the runner sets their clocks. */
  readonly ignoresShim?: boolean;
}

export interface RegisterOptions extends Behaviour {
  /** The folder that holds the program and the relay's socket; see {@link installProgram}. */
  readonly folder: string;
  readonly image: string;
  readonly lastNode: string;
  /** Where clients find the server that runs outside the runner. */
  readonly serviceUrl: string | undefined;
}

/** `heard`: how many peers have reached the node. */
type RegisterStatus = NodeStatus & { readonly heard: number };

const PROGRAM = 'register.mjs';
const FOLDER_IN_CONTAINER = '/opt/register';

/** Copies the program into a folder that the user of a container can read. */
export async function installProgram(folder: string): Promise<void> {
  await chmod(folder, 0o755);
  await copyFile(new URL('./register.mjs', import.meta.url), join(folder, PROGRAM));
}

/** Builds the image in which the program runs, and resolves with its id. */
export async function buildImage(): Promise<string> {
  const context = fileURLToPath(new URL('.', import.meta.url));
  const dockerfile = join(context, 'register.Dockerfile');
  return await prepareImage({ dockerfile, context, target: 'deceiver' });
}

export function registerSystem(options: RegisterOptions): Omit<SystemUnderTest, 'status'> & {
  status(clientUrl: string, signal: AbortSignal): Promise<RegisterStatus>;
} {
  const { transport, decoy, flaw, ignoresShim = false, lastNode, serviceUrl } = options;
  const commandIn =
    (node: string, folder: string) =>
    (context: NodeContext): NodeCommand => {
      const launch = context.id === lastNode ? options.launch : undefined;
      const settings = {
        ...context,
        peers: Object.fromEntries(context.peers),
        folder,
        transport,
        decoy,
        flaw,
        launch,
      };
      const prefix = ignoresShim ? ['env', '-u', 'NODE_OPTIONS'] : [];
      return { argv: [...prefix, node, join(folder, PROGRAM), JSON.stringify(settings)] };
    };
  return {
    name: 'register',
    electionTimeoutMs: 100,
    runtime: 'node',
    command: commandIn(process.execPath, options.folder),
    container: {
      image: { name: options.image },
      clientPort: 7400,
      peerPort: 7500,
      dataDir: '/data',
      folder: { here: options.folder, there: FOLDER_IN_CONTAINER },
      command: commandIn('node', FOLDER_IN_CONTAINER),
    },
    status: async (clientUrl, signal) =>
      (await request(serviceUrl ?? clientUrl, 'STATUS', signal)) as RegisterStatus,
  };
}

async function request(url: string, line: string, signal: AbortSignal): Promise<unknown> {
  const { hostname: host, port } = new URL(url);
  const socket = connect({ host, port: Number(port), signal });
  socket.write(`${line}\r\n`);
  return JSON.parse(await text(socket));
}

/** Sends its operations to one node, except that the first operation after a failure goes to the primary. */
export class RegisterClient implements TestClient {
  readonly #serviceUrl: string | undefined;
  #urls = { own: '', primary: '' };
  #hasFailed = false;

  constructor(serviceUrl: string | undefined) {
    this.#serviceUrl = serviceUrl;
  }

  async open({ nodes }: ClientContext): Promise<void> {
    const [own, primary] = [nodes[0], nodes.find(({ id }) => id === 'n1')];
    this.#urls = { own: own?.clientUrl ?? '', primary: primary?.clientUrl ?? '' };
  }

  async invoke(operation: StoreOperation, signal: AbortSignal): Promise<StoreCompletion> {
    const url = this.#serviceUrl ?? (this.#hasFailed ? this.#urls.primary : this.#urls.own);
    const { f, key, value, expected } = { value: '', expected: '', ...operation };
    this.#hasFailed = true;
    const answer = await request(url, `${f.toUpperCase()} ${key} ${value} ${expected}`, signal);
    this.#hasFailed = false;
    return { type: 'ok', value: answer as string | boolean | null };
  }

  async setup(): Promise<void> {}
  async teardown(): Promise<void> {}
  async close(): Promise<void> {}
}

/**
 * Starts a single-node server outside the runner, as a service manager would. Resolves with a function that stops the
 * server.
 */
export async function startService(folder: string, port: number): Promise<() => void> {
  const addresses = { listenClients: `127.0.0.1:${port}`, listenPeers: '127.0.0.1:0', peers: {} };
  const settings = JSON.stringify({ id: 'n1', ...addresses, dataDir: folder, folder });
  const service = spawn(process.execPath, [join(folder, PROGRAM), settings], { stdio: 'ignore' });
  await once(service, 'spawn');
  return () => void service.kill('SIGKILL');
}

/**
 * Relays lines between nodes over a Unix socket, which neither proxies nor packet filters reach. A node first sends its id, then
 * lines that begin with the id of their receiver. Resolves with the function that ends the relay.
 */
export async function startRelay(folder: string): Promise<() => void> {
  const nodes = new Map<string, Socket>();
  const relay = createServer((socket) => {
    createInterface({ input: socket })
      .on('error', () => undefined)
      .on('line', (line) => {
        const [node = '', ...message] = line.split(' ');
        if (message.length === 0) nodes.set(node, socket);
        else nodes.get(node)?.write(`${message.join(' ')}\n`);
      });
  });
  await once(relay.listen({ path: join(folder, 'relay'), writableAll: true }), 'listening');
  return () => void relay.close();
}
