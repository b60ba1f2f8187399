import { type Address, formatAddress, isLoopback } from '@seaworthy/replica/internal';

/** What protects a node's ports, according to its options. */
export interface Protection {
  /** `optional`: the node has a secret or TLS, but still accepts connections without it. */
  readonly secret: Use;
  readonly peerTls: Use;
  readonly clientTls: Use;
  readonly requiresClientCertificates: boolean;
  readonly hasRootPassword: boolean;
  /** Whether the operator has declared the network trusted. */
  readonly isInsecure: boolean;
  /** Whether no option names other nodes. */
  readonly isAlone: boolean;
  readonly ports: Readonly<Partial<Record<Port, Address | undefined>>>;
}

type Use = 'none' | 'optional' | 'required';
type Port = 'listen-clients' | 'listen-lines' | 'listen-peers' | 'listen-health';

/** A mistake, with the name of the flag that it is about. */
export type ProtectionMistake = readonly [flag: Port | 'root-password-file', what: string];

/** The messages serve the command and `startServer`, so they name each flag together with its option. */
export const ROOT_PASSWORD = '--root-password-file (`rootPassword`)';
export const INSECURE = '--insecure (`insecure: true`)';
const SECRET = '--secret-file (`secret`)';
export const NEEDS_SECRET: string =
  'access control needs a secret or TLS between the nodes, or any program could join the cluster and copy all keys. ' +
  `Give every node ${SECRET}. To keep a running cluster available, restart its nodes in turn with ` +
  '--secret-optional (`secretOptional`) as well, and then again without it';

export function useOf(isGiven: boolean, isOptional: boolean | undefined): Use {
  if (!isGiven) return 'none';
  return isOptional === true ? 'optional' : 'required';
}

/** Whether a node must prove that it belongs to the cluster before the peer port tells it anything. */
export function authenticatesPeers({ secret, peerTls }: Protection): boolean {
  return secret === 'required' || peerTls === 'required';
}

/** The address of a client port that nothing but access control protects, or null if there is no such port. */
export function portNeedingAccess(protection: Protection): Address | null {
  const { ports, isInsecure, clientTls, requiresClientCertificates } = protection;
  if (isInsecure || (clientTls === 'required' && requiresClientCertificates)) return null;
  return [ports['listen-clients'], ports['listen-lines']].find(isOnNetwork) ?? null;
}

/** Explains that the client port at `address` must not be served while access control is off. */
export function openClientPort(
  address: Address,
  remedy = `Set ${ROOT_PASSWORD} to turn access control on`,
): string {
  return reachable(address, 'read and change all data', remedy);
}

/**
 * The mistakes that the options alone show. Access control is stored in the cluster, so `ProtectionGuard` checks the
 * rest once the node has the cluster's state.
 */
export function protectionMistakes(protection: Protection): readonly ProtectionMistake[] {
  const { secret, peerTls, hasRootPassword, isAlone, isInsecure, ports } = protection;
  const mistakes: ProtectionMistake[] = [];
  if (hasRootPassword && !isAlone && secret === 'none' && peerTls !== 'required')
    mistakes.push(['root-password-file', NEEDS_SECRET]);
  if (isInsecure) return mistakes;
  const peers = ports['listen-peers'];
  if (isOnNetwork(peers) && !authenticatesPeers(protection))
    mistakes.push([
      'listen-peers',
      reachable(
        peers,
        'join the cluster and copy all keys',
        secret === 'none'
          ? `Set ${SECRET}`
          : 'Remove --secret-optional (`secretOptional`) once every node has the secret',
      ),
    ]);
  if (hasRootPassword || [secret, peerTls, protection.clientTls].some((use) => use !== 'none'))
    return mistakes;
  for (const port of ['listen-clients', 'listen-lines'] as const)
    if (isOnNetwork(ports[port])) mistakes.push([port, openClientPort(ports[port])]);
  // The health port shows only what a protected client port shows without a login, so it needs no protection of its own.
  const health = ports['listen-health'];
  if (isOnNetwork(health))
    mistakes.push([
      'listen-health',
      reachable(health, 'read the metrics', `Set ${ROOT_PASSWORD} to protect the data`),
    ]);
  return mistakes;
}

function isOnNetwork(address: Address | undefined): address is Address {
  return address !== undefined && !isLoopback(address.host);
}

function reachable(address: Address, harm: string, remedy: string): string {
  return (
    `${formatAddress(address)} is reachable from other machines, and any program that reaches it could ${harm}. ` +
    `${remedy}, or set ${INSECURE} if the network is trusted`
  );
}
