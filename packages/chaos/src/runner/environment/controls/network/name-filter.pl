# Hides names from the programs of a network namespace. The packet filter hands the answers of name servers to a netfilter
# queue, and this program turns those for the hidden names into NXDOMAIN. It needs only perl-base.
# Requests, one a line: "set [NAME]..." and "count". Each is answered with lines of "NAME LOOKUPS". It ends with its input.
use strict;
use Socket;

my ($queue, $end_of_answer) = @ARGV;
# From linux/netlink.h and linux/netfilter/nfnetlink_queue.h.
my ($PACKET, $VERDICT, $CONFIG, $ACCEPT) = (0x300, 0x301, 0x302, 1);
my ($REQUEST, $ACK, $PACKET_HEADER, $PAYLOAD) = (1, 4, 1, 10);
my (%hidden, %lookups);
$| = 1;

sub attribute { pack 'S S a* x!4', 4 + length $_[1], @_ }
sub message { pack 'L S S L L C C n a*', 20 + length $_[2], $_[0], $_[1], 0, 0, 0, 0, $queue, $_[2] }

socket(my $netlink, 16, SOCK_RAW, 12) or die "no netfilter socket: $!\n";
# Binds the queue and asks for whole packets.
my $settings = attribute(1, pack 'C x n', 1, 0) . attribute(2, pack 'N C', 0xffff, 2);
send($netlink, message($CONFIG, $REQUEST | $ACK, $settings), 0) or die "no netfilter queue: $!\n";
recv($netlink, my $answer, 4096, 0);
my ($answer_type, $error) = unpack 'x4 S x10 l', $answer;
if ($answer_type == 2 && $error) { $! = -$error; die "no netfilter queue: $!\n" }

# Returns the packet that replaces an answer for a hidden name, and nothing for any other.
sub deny {
  my $packet = shift;
  my $udp = 4 * (ord($packet) & 15);
  my ($at, @labels) = $udp + 20;
  while ($at < length $packet and my $size = ord substr $packet, $at, 1) {
    push @labels, lc substr $packet, $at + 1, $size;
    $at += $size + 1;
  }
  # Podman's resolver appends its search domain.
  my $name = join('.', @labels) =~ s/\.dns\.podman$//r;
  return unless $hidden{$name} && $at + 5 <= length $packet;
  $lookups{$name}++;
  $packet = substr $packet, 0, $at + 5;
  substr $packet, $udp + 10, 10, pack 'n n x6', 0x8583, 1;
  # A UDP checksum of 0 means that there is none.
  substr $packet, $udp + 4, 4, pack 'n x2', length($packet) - $udp;
  substr $packet, 2, 2, pack 'n', length $packet;
  substr $packet, 10, 2, "\0\0";
  my $sum = unpack '%32n*', substr $packet, 0, $udp;
  $sum = ($sum & 0xffff) + ($sum >> 16) for 1, 2;
  substr $packet, 10, 2, pack 'n', ~$sum & 0xffff;
  return $packet;
}

sub receive {
  defined recv($netlink, my $message, 1 << 17, MSG_DONTWAIT) or return;
  my ($length, $type) = unpack 'L S', $message;
  return unless $type == $PACKET;
  my %attributes;
  for (my $at = 20; $at + 4 <= $length;) {
    my ($size, $name) = unpack 'S S', substr $message, $at, 4;
    $attributes{$name} = substr $message, $at + 4, $size - 4;
    $at += ($size + 3) & ~3;
  }
  my $verdict = attribute(2, pack 'N a4', $ACCEPT, $attributes{$PACKET_HEADER});
  $verdict .= attribute($PAYLOAD, $_) for deny($attributes{$PAYLOAD});
  send($netlink, message($VERDICT, $REQUEST, $verdict), 0);
}

sub answer {
  my ($request, @names) = split ' ', shift;
  %hidden = map { lc, 1 } @names if $request eq 'set';
  print "$_ $lookups{$_}\n" for keys %lookups;
  %lookups = ();
  print "$end_of_answer 0\n";
}

my ($watched, $input) = ('', '');
vec($watched, $_, 1) = 1 for 0, fileno $netlink;
while (1) {
  select(my $ready = $watched, undef, undef, undef) > 0 or next;
  receive() if vec $ready, fileno $netlink, 1;
  next unless vec $ready, 0, 1;
  sysread(STDIN, $input, 65536, length $input) or last;
  answer($1) while $input =~ s/^(.*)\n//;
}
