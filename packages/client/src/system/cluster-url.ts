import { invalidArgument } from '../errors.ts';
import { parseEndpoint } from './endpoint.ts';

/** A cluster's nodes as `host:port` or `http://user:password@host:port`: one, several separated by commas, or a list. */
export type ClusterUrl = string | URL | readonly (string | URL)[];

export interface ClusterAddress {
  readonly endpoints: readonly string[];
  readonly credentials: { readonly user: string; readonly password: string } | null;
}

const WITH_CREDENTIALS = /^(\w+:\/\/)?([^:/]+):([^/]*)@([^@]*)$/;

export function isClusterUrl(value: unknown): value is ClusterUrl {
  return typeof value === 'string' || value instanceof URL || Array.isArray(value);
}

/** Separates the endpoints from the credentials, which apply to all endpoints. */
export function parseClusterUrl(url: ClusterUrl): ClusterAddress {
  const texts = [url].flat().map((each) => (each instanceof URL ? textOf(each) : each));
  if (texts.some((text) => typeof text !== 'string')) throw invalidArgument('expected URLs to be strings');
  if (!texts.some((text) => text.includes('@'))) return { endpoints: texts, credentials: null };
  const parts = texts.flatMap((text) => text.split(',')).filter((part) => part.trim() !== '');
  const found = parts.map(splitCredentials);
  const [credentials = null, ...others] = found.flatMap((each) => each.credentials ?? []);
  if (others.some(({ user, password }) => user !== credentials?.user || password !== credentials.password))
    throw invalidArgument('expected the same user and password in all URLs');
  return { endpoints: found.flatMap(({ endpoints }) => endpoints), credentials };
}

function splitCredentials(text: string): ClusterAddress {
  const [match, scheme = '', user = '', password = '', host = text] =
    WITH_CREDENTIALS.exec(text.trim()) ?? [];
  try {
    parseEndpoint(scheme + host);
    const credentials = { user: decodeURIComponent(user), password: decodeURIComponent(password) };
    return { endpoints: [scheme + host], credentials: match === undefined ? null : credentials };
  } catch {
    // Neither the text nor the cause is reported, because they may hold a part of the password.
    throw invalidArgument(
      'expected a URL as http://user:password@host:port, with "%", "," and "/" in user and password percent-encoded',
    );
  }
}

/** A `URL` drops the default port of its scheme, which an endpoint must name. */
function textOf({ protocol, username, password, hostname, port, pathname, search }: URL): string {
  const credentials = username === '' && password === '' ? '' : `${username}:${password}@`;
  const number = port || (protocol === 'https:' ? '443' : '80');
  return `${protocol}//${credentials.replaceAll(',', '%2C')}${hostname}:${number}${pathname}${search}`;
}
