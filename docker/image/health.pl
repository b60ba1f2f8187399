#!/usr/bin/perl
# The image's health check: asks for /readyz at the server's socket, whatever its ports and certificates are.
use strict;
use Socket;

alarm 3;
my $path = $ENV{SEAWORTHY_HEALTH_SOCKET};
my $server;
unless (socket($server, AF_UNIX, SOCK_STREAM, 0) && connect($server, pack_sockaddr_un($path))) {
  print "$path: $!\n";
  exit 1;
}
syswrite $server, "GET /readyz HTTP/1.0\r\nHost: localhost\r\n\r\n";
my ($head, $body) = split /\r\n\r\n/, join('', <$server>), 2;
print $body;
exit($head =~ /^\S+ 200 / ? 0 : 1);
