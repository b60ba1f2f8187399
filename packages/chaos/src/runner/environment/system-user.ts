import { ChaosError } from '../../errors.ts';
import { checkRequirements } from './check-requirements.ts';
import { runIn, type Shell } from './shell.ts';

/** The account that runs a node in the place of root. */
export interface SystemUser {
  readonly name: string;
  readonly uid: number;
  readonly gid: number;
  readonly home: string;
}

/** Throws `environment_unavailable` if there is no such user, or no way to become one. `where`: such as `on db1`. */
export async function lookUpUser(
  shell: Shell,
  name: string,
  where = 'on this computer',
): Promise<SystemUser> {
  await checkRequirements(shell, [{ program: 'setpriv', install: 'apt-get install util-linux' }], where);
  const entry = await runIn(shell, ['sh', '-c', 'getent passwd -- "$1" || true', 'sh', name]);
  const [found = '', , uid, gid, , home = '/'] = entry.split(':');
  if (uid === undefined)
    throw new ChaosError('environment_unavailable', `the system's user ${name} does not exist ${where}`);
  return { name: found, uid: Number(uid), gid: Number(gid), home };
}

/**
 * Runs a command as this user instead of root. Unlike `su`, `setpriv` execs the program, and keeps the resource limits
 * that mark a node's processes.
 */
export function asUser({ name, uid, gid, home }: SystemUser): Shell {
  return (argv) => [
    ...['env', `HOME=${home}`, `USER=${name}`, `LOGNAME=${name}`],
    ...['setpriv', `--reuid=${uid}`, `--regid=${gid}`, '--init-groups', '--', ...argv],
  ];
}
