import { shellWord } from '../../util/shell-word.ts';
import type { Member } from './member-rows.ts';

type Listed = readonly Pick<Member, 'name' | 'peerAddress' | 'clientUrl'>[];

/** The distance from the members' ports to the suggested ones. `up` keeps the ports in between for its own nodes. */
const PORT_DISTANCE = 20;
const MAX_PORT = 65_535;
const LOOPBACK = /^(?:localhost|127\.[\d.]+|\[::1\])$/;

function split(address: string | null | undefined): { readonly host: string; readonly port: number } | null {
  const [, host, port] = /^(.+):(\d{1,5})$/.exec(address ?? '') ?? [];
  return host === undefined ? null : { host, port: Number(port) };
}

/** The peer address and the client port of a member, as the pattern for a new node. */
function patternOf(members: Listed): {
  readonly host: string;
  readonly peers: number;
  readonly clients: number;
} {
  for (const { peerAddress, clientUrl } of members) {
    const [peers, clients] = [split(peerAddress), split(clientUrl)];
    if (peers !== null && clients !== null)
      return { host: peers.host, peers: peers.port, clients: clients.port };
  }
  return { host: '', peers: 7500, clients: 7400 };
}

/** A peer address for a further node if the cluster is on one machine. Otherwise it is empty: only the user knows it. */
export function suggestedAddress(members: Listed): string {
  const { host, peers, clients } = patternOf(members);
  if (!LOOPBACK.test(host)) return '';
  const used = members.flatMap(({ peerAddress, clientUrl }) => [
    split(peerAddress)?.port,
    split(clientUrl)?.port,
  ]);
  let distance = PORT_DISTANCE;
  while (used.includes(peers + distance) || used.includes(clients + distance)) distance++;
  return `${host}:${peers + distance}`;
}

/** The command that starts a new node at the peer address `address`. Each of `flags` is a flag with its value, if any. */
export function joinCommand(members: Listed, address: string, flags: readonly (readonly string[])[]): string {
  const pattern = patternOf(members);
  const { host, port } = split(address.trim()) ?? { host: 'HOST', port: pattern.peers };
  const shifted = port + pattern.clients - pattern.peers;
  const clientPort = shifted > 1_023 && shifted <= MAX_PORT ? shifted : pattern.clients;
  // The name is not one that `up` gives its nodes, because it also names the data directory.
  let number = 1;
  while (members.some(({ name }) => name === `extra${number}`)) number++;
  const own = [
    // On a machine of its own, a node is named after that machine.
    ...(LOOPBACK.test(host) ? [['--node-id', `extra${number}`]] : []),
    ['--listen-clients', `${host}:${clientPort}`],
    ['--listen-peers', `${host}:${port}`],
  ];
  return [['seaworthy-server'], ...own, ...flags]
    .map((words) => words.map(shellWord).join(' '))
    .join(' \\\n  ');
}
