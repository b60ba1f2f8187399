// Resets TCP connections from outside their programs. A packet filter answers the next segment that a socket sends with
// a reset, so the program sees ECONNRESET. `ss --kill` is not used, because the program would see ECONNABORTED, and
// many kernels do not support it.
//
// To make an idle socket send a segment, it is sent a SYN, which it must answer with a challenge ACK (RFC 5961).
// Neither packet leaves the namespace.

export interface SocketAddress {
  readonly address: string;
  readonly port: number;
}

/** An IPv4 connection, as one of its ends sees it. */
export interface TcpConnection {
  readonly local: SocketAddress;
  readonly remote: SocketAddress;
}

export const LIST_CONNECTIONS = 'cat /proc/net/tcp /proc/net/tcp6 2>/dev/null || :';

/**
 * The last part of an iptables rule for outgoing TCP segments. It lets the handshake pass, so that a new connection is
 * reset and not refused.
 */
export const RESET = '--tcp-flags SYN,RST NONE -j REJECT --reject-with tcp-reset';

/** Matches an IPv4 address and a port as a little-endian kernel prints them. The address may be mapped into IPv6. */
const END = String.raw`(?:0{16}FFFF0000)?(\w{8}):(\w{4})`;
/** The states are ESTABLISHED and CLOSE_WAIT. */
const OPEN_SOCKET = new RegExp(String.raw`^ *\d+: ${END} ${END} 0[18] `, 'gm');

const LISTENING_SOCKET = /^ *\d+: \w+:(\w{4}) \w+:\w+ 0A /gm;

const SEND_SYNS = `socket my $raw, AF_INET, SOCK_RAW, 255 or die "no raw socket: $!\\n";
while (my ($to, $to_port, $from, $from_port) = splice @ARGV, 0, 4) {
  my $ends = inet_aton($from) . inet_aton($to);
  my $tcp = pack "n n N N C C n n n", $from_port, $to_port, 0, 0, 0x50, 2, 1024, 0, 0;
  my $sum = unpack "%32n*", $ends . pack("n n", 6, 20) . $tcp;
  $sum = ($sum & 0xffff) + ($sum >> 16) for 1, 2;
  substr $tcp, 16, 2, pack "n", ~$sum & 0xffff;
  send $raw, pack("C x n x4 C C x2", 0x45, 40, 64, 6) . $ends . $tcp, 0, sockaddr_in 0, inet_aton $to;
}`;

/** `listed`: the output of {@link LIST_CONNECTIONS}. */
export function readConnections(listed: string): TcpConnection[] {
  const read = (address = '', port = ''): SocketAddress => ({
    address: Buffer.from(address, 'hex').reverse().join('.'),
    port: parseInt(port, 16),
  });
  return [...listed.matchAll(OPEN_SOCKET)].map(([, address, port, remoteAddress, remotePort]) => ({
    local: read(address, port),
    remote: read(remoteAddress, remotePort),
  }));
}

/** The connections that a listening socket has accepted. `listed`: the output of {@link LIST_CONNECTIONS}. */
export function readAccepted(listed: string): TcpConnection[] {
  const ports = [...listed.matchAll(LISTENING_SOCKET)].map(([, port = '']) => parseInt(port, 16));
  return readConnections(listed).filter(({ local }) => ports.includes(local.port));
}

/** A key that is the same for both ends of a connection. */
export function connectionKey({ local, remote }: TcpConnection): string {
  return [local, remote]
    .map(({ address, port }) => `${address}:${port}`)
    .sort()
    .join(' ');
}

/** A command that makes the local end of each connection send a segment. */
export function provokeScript(connections: readonly TcpConnection[]): string {
  const words = connections.flatMap(({ local, remote }) => [
    local.address,
    local.port,
    remote.address,
    remote.port,
  ]);
  return `perl -MSocket -e '${SEND_SYNS}' ${words.join(' ')}`;
}
