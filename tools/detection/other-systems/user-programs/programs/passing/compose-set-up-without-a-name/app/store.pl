# Takes one command for each connection: `add KEY N`, `read KEY` or `reset`.
use IO::Socket::INET;
$SIG{PIPE} = 'IGNORE';
my $server = IO::Socket::INET->new(LocalPort => 8080, Listen => 64, ReuseAddr => 1);
my %sets;
while (my $client = $server->accept) {
  my ($f, $key, $value) = split ' ', <$client>;
  %sets = () if $f eq 'reset';
  push @{ $sets{$key} }, $value if $f eq 'add';
  print $client '[', join(',', @{ $sets{$key} }), ']';
}
