# Works for a while, as a migration does, and then gives the store its initial state.
use IO::Socket::INET;
sleep 15;
my $store = IO::Socket::INET->new('store:8080') or die $!;
print $store "reset\n";
<$store>;
