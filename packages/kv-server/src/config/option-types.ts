import type { NodeId } from '@seaworthy/core';
import { isNodeId } from '@seaworthy/core/internal';
import { type Address, formatAddress, parseAddress } from '@seaworthy/replica/internal';
import { z } from 'zod';

import { CIPHER_SUITES } from '../tls/cipher-suites.ts';
import { parseOrigin } from '../util/origin.ts';

/*
 * Option types. Each accepts a string (from a flag or the environment) or a JSON number or boolean (from a
 * file); its error message says what was expected.
 */

export type OptionType<Value> = z.ZodPipe<z.ZodUnknown, z.ZodTransform<Value, unknown>>;

/** Reports which part of a value is wrong. */
type Blame = (part: string) => undefined;

function readAs<Value>(
  expected: string,
  read: (value: unknown, blame: Blame) => Value | undefined,
): OptionType<Value> {
  return z.unknown().transform((input, context): Value => {
    let wrong = '';
    const value = read(input, (part) => void (wrong = ` (wrong: ${part})`));
    if (value !== undefined) return value;
    context.addIssue({ code: 'custom', message: `${expected}${wrong}` });
    return z.NEVER;
  });
}

export function wholeNumber(minimum: number, maximum: number): OptionType<number> {
  return readAs(`a whole number from ${minimum} to ${maximum}`, (input) => {
    const value = typeof input === 'string' && /^\d{1,15}$/.test(input) ? Number(input) : input;
    if (typeof value !== 'number' || !Number.isSafeInteger(value)) return undefined;
    return value >= minimum && value <= maximum ? value : undefined;
  });
}

/** A number from 0 to 1. */
export function share(): OptionType<number> {
  return readAs('a number from 0 to 1', (input) => {
    const value = typeof input === 'string' && /^(?:0|1|\d*\.\d+)$/.test(input) ? Number(input) : input;
    return typeof value === 'number' && value >= 0 && value <= 1 ? value : undefined;
  });
}

export function truth(): OptionType<boolean> {
  return readAs('true or false', (input) => {
    if (input === true || input === 'true') return true;
    return input === false || input === 'false' ? false : undefined;
  });
}

export function oneOf<const Name extends string>(...names: readonly Name[]): OptionType<Name> {
  return readAs(`one of ${names.join(', ')}`, (input) => names.find((name) => name === input));
}

export function textLike(pattern: RegExp, expected: string): OptionType<string> {
  return readAs(expected, (input) => (typeof input === 'string' && pattern.test(input) ? input : undefined));
}

export function path(): OptionType<string> {
  return textLike(/^[^\0]+$/, 'a path');
}

export function nodeIdentifier(): OptionType<NodeId> {
  return readAs<NodeId>(
    '1 to 63 letters, digits, dots, underscores and hyphens, a letter or digit first',
    (input) => (typeof input === 'string' && isNodeId(input) ? input : undefined),
  );
}

export function address(): OptionType<Address> {
  return readAs<Address>('host:port, such as 127.0.0.1:7400 or [::1]:7400', (input) =>
    typeof input === 'string' ? parseAddress(input) : undefined,
  );
}

/** Splits a comma-separated list, ignoring blanks and empty items. */
function partsOf(list: string): readonly string[] {
  return list
    .split(',')
    .map((part) => part.trim())
    .filter((part) => part !== '');
}

/** Parses a peer address, which may also be written as a URL. */
function parsePeer(text: string): Address | undefined {
  const bare = text.trim().replace(/^(?:https?|wss?):\/\/([^/]+)\/?$/i, '$1');
  return URL.canParse(`ws://${bare}`) ? parseAddress(bare) : undefined;
}

/** Addresses, separated by commas. */
export function addresses(): OptionType<readonly Address[]> {
  return readAs<readonly Address[]>('host:port,… such as 10.0.0.1:7500', (input, blame) => {
    if (typeof input !== 'string') return undefined;
    const found: Address[] = [];
    for (const part of partsOf(input)) {
      const where = parsePeer(part);
      if (where === undefined) return blame(JSON.stringify(part));
      found.push(where);
    }
    return found.length > 0 ? found : undefined;
  });
}

/** Comma-separated cipher suites by their standard names, converted to OpenSSL's format. */
export function cipherSuites(): OptionType<string> {
  return readAs(`a list of ${Object.keys(CIPHER_SUITES).join(', ')}`, (input, blame) => {
    if (typeof input !== 'string') return undefined;
    const found: string[] = [];
    for (const part of partsOf(input)) {
      const suite = Object.hasOwn(CIPHER_SUITES, part) ? CIPHER_SUITES[part] : undefined;
      if (suite === undefined) return blame(part);
      found.push(suite);
    }
    return found.length > 0 ? found.join(':') : undefined;
  });
}

/** Host names separated by commas. A name may begin with `*.`, and `*` alone matches all hosts. */
export function hostNames(): OptionType<readonly string[]> {
  return readAs(
    'a list of host names without ports, such as kv.example.com,*.example.net',
    (input, blame) => {
      if (typeof input !== 'string') return undefined;
      const names = partsOf(input);
      const wrong = names.find((name) => !/^(?:\*|(?:\*\.)?[\w-]+(?:\.[\w-]+)*\.?)$/.test(name));
      return wrong === undefined ? names : blame(JSON.stringify(wrong));
    },
  );
}

/** Web origins separated by commas; `*` stands for all. */
export function origins(): OptionType<readonly string[]> {
  return readAs(
    'a list of origins without paths, such as https://app.example.com,http://localhost:5173',
    (input, blame) => {
      if (typeof input !== 'string') return undefined;
      const texts = partsOf(input);
      const wrong = texts.find((text) => parseOrigin(text) === undefined);
      return wrong === undefined ? texts : blame(JSON.stringify(wrong));
    },
  );
}

function parseWebUrl(input: unknown): URL | undefined {
  const url = typeof input === 'string' && URL.canParse(input) ? new URL(input) : undefined;
  return url?.protocol === 'http:' || url?.protocol === 'https:' ? url : undefined;
}

/** The URL of a server. Clients and redirects use only its scheme, host and port. */
export function serverUrl(): OptionType<string> {
  return readAs('a URL such as http://host:7400', (input) => parseWebUrl(input)?.origin);
}

/**
 * A URL with its path and query. The user, the password and the fragment are dropped, because requests do not carry
 * them.
 */
export function webUrl(): OptionType<string> {
  return readAs('a URL such as http://host:4318/otlp', (input) => {
    const url = parseWebUrl(input);
    return url && `${url.origin}${url.pathname}${url.search}`;
  });
}

/** The members of a cluster, with the addresses at which their peers reach them. */
export type Members = ReadonlyMap<NodeId, Address>;

const DEFAULT_PEER_PORT = 7500;

/** Either a list of named members, or a DNS name under which all members are found. */
export function members(): OptionType<Members | Address> {
  return readAs<Members | Address>(
    'ID=host:port,… with every id and address once, or a DNS name',
    (input, blame) => {
      if (typeof input !== 'string') return undefined;
      if (!input.includes('=') && !input.includes(',')) return parseName(input.trim());
      const found = new Map<NodeId, Address>();
      const seen = new Set<string>();
      for (const part of partsOf(input)) {
        const cut = part.indexOf('=');
        const id = part.slice(0, cut).trim();
        const where = parsePeer(part.slice(cut + 1));
        if (cut < 0 || !isNodeId(id) || where === undefined) return blame(JSON.stringify(part));
        if (found.has(id)) return blame(`${id} twice`);
        if (seen.has(formatAddress(where))) return blame(`${formatAddress(where)} twice`);
        found.set(id, where);
        seen.add(formatAddress(where));
      }
      return found.size > 0 ? found : undefined;
    },
  );
}

function parseName(name: string): Address | undefined {
  if (!/[A-Za-z]/.test(name) || !/[.:]/.test(name)) return undefined;
  return parseAddress(name.includes(':') ? name : `${name}:${DEFAULT_PEER_PORT}`);
}
