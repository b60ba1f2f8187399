import { randomUUID, X509Certificate } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { isIPv6 } from 'node:net';
import { join } from 'node:path';

import { EncodingError, pemIn } from '@seaworthy/client/internal';
import { systemClock } from '@seaworthy/core';
import type { Command } from 'commander';

import { newCommand, parse } from '../command-line.ts';
import { EXIT } from '../exit-codes.ts';
import { createAuthority, createCertificate, type Issued, type Subject } from './certificate.ts';

const AUTHORITY_DAYS = 3650;

interface Flags {
  readonly client?: readonly string[];
  readonly days: string;
}

function certsCommand(): Command {
  return newCommand(
    'certs',
    `Makes certificates for a cluster: DIR/NODE for --tls-dir of each node, and DIR/USER for a client that is known as USER.
A node is given as NAME or NAME=HOST,HOST. Its certificate is valid for its name, localhost and every HOST,
which may be an address or begin with "*.".
The authority that signs them is DIR/ca.crt with its key, and is created by the first call. Further calls add certificates or
renew them; running servers reload them automatically.`,
  )
    .argument('<DIR>')
    .argument('[NODE...]')
    .option(
      '--client <user>',
      'Common name of a client certificate; may be repeated',
      (user: string, earlier: readonly string[] = []) => [...earlier, user],
    )
    .option('--days <n>', `Days until the certificates expire; the authority lasts ${AUTHORITY_DAYS}`, '398');
}

const DAY_MS = 86_400_000;
const NAME = /^[a-z0-9][a-z0-9._-]{0,62}$/i;
const HOST = /^(?:\*\.)?[a-z0-9_](?:[a-z0-9._-]{0,251}[a-z0-9])?$/i;
const LOCAL = ['localhost', '127.0.0.1', '::1'];

/** An invalid argument, or an unusable file in the directory. */
class Mistake extends Error {}

interface CertsOptions {
  readonly directory: string;
  readonly subjects: readonly Subject[];
  readonly days: number;
}

/** `seaworthy-server certs`: returns an exit code. */
export function certs(argv: readonly string[]): number {
  const command = certsCommand();
  const exitCode = parse(command, argv);
  if (exitCode !== null) return exitCode;
  try {
    const { directory, subjects, days } = readArguments(command.args, command.opts<Flags>());
    const now = systemClock.wallNow();
    for (const { name } of subjects) checkReplaceable(directory, join(directory, name));
    const authority = authorityIn(directory, now);
    const to = Math.min(now + days * DAY_MS, endOf(authority));
    for (const subject of subjects) {
      const { certificate, key } = createCertificate(subject, { from: now, to }, authority);
      const folder = join(directory, subject.name);
      // A server that reloads between the two writes sees a mismatched key and certificate, and keeps its old pair.
      save(folder, 'tls.key', key);
      save(folder, 'tls.crt', certificate);
      save(folder, 'ca.crt', authority.certificate);
      const who = subject.hosts.length === 0 ? `client ${subject.name}` : subject.hosts.join(', ');
      say(`${folder}: for ${who}, until ${new Date(to).toISOString().slice(0, 10)}`);
    }
    return EXIT.ok;
  } catch (error) {
    const isMistake = error instanceof Mistake || error instanceof EncodingError;
    if (!isMistake && !(error instanceof Error && 'syscall' in error)) throw error;
    process.stderr.write(`seaworthy-server certs: ${error.message}\n`);
    return isMistake ? EXIT.configuration : EXIT.directory;
  }
}

function readArguments([directory = '', ...nodes]: readonly string[], flags: Flags): CertsOptions {
  const days = Number(flags.days);
  if (!Number.isInteger(days) || days < 1 || days > AUTHORITY_DAYS)
    throw new Mistake(`expected --days from 1 to ${AUTHORITY_DAYS}, got ${flags.days}`);
  const subjects = [
    ...nodes.map(readNode),
    ...(flags.client ?? []).map((name) => ({ name: checkName(name), hosts: [] })),
  ];
  const twice = subjects.find(({ name }, at) => subjects.findIndex((other) => other.name === name) < at);
  if (twice !== undefined) throw new Mistake(`${twice.name} was given twice`);
  return { directory, subjects, days };
}

function readNode(text: string): Subject {
  const cut = text.indexOf('=');
  const name = checkName(cut < 0 ? text : text.slice(0, cut));
  const hosts = cut < 0 ? [] : text.slice(cut + 1).split(',');
  const wrong = hosts.find((host) => !HOST.test(host) && (!isIPv6(host) || host.includes('%')));
  if (wrong !== undefined) throw new Mistake(`expected a host name or address, got ${JSON.stringify(wrong)}`);
  return { name, hosts: [...new Set([name, ...hosts, ...LOCAL])] };
}

function checkName(name: string): string {
  if (NAME.test(name)) return name;
  throw new Mistake(
    `expected a name of letters, digits, dots, underscores and hyphens, got ${JSON.stringify(name)}`,
  );
}

/**
 * Throws unless the files in `folder` came from the authority in `directory`. A key or certificate from elsewhere cannot
 * be made again, and a `ca.crt` that was changed may trust further authorities.
 */
function checkReplaceable(directory: string, folder: string): void {
  // `ca.crt` is copied to the folder whole, with any intermediate or further authorities.
  const authorities = certificatesIn(join(directory, 'ca.crt'));
  const isOwn = (file: string): boolean => {
    const found = certificatesIn(join(folder, file));
    const isKnown = (one: X509Certificate): boolean =>
      authorities.some(({ raw, publicKey }) => one.raw.equals(raw) || one.verify(publicKey));
    return found.length > 0 && found.every(isKnown);
  };
  // A key is judged by its certificate.
  const evidence = { 'tls.crt': 'tls.crt', 'tls.key': 'tls.crt', 'ca.crt': 'ca.crt' };
  for (const [file, certificate] of Object.entries(evidence))
    if (existsSync(join(folder, file)) && !isOwn(certificate))
      throw new Mistake(
        `${join(folder, file)} exists and does not come from the authority in ${directory}; move it away, or choose another directory`,
      );
}

/** The certificates in a file; none if it is missing or holds anything that is not a valid certificate. */
function certificatesIn(file: string): readonly X509Certificate[] {
  if (!existsSync(file)) return [];
  const blocks = pemIn(readFileSync(file), file).match(/-----BEGIN [^]*?-----END [^\n]*/g) ?? [];
  try {
    return blocks.map((block) => new X509Certificate(block));
  } catch {
    return [];
  }
}

/** Loads the certificate authority from `directory`, or creates one. */
function authorityIn(directory: string, now: number): Issued {
  const [certificateFile, keyFile] = [join(directory, 'ca.crt'), join(directory, 'ca.key')];
  const [hasCertificate, hasKey] = [existsSync(certificateFile), existsSync(keyFile)];
  if (!hasCertificate && !hasKey) {
    const made = createAuthority('Seaworthy CA', { from: now, to: now + AUTHORITY_DAYS * DAY_MS });
    save(directory, 'ca.key', made.key);
    save(directory, 'ca.crt', made.certificate);
    say(
      `${directory}: created a new certificate authority; keep ca.key secret, and do not copy it to the servers`,
    );
    return made;
  }
  // A new authority would invalidate every certificate in use.
  if (!hasCertificate || !hasKey)
    throw new Mistake(
      `${hasKey ? certificateFile : keyFile} is missing; put it back to sign more certificates`,
    );
  const found = {
    certificate: pemIn(readFileSync(certificateFile), certificateFile),
    key: pemIn(readFileSync(keyFile), keyFile),
  };
  if (endOf(found) <= now) throw new Mistake(`${certificateFile} has expired; use a new directory`);
  return found;
}

function endOf({ certificate }: Issued): number {
  try {
    return Date.parse(new X509Certificate(certificate).validTo);
  } catch (error) {
    throw new Mistake(`ca.crt is not a valid certificate: ${(error as Error).message}`);
  }
}

/** Replaces a file atomically. Private keys are readable only by their owner. */
function save(folder: string, name: string, text: string): void {
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  const path = join(folder, name);
  const draft = `${path}.${randomUUID()}.new`;
  writeFileSync(draft, text, { flag: 'wx', mode: name.endsWith('.key') ? 0o600 : 0o644 });
  renameSync(draft, path);
}

function say(line: string): void {
  process.stdout.write(`${line}\n`);
}
