import { isIP, type Socket } from 'node:net';

import { isLoopback } from '@seaworthy/replica/internal';

/** Names that an attacker cannot register in public DNS: names without a dot, and private-use domains. */
const PRIVATE_NAME = /^[^.]*$|\.(?:localhost|local|internal|home\.arpa|svc)$/;

export const UNKNOWN_HOST =
  'requests under this host name are refused, because a web page could have sent them. Add the name to --allowed-hosts of the server';

export const STILL_STARTING =
  'this server has not caught up since its start, and serves this host name only if access control is on or --allowed-hosts lists it';

export interface HostCheckOptions {
  /** The public names of this server that the operator has listed. A name may begin with `*`. */
  readonly allowedHosts?: readonly string[] | undefined;
  readonly advertiseClients?: string | undefined;
  readonly isAccessControlOn: () => boolean;
  /** Whether the server has caught up since its start. */
  readonly isCurrent?: () => boolean;
}

/**
 * The defence against DNS rebinding, in which the host name of a web page is made to point at this server. The page can
 * choose or omit every header that would reveal a browser, but not the host name.
 */
export class HostCheck {
  readonly #patterns: readonly string[];
  readonly #hasList: boolean;
  readonly #isAccessControlOn: () => boolean;
  readonly #isCurrent: HostCheckOptions['isCurrent'];
  /** Most requests name the same host, which then need not be parsed again. */
  #lastKnown = '';

  constructor({ allowedHosts = [], advertiseClients = '', isAccessControlOn, isCurrent }: HostCheckOptions) {
    const advertised = URL.canParse(advertiseClients) ? [new URL(advertiseClients).hostname] : [];
    this.#patterns = [...allowedHosts, ...advertised].map((name) => name.toLowerCase().replace(/\.$/, ''));
    this.#hasList = allowedHosts.length > 0;
    this.#isAccessControlOn = isAccessControlOn;
    this.#isCurrent = isCurrent;
  }

  /** Whether clients should retry after {@link refuses}, because the server may yet learn that access control is on. */
  get isProvisional(): boolean {
    return this.#isCurrent?.() === false;
  }

  /**
   * Whether a request must be refused, whoever has sent it. That is so if nothing but loopback protects the server. A
   * server in a container cannot see that its port is published on loopback only, so a list of names has the same
   * effect.
   */
  refuses(socket: Socket, host: string | undefined): boolean {
    if (!this.mayBeRebound(socket, host) || this.#isAccessControlOn()) return false;
    return this.#hasList || isOnLoopback(socket);
  }

  /** Whether `host`, with or without a port, may be the name of someone else. With TLS, the certificate proves the name. */
  mayBeRebound(socket: Socket, host = ''): boolean {
    if (host === this.#lastKnown || 'encrypted' in socket) return false;
    const name = hostNameIn(host);
    if (isIP(name) === 0 && !PRIVATE_NAME.test(name) && !this.#patterns.some((it) => matches(it, name)))
      return true;
    this.#lastKnown = host;
    return false;
  }
}

/** Whether the client has connected to a loopback address. */
export function isOnLoopback({ localAddress = '' }: Socket): boolean {
  return isLoopback(localAddress.replace('::ffff:', ''));
}

function hostNameIn(host: string): string {
  return host
    .toLowerCase()
    .replace(/:\d*$/, '')
    .replace(/^\[|[\].]$/g, '');
}

function matches(pattern: string, name: string): boolean {
  return pattern.startsWith('*') ? name.endsWith(pattern.slice(1)) : pattern === name;
}
