# A delay line for kernels without netem. The packet filter hands packets to a netfilter queue, where they stay in the
# kernel; this program reads their IP headers and releases each one when it is due. It needs only perl-base.
# Requests, one a line: "set [SOURCE:[PORT] DELAY_MS JITTER_MS BITS_PER_SECOND]..." and "count". It ends with its input.
use strict;
use Config;
use Socket;

my ($queue, $end_of_answer) = @ARGV;
my ($MAX_PACKETS, $MAX_BACKLOG_SECONDS) = (4096, 1);
# From linux/netlink.h and linux/netfilter/nfnetlink_queue.h.
my ($PACKET, $VERDICT, $CONFIG, $DROP, $ACCEPT) = (0x300, 0x301, 0x302, 0, 1);
my ($REQUEST, $ACK, $PACKET_HEADER, $PAYLOAD, $FAIL_OPEN) = (1, 4, 1, 10, 1);
my (%links, @held);
$| = 1;

my $has_hires = eval { require Time::HiRes };
my $clock_gettime = $Config{archname} =~ /^x86_64/ ? 228 : $Config{archname} =~ /^(aarch64|riscv64)/ ? 113 : 0;
$has_hires or $clock_gettime or die "perl lacks Time::HiRes\n";

sub now {
  return Time::HiRes::clock_gettime(1) if $has_hires;
  syscall($clock_gettime, 1, my $time = "\0" x 16);
  my ($seconds, $nanoseconds) = unpack 'q q', $time;
  return $seconds + $nanoseconds / 1e9;
}

sub attribute { pack 'S S a* x!4', 4 + length $_[1], @_ }
sub message { pack 'L S S L L C C n a*', 20 + length $_[2], $_[0], $_[1], 0, 0, 0, 0, $queue, $_[2] }
sub verdict { message($VERDICT, $REQUEST, attribute(2, pack 'N N', @_)) }

socket(my $netlink, 16, SOCK_RAW, 12) or die "no netfilter socket: $!\n";
# SO_RCVBUFFORCE, which a user namespace refuses.
setsockopt($netlink, SOL_SOCKET, 33, 1 << 23) or setsockopt($netlink, SOL_SOCKET, SO_RCVBUF, 1 << 23);
# Binds the queue and asks for the headers of each packet. Packets that find the socket full pass at once.
my @settings = ([1, pack 'C x n', 1, 0], [2, pack 'N C', 64, 2], [3, pack 'N', 1 << 16], map [$_, pack 'N', $FAIL_OPEN], 4, 5);
send($netlink, message($CONFIG, $REQUEST | $ACK, join '', map attribute(@$_), @settings), 0) or die "no netfilter queue: $!\n";
recv($netlink, my $answer, 4096, 0);
my ($answer_type, $error) = unpack 'x4 S x10 l', $answer;
if ($answer_type == 2 && $error) { $! = -$error; die "no netfilter queue: $!\n" }

sub hold {
  my ($id, $header, $now) = @_;
  my ($length, $source) = unpack 'x2 n x8 a4', $header;
  my @ports = $header =~ /^.{9}[\x06\x11]/s ? unpack 'n n', substr $header, 4 * (ord($header) & 15) : ();
  my ($link) = grep $_ && $_->{is_set}, map $links{ inet_ntoa($source) . ":$_" }, @ports, '';
  return send($netlink, verdict($ACCEPT, $id), 0) unless $link;
  if ($link->{held} >= $MAX_PACKETS || $link->{free_at} > $now + $MAX_BACKLOG_SECONDS) {
    $link->{overflowed}++;
    return send($netlink, verdict($DROP, $id), 0);
  }
  my $due = $now;
  if ($link->{rate} > 0) {
    if ($link->{free_at} > $now) { $link->{throttled}++; $due = $link->{free_at} }
    $link->{free_at} = $due += 8 * $length / $link->{rate};
  }
  $due += $link->{delay} + $link->{jitter} * (2 * rand() - 1);
  my ($low, $high) = (0, scalar @held);
  while ($low < $high) {
    my $middle = ($low + $high) >> 1;
    if ($held[$middle][0] <= $due) { $low = $middle + 1 } else { $high = $middle }
  }
  splice @held, $low, 0, [$due, $id, $link, $now];
  $link->{held}++;
}

sub receive {
  my $now = now();
  for (1 .. 256) {
    defined recv($netlink, my $message, 4096, MSG_DONTWAIT) or return;
    my ($length, $type) = unpack 'L S', $message;
    next unless $type == $PACKET;
    my %attributes;
    for (my $at = 20; $at + 4 <= $length;) {
      my ($size, $name) = unpack 'S S', substr $message, $at, 4;
      $attributes{$name} = substr $message, $at + 4, $size - 4;
      $at += ($size + 3) & ~3;
    }
    hold(unpack('N', $attributes{$PACKET_HEADER}), $attributes{$PAYLOAD}, $now);
  }
}

sub release {
  my ($until, $now) = (shift, now());
  while (@held && $held[0][0] <= $until) {
    my (undef, $id, $link, $since) = @{ shift @held };
    send($netlink, verdict($ACCEPT, $id), 0);
    $link->{held}--;
    $link->{delayed}++;
    $link->{seconds} += $now - $since;
  }
}

sub answer {
  my ($request, @words) = split ' ', shift;
  if ($request eq 'set') {
    my %asked;
    while (my ($source, @shape) = splice @words, 0, 4) { $asked{$source} = \@shape }
    for my $source (keys %{ { %links, %asked } }) {
      my ($delay, $jitter, $rate) = @{ $asked{$source} || [0, 0, 0] };
      my $link = $links{$source} ||= {};
      $link->{is_eased} = $delay / 1000 < $link->{delay} || $link->{rate} && (!$rate || $rate > $link->{rate});
      $link->{free_at} = 0 if $link->{is_eased};
      @$link{qw(is_set delay jitter rate)} = (exists $asked{$source}, $delay / 1000, $jitter / 1000, $rate);
    }
    # A link that has become faster delivers what it holds at once, and in order.
    my @freed = grep $_->[2]{is_eased}, @held;
    $_->[0] = 0 for @freed;
    @held = (@freed, grep !$_->[2]{is_eased}, @held);
    release(0);
  }
  while (my ($source, $link) = each %links) {
    printf "%s %d %.6f %d %d\n", $source, @$link{qw(delayed seconds throttled overflowed)};
  }
  print "$end_of_answer 0\n";
}

my ($watched, $input) = ('', '');
vec($watched, $_, 1) = 1 for 0, fileno $netlink;
while (1) {
  my $wait = @held ? $held[0][0] - now() : undef;
  # Waking at most once a millisecond bounds the cost of many packets.
  $wait = 0.001 if defined $wait && $wait < 0.001;
  if (select(my $ready = $watched, undef, undef, $wait) > 0) {
    receive() if vec $ready, fileno $netlink, 1;
    if (vec $ready, 0, 1) {
      sysread(STDIN, $input, 65536, length $input) or last;
      answer($1) while $input =~ s/^(.*)\n//;
    }
  }
  release(now());
}
receive();
release(9**9**9);
