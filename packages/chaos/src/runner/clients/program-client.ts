import { join } from 'node:path';

import type { Endpoint } from '../environment/endpoint.ts';
import type { Client, ConnectionContext } from './connection.ts';
import { programCommand } from './program-command.ts';
import { ProgramConnection } from './program-connection.ts';
import { ProgramHealth } from './program-health.ts';
import { ProgramLog } from './program-log.ts';

/** What the programs of one run share. */
interface RunState {
  readonly health: ProgramHealth;
  readonly log: ProgramLog | undefined;
}

/**
 * A client in any language: a program that reads one line of JSON for each operation, and answers with one. `command` is its
 * path, or a list of a program and its arguments. Throws `bad_arguments` if it cannot be started.
 */
export function programClient(command: string | readonly string[]): Client {
  const argv = programCommand(command);
  const name = [command].flat().join(' ');
  const runs = new Map<string | undefined, RunState>();
  return (node, context) => {
    const { directory } = context;
    const run = runs.get(directory) ?? {
      health: new ProgramHealth(name),
      log: directory === undefined ? undefined : new ProgramLog(join(directory, 'logs', 'client.log')),
    };
    runs.set(directory, run);
    run.health.throwIfBroken();
    return ProgramConnection.open({
      argv,
      env: { PYTHONUNBUFFERED: '1', ...process.env, ...variablesOf(node, context) },
      health: run.health,
      log: (text) => run.log?.write(`process ${context.process} (${node.id})`, text),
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
