import { readFileSync } from 'node:fs';
import { join } from 'node:path';

import type { ClientOptions } from '../options.ts';
import { pemIn } from '../text/to-utf8.ts';
import { UsageError, type CliIo } from './io.ts';
import { promptPassword } from './password.ts';

/** The TLS settings and credentials of the command line. */
export type AccessOptions = Pick<ClientOptions, 'tls' | 'user' | 'password' | 'token'>;

export interface AccessFlags {
  readonly tlsDir?: string;
  readonly user?: string;
}

/** The value of an environment variable; undefined if it is unset or empty. */
export function textIn(env: CliIo['env'], name: string): string | undefined {
  const text = env[name];
  return text === '' ? undefined : text;
}

/**
 * Reads certificates and credentials from flags and environment, and prompts for a missing
 * password.
 */
export async function accessOf({ tlsDir, user: flag }: AccessFlags, io: CliIo): Promise<AccessOptions> {
  const tls = tlsDir === undefined ? {} : { tls: readTls(tlsDir) };
  const user = flag ?? textIn(io.env, 'SEAWORTHY_USER');
  const token = flag === undefined ? textIn(io.env, 'SEAWORTHY_TOKEN') : undefined;
  if (user === undefined) return token === undefined ? tls : { ...tls, token };
  // Either choice could give the command more rights than its caller intends.
  if (token !== undefined)
    throw new UsageError(
      'SEAWORTHY_USER and SEAWORTHY_TOKEN are both set; unset one of them, or pass --user',
    );
  const password =
    textIn(io.env, 'SEAWORTHY_PASSWORD') ?? (await promptPassword(io, `password of ${user}: `));
  return { ...tls, user, password };
}

export function readTls(directory: string): ClientOptions['tls'] {
  const read = (name: string): string | undefined => {
    try {
      return pemIn(readFileSync(join(directory, name)), name);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined;
      throw new UsageError(`cannot read the certificates: ${(error as Error).message}`);
    }
  };
  const files = { ca: read('ca.crt'), cert: read('tls.crt'), key: read('tls.key') };
  if (files.ca === undefined && files.cert === undefined)
    throw new UsageError(`${directory} has neither ca.crt nor tls.crt`);
  return files;
}
