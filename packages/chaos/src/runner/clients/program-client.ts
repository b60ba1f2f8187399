import assert from 'node:assert';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';

import { ChaosError, messageOf } from '../../errors.ts';
import { peerPortsOf, type Endpoint } from '../environment/endpoint.ts';
import type { Client, Connection, ConnectionContext } from './connection.ts';
import { ClientNetwork } from './network/client-network.ts';
import { programCommand } from './program-command.ts';
import { ProgramConnection, type ProgramLaunch } from './program-connection.ts';
import { ProgramHealth } from './program-health.ts';
import { ProgramLog } from './program-log.ts';

/**
 * The time that a program in a container is given to start. The runner cannot see when such a program is ready, and the
 * first operation must not time out because of the start-up.
 */
const SERVICE_START_MS = 3000;

/** What the programs of one run share. */
interface RunState {
  readonly health: ProgramHealth;
  readonly log: ProgramLog | undefined;
}

/**
 * A client in any language: a program that reads one line of JSON for each operation, and answers with one line of
 * JSON. `command` is its path, or a list of a program and its arguments. Throws `bad_arguments` if it cannot be
 * started.
 */
export function programClient(command: string | readonly string[]): Client {
  const argv = programCommand(command);
  const start = starterOf(command);
  return (node, context) => {
    const env = { PYTHONUNBUFFERED: '1', ...process.env, ...variablesOf(node, context) };
    const open = (launch: ProgramLaunch): Promise<Connection> => start(launch, node, context);
    return ClientNetwork.current?.programs?.connect({ argv, env }, open) ?? open({ argv, env });
  };
}

/** A client program in a service of a compose file. It is in the nodes' network, wherever the engine runs. */
export function serviceClient(service: string, command: string | readonly string[]): Client {
  const start = starterOf(command);
  return (node, context) => {
    const environment = ClientNetwork.current?.environment;
    assert(environment?.serviceShell !== undefined, 'a client in a service needs a compose file');
    const inside = (endpoint: Endpoint): Endpoint => {
      const ports = peerPortsOf(endpoint, environment.routes);
      // Unlike an address, the name works on whichever network the two services share.
      return { ...endpoint, host: endpoint.id, ports, port: Object.values(ports)[0] as number };
    };
    const variables = variablesOf(inside(node), { ...context, nodes: context.nodes.map(inside) });
    try {
      const shell = environment.serviceShell(service, { PYTHONUNBUFFERED: '1', ...variables });
      const opening = start({ argv: shell([command].flat()), env: process.env }, node, context);
      return Promise.all([opening, delay(SERVICE_START_MS)]).then(([connection]) => connection);
    } catch (cause) {
      throw new ChaosError('bad_client', `clientService: ${messageOf(cause)}`, { cause });
    }
  };
}

function starterOf(
  command: string | readonly string[],
): (launch: ProgramLaunch, node: Endpoint, context: ConnectionContext) => Promise<Connection> {
  const name = [command].flat().join(' ');
  const runs = new Map<string | undefined, RunState>();
  return async (launch, node, { directory, process }) => {
    const run = runs.get(directory) ?? {
      health: new ProgramHealth(name),
      log: directory === undefined ? undefined : new ProgramLog(join(directory, 'logs', 'client.log')),
    };
    runs.set(directory, run);
    run.health.throwIfBroken();
    return await ProgramConnection.open({
      ...launch,
      health: run.health,
      log: (text) => run.log?.write(`process ${process} (${node.id})`, text),
    });
  };
}

/** The names do not begin with `SEAWORTHY_`, which Seaworthy's own programs would read as their settings. */
function variablesOf(node: Endpoint, context: ConnectionContext): Record<string, string> {
  const ports = Object.entries(node.ports).map(([name, port]): [string, string] => [
    `CHAOS_PORT_${name.toUpperCase().replace(/\W/g, '_')}`,
    String(port),
  ]);
  return {
    CHAOS_NODE: node.id,
    CHAOS_HOST: node.host,
    CHAOS_PORT: String(node.port),
    ...Object.fromEntries(ports),
    CHAOS_NODES: context.nodes.map(({ id, host, port }) => `${id}=${host}:${port}`).join(' '),
    CHAOS_PROCESS: String(context.process),
    CHAOS_TIMEOUT_MS: String(context.timeoutMs),
    CHAOS_ISOLATION: context.isolation ?? '',
  };
}
