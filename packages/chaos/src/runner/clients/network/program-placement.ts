import { ChaosError } from '../../../errors.ts';
import { ADDRESS_REMEDY } from './unreachable-addresses.ts';

/** How C libraries, Go, Java and Node.js report a name or an address that does not exist. No fault causes these. */
const NO_SUCH_ADDRESS =
  /network is unreachable|ENETUNREACH|ENOTFOUND|EAI_AGAIN|name resolution|name or service not known|nodename nor servname|getaddrinfo failed|no such host|UnknownHost|not resolve host/i;
const REFUSED = /refused/i;
/** How long programs are tried in one place before that place counts as failed. */
const TRIAL_MS = 3000;
/** The run ends after this many failed trials. */
const TRIALS = 4;

export type Place = 'namespace' | 'computer';

export interface ProgramFailure {
  readonly kind: 'answer' | 'crash' | 'timeout';
  readonly error: string;
  /** The program's standard error. A driver that retries may report the cause only in this log. */
  readonly stderr: string;
}

export interface PlacementOptions {
  /** Undefined if no namespace could be created. */
  readonly namespace?: { readonly hasMisses: boolean };
  /** Why there is no namespace. */
  readonly obstacle?: string;
  /** The names and addresses of the nodes. */
  readonly hosts: readonly string[];
}

/**
 * Decides where client programs run. Inside the namespace they can reach the nodes' own addresses, but nothing beyond
 * this computer. A program that downloads its packages or uses `sudo` works only outside. Programs therefore start
 * inside, and move between the two places for as long as they fail to reach an address.
 */
export class ProgramPlacement {
  place: Place;
  readonly #options: PlacementOptions;
  #hasSucceeded = false;
  /** Set if a program logs a missing address but succeeds anyway. */
  #logsInVain = false;
  #trials = 0;
  #movedAtMs = -Infinity;
  /** The last line that reported a missing address. */
  #cause: string | undefined;
  #failsSince: number | undefined;

  constructor(options: PlacementOptions) {
    this.#options = options;
    this.place = options.namespace === undefined ? 'computer' : 'namespace';
  }

  /** The first success decides where programs run, even if another program has just failed in the same place. */
  noteSuccess(place: Place, stderr: string): void {
    this.#logsInVain ||= NO_SUCH_ADDRESS.test(stderr);
    if (this.#hasSucceeded) return;
    this.place = place;
    this.#cause = undefined;
    this.#trials = 0;
    this.#movedAtMs = -Infinity;
    this.#failsSince = undefined;
    this.#hasSucceeded = true;
  }

  /**
   * Records a failure of a program in the current place. Throws `bad_client` once an address has been unreachable in
   * every place.
   */
  noteFailure(failure: ProgramFailure, nowMs: number): void {
    const { namespace, obstacle } = this.#options;
    const cause = this.#findCause(failure);
    if (cause === undefined && !this.#mayBeDueToPlace(failure, nowMs)) return;
    // Outside the namespace, the nodes' own addresses are unreachable too. An error about those would hide the address
    // that is the real problem.
    if (this.place === 'namespace' || namespace === undefined) this.#cause = cause ?? this.#cause;
    // Move at once, since a short run has no time to lose. A timeout is the exception, as the program may just be slow
    // to start.
    const movesAtOnce = this.#trials === 0 && (failure.kind !== 'timeout' || cause !== undefined);
    if (!movesAtOnce && nowMs - (this.#failsSince ??= nowMs) < TRIAL_MS) return;
    this.#failsSince = nowMs;
    if (++this.#trials >= TRIALS && this.#cause !== undefined) {
      const remedy =
        obstacle === undefined
          ? ADDRESS_REMEDY
          : `only Node.js programs can reach the nodes' own addresses here (${obstacle}); run any other program in a service of a compose file, with --client-service`;
      throw new ChaosError(
        'bad_client',
        `the client program cannot reach an address (${this.#cause}); ${remedy}`,
      );
    }
    if (namespace === undefined) return;
    this.place = this.place === 'namespace' ? 'computer' : 'namespace';
    this.#movedAtMs = nowMs;
  }

  /** A program may only be relaying such an error from a server, so the namespace or the host name must confirm it. */
  #findCause({ error, stderr }: ProgramFailure): string | undefined {
    const { namespace, hosts } = this.#options;
    const isCause = (line: string): boolean => {
      if (!NO_SUCH_ADDRESS.test(line))
        return !this.#hasSucceeded && REFUSED.test(line) && namespace?.hasMisses === true;
      return (
        namespace?.hasMisses ??
        (!this.#hasSucceeded || line.split(/[^\w.-]/).some((word) => hosts.includes(word)))
      );
    };
    const line = [...(this.#logsInVain ? [] : stderr.split('\n')), error].findLast(isCause);
    return line?.replace(/\p{Cc}/gu, ' ').slice(-300);
  }

  #mayBeDueToPlace({ kind }: ProgramFailure, nowMs: number): boolean {
    // Outside the namespace, a connection to a node's own address may hang without an error.
    if (this.place === 'computer') return !this.#hasSucceeded || nowMs - this.#movedAtMs < TRIALS * TRIAL_MS;
    return !this.#hasSucceeded && (kind === 'crash' || this.#options.namespace?.hasMisses === true);
  }
}
