import { ChaosError, messageOf } from '../../../errors.ts';
import { warn } from '../../../util/unknown-names.ts';
import type { Route } from '../../environment/environment.ts';
import type { Connection } from '../connection.ts';
import type { ProgramLaunch } from '../program-connection.ts';
import { ProgramNamespace } from './program-namespace.ts';
import { ProgramPlacement, type Place, type ProgramFailure } from './program-placement.ts';
import { ROUTE_HOOK } from './route-hook.ts';

const STDERR_CHARACTERS = 8000;

/** Starts the client programs of a run in a place where the nodes' own names and addresses are reachable. */
export class ProgramNetwork {
  readonly #routes: readonly Route[];
  #namespace: ProgramNamespace | undefined;
  #placement: Promise<ProgramPlacement> | undefined;
  #hasWarned = false;

  constructor(routes: readonly Route[]) {
    this.#routes = routes;
  }

  /** `open` starts a program. It is called again if the programs move into or out of the namespace. */
  async connect(
    launch: ProgramLaunch,
    open: (launch: ProgramLaunch) => Promise<Connection>,
  ): Promise<Connection> {
    const placement = await (this.#placement ??= this.#prepare());
    let { place } = placement;
    // What the program has printed since the last operation ended.
    let stderr = '';
    const onStderr = (text: string): void => void (stderr = (stderr + text).slice(-STDERR_CHARACTERS));
    const start = (): Promise<Connection> => open({ ...this.#launchIn(place, launch), onStderr });
    let connection = await start();
    let moved = Promise.resolve();
    const move = async (): Promise<void> => {
      await connection.close?.();
      ({ place } = placement);
      connection = await start();
    };
    const noteFailure = (kind: ProgramFailure['kind'], error = ''): void => {
      if (place === placement.place) placement.noteFailure({ kind, error, stderr }, performance.now());
    };
    return {
      invoke: async (operation, signal) => {
        if (place !== placement.place) await (moved = move());
        try {
          const outcome = await connection.invoke(operation, signal);
          if (outcome.type === 'ok') this.#noteSuccess(placement, place, stderr);
          else noteFailure('answer', outcome.error);
          return outcome;
        } catch (error) {
          if (!(error instanceof ChaosError)) noteFailure(signal.aborted ? 'timeout' : 'crash');
          throw error;
        } finally {
          stderr = '';
        }
      },
      teardown: (signal) => connection.teardown?.(signal),
      close: () => moved.finally(() => connection.close?.()),
    };
  }

  async close(): Promise<void> {
    await this.#placement;
    await this.#namespace?.close();
  }

  async #prepare(): Promise<ProgramPlacement> {
    const hosts = this.#routes.flatMap(({ address, names }) => [address, ...names]);
    try {
      this.#namespace = await ProgramNamespace.create(this.#routes);
      return new ProgramPlacement({ hosts, namespace: this.#namespace });
    } catch (error) {
      return new ProgramPlacement({ hosts, obstacle: messageOf(error) });
    }
  }

  #launchIn(place: Place, { argv, env }: ProgramLaunch): ProgramLaunch {
    if (place === 'namespace') return { argv: (this.#namespace as ProgramNamespace).shell(argv), env };
    const NODE_OPTIONS = `${env['NODE_OPTIONS'] ?? ''} --require ${JSON.stringify(ROUTE_HOOK)}`;
    return { argv, env: { ...env, NODE_OPTIONS, CHAOS_ROUTES: JSON.stringify(this.#routes) } };
  }

  #noteSuccess(placement: ProgramPlacement, place: Place, stderr: string): void {
    placement.noteSuccess(place, stderr);
    if (place === 'namespace' || this.#namespace === undefined || this.#hasWarned) return;
    this.#hasWarned = true;
    warn(
      'the client program failed in the network namespace of the run, which cannot reach other computers; it now runs outside the namespace, where only Node.js programs can reach the addresses that the nodes advertise',
    );
  }
}
