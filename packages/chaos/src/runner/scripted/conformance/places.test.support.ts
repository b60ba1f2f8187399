// Starts three sensors in each environment.
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { baseImage } from '../../environment/containers/docker/image.ts';
import { createStdioEnvironment } from '../../environment/stdio/stdio-environment.ts';
import type { NodeContext, NodeStatus, SystemUnderTest } from '../../environment/system.ts';
import type { RunningSystem } from '../running-system.ts';
import { ScriptedSystem, startSystem, type StartOptions } from '../start-system.ts';
import { askOverHttp, NODES, Sensors } from './sensors.test.support.ts';

/** With `-native`, the runner is not told that the sensor runs on Node.js, and so uses libfaketime. */
export const PLACES = [
  'namespaces',
  'namespaces-native',
  'proxies',
  'docker',
  'docker-native',
  'compose',
  'ssh',
  'stdio',
] as const;
export type Place = (typeof PLACES)[number];

export interface PlaceOptions {
  readonly directory: string;
  /** The faults that will be injected. */
  readonly prepare: readonly string[];
  readonly sshConfig?: string | undefined;
}

const FOLDER = fileURLToPath(new URL('../../../../src/runner/scripted/conformance', import.meta.url));
const PROGRAM = 'sensor.test.support.mjs';
const LOCAL = [process.execPath, join(FOLDER, PROGRAM)];
const IN_CONTAINER = ['node', `/sensor/${PROGRAM}`];
const NETWORKS = { back: { internal: true }, front: {} };

function argumentOf({ dataDir, listenClients, listenPeers, peers }: NodeContext): string {
  const lists = [...peers].map(([id, address]) => [id, [address]] as const);
  return JSON.stringify({
    dataDir,
    http: listenClients,
    listen: listenPeers,
    peers: Object.fromEntries(lists),
  });
}

const SENSOR: SystemUnderTest = {
  name: 'sensor',
  runtime: 'node',
  hasStatus: true,
  electionTimeoutMs: 1000,
  ports: { http: { port: 8080, protocol: 'tcp' }, peer: { port: 7000, protocol: 'tcp' } },
  command: (context) => ({ argv: [...LOCAL, argumentOf(context)] }),
  // Every node claims to lead, so that a sequence always finds a successor.
  status: async (url, signal, node) => ({
    node: node?.id ?? url,
    role: 'leader',
    term: 1,
    clock: await askOverHttp<NonNullable<NodeStatus['clock']>>(url, { type: 'clock' }, signal),
  }),
};

export async function startSensors(place: Place, options: PlaceOptions): Promise<Sensors> {
  const { directory, prepare } = options;
  if (place === 'stdio') return new Sensors(await startOnStdio(directory), 'stdio');
  const system = await startSystem({
    nodes: NODES,
    directory,
    prepare,
    diskSize: 32,
    ...(await placementOf(place, options)),
  });
  return new Sensors(system, place === 'proxies' ? 'tcp' : 'udp');
}

async function placementOf(
  place: Exclude<Place, 'stdio'>,
  { directory, sshConfig }: PlaceOptions,
): Promise<StartOptions> {
  const system: SystemUnderTest = { ...SENSOR, runtime: place.endsWith('-native') ? 'native' : 'node' };
  if (place === 'ssh') return { system, ssh: { hosts: ['m1', 'm2', 'm3'], config: sshConfig } };
  if (place === 'proxies') return { system, env: place };
  if (place.startsWith('namespaces')) return { system, env: 'namespaces' };
  const name = (await baseImage()) ?? 'seaworthy-base:bookworm';
  if (place === 'compose') return { system, compose: await writeComposeFile(directory, name) };
  const container = {
    image: { name },
    clientPort: 8080,
    peerPort: 7000,
    dataDir: '/data',
    folder: { here: FOLDER, there: '/sensor' },
    command: (context: NodeContext) => ({ argv: [...IN_CONTAINER, argumentOf(context)] }),
  };
  return { system: { ...system, container }, env: 'docker' };
}

/** Each service is in two networks, and has a different name in each network. */
async function writeComposeFile(directory: string, image: string): Promise<string> {
  const by = (keys: readonly string[], make: (key: string) => unknown): object =>
    Object.fromEntries(keys.map((key) => [key, make(key)]));
  const networks = Object.keys(NETWORKS);
  const peers = by(NODES, (id) => networks.map((network) => `${id}-${network}:7000`));
  const services = by(NODES, (id) => ({
    image,
    entrypoint: [
      ...IN_CONTAINER,
      JSON.stringify({ dataDir: '/data', http: '0.0.0.0:8080', listen: '0.0.0.0:7000', peers }),
    ],
    volumes: [`${FOLDER}:/sensor:ro`, `${id}:/data`],
    networks: by(networks, (network) => ({ aliases: [`${id}-${network}`] })),
  }));
  const path = join(directory, 'compose.yml');
  await writeFile(path, JSON.stringify({ services, networks: NETWORKS, volumes: by(NODES, () => ({})) }));
  return path;
}

/** Starts the sensors as programs for Maelstrom, which `startSystem` does not accept. */
async function startOnStdio(directory: string): Promise<RunningSystem> {
  const environment = await createStdioEnvironment({
    name: 'sensor',
    argv: LOCAL,
    nodes: NODES,
    runId: `sensor-${process.pid}`,
    directory,
    seed: 1,
    latency: { meanMs: 0, distribution: 'constant' },
    logged: [],
    setUp: [],
    mayHaveLeader: false,
  });
  const system = new ScriptedSystem(environment, {
    facilities: ['disk', 'cpu', 'clock'],
    startTimeoutMs: 30_000,
    temporary: undefined,
  });
  await system.start();
  return system;
}
