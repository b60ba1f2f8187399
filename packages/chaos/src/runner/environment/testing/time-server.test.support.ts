import { connect } from 'node:net';
import { text } from 'node:stream/consumers';

import { defineSystem, type SystemDefinition, type SystemNode } from '../define-system.ts';
import { endpointOf } from '../endpoint.ts';
import type { NodeAddress } from '../environment.ts';
import type { SystemUnderTest } from '../system.ts';

/** Fifty times a second it computes a little, asks for the time, and sends its peers a datagram. */
const PROGRAM = String.raw`use IO::Socket::INET; use IO::Select;
my ($host, @peers) = @ARGV;
$0 = 'time-server'; $| = 1; $SIG{PIPE} = 'IGNORE';
my $server = IO::Socket::INET->new(LocalAddr => $host, LocalPort => 7000, Listen => 9, ReuseAddr => 1) or die $@;
my $beats = IO::Socket::INET->new(Proto => 'udp');
print "listening\n";
while (1) {
  my $sum = time; $sum += $_ for 1 .. 5000;
  $beats->send('beat', 0, pack_sockaddr_in(7001, inet_aton($_))) for @peers;
  IO::Select->new($server)->can_read(0.02) or next;
  open my $uptime, '<', '/proc/uptime';
  printf { $server->accept } '{"time":%d,"uptime":%d,"uid":%d,"pid":%d}', time, scalar <$uptime>, $<, $$;
}`;

export interface TimeAnswer {
  /** Seconds, as the server reads them. */
  readonly time: number;
  readonly uptime: number;
  readonly uid: number;
  readonly pid: number;
}

export function timeServerCommand({ host, nodes }: SystemNode): string[] {
  return ['perl', '-e', PROGRAM, host, ...nodes.map((node) => node.host).filter((peer) => peer !== host)];
}

/** A native program without `status`, which needs an address of its own. */
export function timeServer(more: Partial<SystemDefinition> = {}): SystemUnderTest {
  return defineSystem({ name: 'time-server', ports: { client: 7000 }, command: timeServerCommand, ...more });
}

export async function askTime(node: NodeAddress | undefined): Promise<TimeAnswer> {
  const { host, port } = endpointOf(node as NodeAddress);
  return JSON.parse(await text(connect(port, host))) as TimeAnswer;
}
