import { commandNames } from './commands.ts';
import { exportedNames } from './exports.ts';
import type { Names } from './name-list.ts';
import { routeNames } from './routes.ts';

/** The public names of this built checkout. Finding them needs no process and no socket. */
export async function publicNames(): Promise<Names> {
  return new Map([...exportedNames(), ...(await commandNames()), ...(await routeNames())]);
}
