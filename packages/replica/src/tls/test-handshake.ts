/**
 * Trial handshakes in memory. They find files that load but would break connections, before any connection
 * uses them.
 */
import { isIP } from 'node:net';
import { duplexPair } from 'node:stream';
import { connect, createServer, type ConnectionOptions, type TlsOptions, type TLSSocket } from 'node:tls';

import { SERVER_REMEDIES, type Remedies } from '../util/remedies.ts';
import { allows, CLIENT_AUTH, SERVER_AUTH, subjectOf } from './chain.ts';
import { transportTls, type Credentials } from './credentials.ts';

const RENEW = 'Renew it, or correct the clock of this machine';
const COMPLETE_CHAIN =
  'Put the authority that signed it into ca.crt, and append any intermediate authorities to tls.crt';

/** What the errors of OpenSSL mean for the files. */
const CAUSES: Readonly<Record<string, string>> = {
  CERT_HAS_EXPIRED: `tls.crt or one of its authorities has expired. ${RENEW}`,
  CERT_NOT_YET_VALID:
    'tls.crt or one of its authorities is not valid yet. Wait, or correct the clock of this machine',
  UNABLE_TO_VERIFY_LEAF_SIGNATURE: `no authority in ca.crt has signed tls.crt. ${COMPLETE_CHAIN}`,
  UNABLE_TO_GET_ISSUER_CERT_LOCALLY: `no authority in ca.crt has signed tls.crt. ${COMPLETE_CHAIN}`,
  SELF_SIGNED_CERT_IN_CHAIN: `no authority in ca.crt has signed tls.crt. ${COMPLETE_CHAIN}`,
  DEPTH_ZERO_SELF_SIGNED_CERT: 'tls.crt is self-signed and not in ca.crt. Add it there',
  INVALID_PURPOSE:
    'the key usages of tls.crt or of one of its authorities do not allow this use. Have it issued with digitalSignature and serverAuth, for nodes also with clientAuth',
};

/**
 * Returns the reason why clients could not connect to a server with these files, or null if they can. `before` holds
 * the files that would be replaced.
 */
export async function tryForClients(next: Credentials, before?: Credentials): Promise<string | null> {
  // The server does not know which authorities and names its clients expect.
  const failure = await tryTrusting(next, next.certificate.toString());
  if (failure !== null || before?.context.ca === undefined) return failure;
  // If the server's previous certificate could be verified with `ca.crt`, its clients probably rely on that file.
  if ((await tryTrusting(before, before.context.ca)) !== null) return null;
  const why = await tryTrusting(next, next.context.ca);
  if (why === null || (await tryTrusting(next, undefined)) === null) return null;
  return `${why}. If clients trust it as it is, restart the server`;
}

/** Tries a handshake with a client that trusts `ca`. Without `ca`, the client trusts the public authorities. */
function tryTrusting({ context }: Credentials, ca: ConnectionOptions['ca']): Promise<string | null> {
  const trust = { ca, allowPartialTrustChain: true };
  const client = { ...trust, ciphers: context.ciphers, checkServerIdentity: () => undefined };
  return handshake(context, client, () => null, SERVER_REMEDIES);
}

/**
 * Returns the reason why two nodes with these files could not connect, or null if they can. `host` is the name that the
 * other nodes expect, if it is known.
 */
export async function tryForPeers(
  credentials: Credentials,
  host: string | null,
  remedies: Remedies = SERVER_REMEDIES,
): Promise<string | null> {
  const { certificate } = credentials;
  const subject = `tls.crt (${subjectOf(certificate)})`;
  const usages = certificate.keyUsage as readonly string[] | undefined;
  if (usages === undefined || !allows(certificate, SERVER_AUTH) || !allows(certificate, CLIENT_AUTH))
    return `${subject} lacks the extended key usage serverAuth or clientAuth. Have it issued with both${remedies.otherCertificates}`;
  if (
    host !== null &&
    (isIP(host) === 0 ? certificate.checkHost(host) : certificate.checkIP(host)) === undefined
  )
    return `${subject} does not include ${host}, by which other nodes know this one. Have it issued for that host, or set ${remedies.certificateName} to a name that the certificates of all nodes include`;
  const { server, client } = transportTls(credentials, {});
  return await handshake(
    { ...server, rejectUnauthorized: false },
    { ...client, checkServerIdentity: () => undefined },
    (socket) => {
      if (!socket.authorized)
        return explain(String(socket.authorizationError), String(socket.authorizationError), remedies);
      const why = credentials.whyRevoked(socket.getPeerCertificate(true));
      return why === null ? null : `tls.crt is refused: ${why}. Replace tls.crt or ca.crl`;
    },
    remedies,
  );
}

/**
 * Runs a handshake in memory. Resolves with the first failure on either side, or else with the result of `judge` for
 * the server's socket.
 */
async function handshake(
  server: TlsOptions,
  client: ConnectionOptions,
  judge: (accepted: TLSSocket) => string | null,
  remedies: Remedies,
): Promise<string | null> {
  const ends = duplexPair();
  try {
    return await new Promise<string | null>((resolve) => {
      const fail = ({ code = '', message }: NodeJS.ErrnoException): void =>
        resolve(explain(code, message, remedies));
      for (const end of ends) end.on('error', fail);
      const accepted = new Promise<TLSSocket>((accept) => {
        createServer(server, (socket) => accept(socket.on('error', fail)))
          .on('tlsClientError', fail)
          .emit('connection', ends[0]);
      });
      accepted.catch(fail);
      connect(
        { ...client, socket: ends[1], rejectUnauthorized: true },
        () => void accepted.then(judge).then(resolve, fail),
      ).on('error', fail);
    });
  } finally {
    for (const end of ends) end.destroy();
  }
}

function explain(code: string, message: string, remedies: Remedies): string {
  return (
    CAUSES[code] ??
    `a handshake with tls.crt and tls.key fails (${message.trim()}). Check both${remedies.checkCiphers}`
  );
}
