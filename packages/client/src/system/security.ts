import { invalidArgument } from '../errors.ts';
import { binaryString } from '../util/byte-strings.ts';

/** TLS options for `https://` endpoints. Each option is the content of a PEM file. */
export interface ClientTlsOptions {
  /** The authorities that may have signed a server's certificate. Default: those that Node.js knows. */
  readonly ca?: string | Uint8Array | undefined;
  /** The client's own certificate, which can identify its user to the servers, and the key for it. */
  readonly cert?: string | Uint8Array | undefined;
  readonly key?: string | Uint8Array | undefined;
}

/** The client's credentials: a user with a password, or a token. */
export interface Credentials {
  readonly user?: string | undefined;
  readonly password?: string | undefined;
  readonly token?: string | undefined;
}

/** The TLS options and headers of every connection to a server. */
export interface Security {
  readonly tls: ClientTlsOptions;
  readonly headers: { readonly authorization?: string };
}

/** Throws `invalid_argument` if the options are inconsistent. */
export function securityOf(options: Credentials & { readonly tls?: ClientTlsOptions | undefined }): Security {
  const { ca, cert, key } = options.tls ?? {};
  if ((cert === undefined) !== (key === undefined))
    throw invalidArgument('expected tls.cert and tls.key together');
  const authorization = authorizationOf(options);
  return { tls: { ca, cert, key }, headers: authorization === null ? {} : { authorization } };
}

function authorizationOf({ user, password, token }: Credentials): string | null {
  if (token !== undefined) {
    if (user !== undefined || password !== undefined)
      throw invalidArgument('expected either a token or a user with a password');
    if (!/^[\x21-\x7e]+$/.test(token)) throw invalidArgument('expected a token without spaces');
    return `Bearer ${token}`;
  }
  if (user === undefined && password === undefined) return null;
  if (user === undefined || password === undefined) throw invalidArgument('expected a user and a password');
  if (user.includes(':')) throw invalidArgument('expected a user name without a colon');
  // The credentials are encoded as UTF-8 (RFC 7617, 2.1).
  return `Basic ${btoa(binaryString(new TextEncoder().encode(`${user}:${password}`)))}`;
}
