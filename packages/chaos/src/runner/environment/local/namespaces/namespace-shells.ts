import { pathWithSbin } from '../../find-program.ts';
import { LOCAL_SHELL, type Shell } from '../../shell.ts';
import type { NamespaceHolder } from './namespace-holder.ts';

/**
 * Whether the runner is root. Any other user gets the right to create networks by entering a user namespace, in which
 * that user is root.
 */
export function isRoot(): boolean {
  return process.geteuid?.() === 0;
}

export const inNewNetwork: Shell = (argv) => [
  ...['unshare', ...(isRoot() ? [] : ['--user', '--map-root-user']), '--net', '--ipc', '--'],
  ...argv,
];

/** Runs in the holder's namespaces, with the right to change them. */
export function asAdministrator(holder: NamespaceHolder): Shell {
  return (argv) => ['env', `PATH=${pathWithSbin()}`, ...enter(holder), ...argv];
}

/**
 * Runs a program in the holder's namespaces with the runner's user id, since servers such as PostgreSQL refuse to run
 * as root. `prepare` runs before the user id is restored, so it still has the right to change the namespaces.
 */
export function asRunner(holder: NamespaceHolder, prepare: Shell = LOCAL_SHELL): Shell {
  const ids = [`--map-user=${process.geteuid?.()}`, `--map-group=${process.getegid?.()}`];
  return (argv) => [...enter(holder), ...prepare([...(isRoot() ? [] : ['unshare', ...ids, '--']), ...argv])];
}

function enter({ pid }: NamespaceHolder): readonly string[] {
  const user = isRoot() ? [] : ['--user', '--preserve-credentials'];
  return ['nsenter', `--target=${pid}`, ...user, '--net', '--ipc', '--'];
}
