import { createRequire } from 'node:module';
import type { Socket } from 'node:net';
import { fileURLToPath } from 'node:url';

import type { Route } from '../../environment/environment.ts';

export const LOOPBACK = '127.0.0.1';

/** The file exists only in `src`, which is published beside `dist`. */
export const ROUTE_HOOK: string = fileURLToPath(
  new URL('../../../../src/runner/clients/network/route-hook.cjs', import.meta.url),
);

/** The exports of `route-hook.cjs`, which are documented in that file. */
interface RouteHook {
  routesTo(routes: readonly Route[], host: string): Route[];
  install(
    find: (host: string, isForThread?: boolean) => readonly Route[],
    onConnect: (socket: Socket, host: string, port: number, route: Route | undefined) => void,
  ): (hasRoutes: boolean) => void;
}

let loaded: RouteHook | undefined;

export function routeHook(): RouteHook {
  return (loaded ??= createRequire(import.meta.url)(ROUTE_HOOK) as RouteHook);
}
