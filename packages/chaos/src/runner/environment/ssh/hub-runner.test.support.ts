// A runner inside the hub's namespace. A test sends it messages to call its functions and the methods of its
// environment.
import { messageOf } from '../../../errors.ts';
import type { SystemDefinition } from '../define-system.ts';
import type { Environment, NodeExit } from '../environment.ts';
import type { SystemUnderTest } from '../system.ts';
import { askTime, timeServer, timeServerCommand } from '../testing/time-server.test.support.ts';
import { createSshEnvironment, type SshEnvironmentOptions } from './ssh-environment.ts';

export type HubOptions = Omit<SshEnvironmentOptions, 'system'> & {
  readonly system: Partial<SystemDefinition> & { readonly program?: string; readonly isPlain?: boolean };
};

let environment: Environment;
const exits: NodeExit[] = [];

/**
 * Starts three kinds of process: a shell that keeps running, the server, which overwrites its environment variables,
 * and a daemon that has no environment variables.
 */
const WITH_DAEMON = '(env -i setsid tail -f /dev/null &); "$@"; true';

function systemOf({ program = 'sh', isPlain = false, ...definition }: HubOptions['system']): SystemUnderTest {
  return timeServer({
    command: (node) => [...(isPlain ? [] : [program, '-c', WITH_DAEMON, 'sh']), ...timeServerCommand(node)],
    setUp: (node) => node.run(['sh', '-c', 'cat >set-up'], { input: node.id }),
    ...definition,
  });
}

const functions = {
  create: async (options: HubOptions): Promise<void> => {
    environment = await createSshEnvironment({ ...options, system: systemOf(options.system) });
    environment.watchExits?.((exit) => exits.push(exit));
    await environment.start();
  },
  exits: () => exits,
  ask: (node: string) => askTime(environment.nodes.find(({ id }) => id === node)),
  run: (node: string, argv: string[]) => environment.actions?.(node).run(argv),
};

type Methods = Record<string, (...args: unknown[]) => unknown>;

/** `name`: such as `kill` or `cpu.limit`. */
async function call(name: string, args: unknown[]): Promise<unknown> {
  const [first = '', second] = name.split('.');
  const owner: object = first in functions ? functions : environment;
  if (second === undefined) return await (owner as Methods)[first]?.(...args);
  return await (Reflect.get(owner, first) as Methods)[second]?.(...args);
}

process.on('message', ([id, name, args]: [number, string, unknown[]]) => {
  call(name, args).then(
    (value) => process.send?.({ id, value }),
    (error: { code?: string }) =>
      process.send?.({ id, error: { code: error.code, message: messageOf(error) } }),
  );
});
process.on('disconnect', () => process.exit());
