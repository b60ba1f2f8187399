# Acts on one node's disk, on the machine that has it. It is Perl because that can make an ioctl and is on every
# Debian; it uses no module outside of perl-base. Arguments: a command, a place, and the command's own. The place is
# `disk:FOLDER` (FOLDER/image is mounted at FOLDER/mnt, and the node's data are in FOLDER/mnt/data) or `plain:DIRECTORY`.
use strict;
use warnings;
use Fcntl qw(O_RDONLY O_RDWR O_DIRECTORY O_NOFOLLOW);
use IO::Handle;

use constant { FIFREEZE => 0xC0045877, FITHAW => 0xC0045878, SHUTDOWN => 0x8004587D, NOLOGFLUSH => 2, SEEK_DATA => 3 };
use constant { F_SETOWN => 8, F_SETSIG => 10, F_NOTIFY => 1026, SIGSTOP => 19 };
use constant { DN_MODIFY => 2, DN_CREATE => 4, DN_DELETE => 8, DN_RENAME => 16 };
use constant { SECTOR => 512, BLOCK => 4096, CHUNK => 1 << 20, MAX_CUT => 1 << 16, STALL_SECONDS => 0.15 };

my ($command, $place, @arguments) = @ARGV;
my ($kind, $folder) = split /:/, $place, 2;
my ($image, $mount) = ("$folder/image", "$folder/mnt");
$ENV{PATH} .= ':/usr/sbin:/sbin';
$| = 1;

sub run { system { $_[0] } @_; $? == 0 or die "$_[0] failed\n" }
sub slurp { open(my $file, '<', $_[0]) or return ''; local $/; return <$file> // '' }
sub pause { select(undef, undef, undef, $_[0]) }
sub identity { my @status = stat $_[0]; return @status ? "@status[0, 1]" : "" }

# The loop devices on the image.
sub devices {
  my $wanted = identity($image) or return;
  return grep { chomp(my $backing = slurp("$_/loop/backing_file")); identity($backing) eq $wanted } glob '/sys/block/loop*';
}

# The root of the mounted image, or nothing. Every ioctl and write goes through this descriptor, whose device is
# checked to be a loop device on the image: after a failed mount, the path leads to the machine's own disk.
sub find_root {
  sysopen(my $root, $mount, O_RDONLY | O_DIRECTORY | O_NOFOLLOW) or return;
  my $device = (stat $root)[0];
  my $number = (($device >> 8) & 0xfff) . ':' . (($device & 0xff) | (($device >> 12) & 0xfff00));
  return (grep { slurp("$_/dev") eq "$number\n" } devices()) ? $root : ();
}

sub enter_root {
  my $root = find_root() or die "$mount is not the filesystem that this run made\n";
  chdir $root or die "$mount: $!\n";
  return $root;
}

sub enter_data {
  return chdir($folder) || die "$folder: $!\n" if $kind eq 'plain';
  my $root = enter_root();
  chdir 'data' and (stat '.')[0] == (stat $root)[0] or die "$mount/data is not on the filesystem that this run made\n";
}

# `commit` and `noauto_da_alloc` keep ext4 from saving on its own what the program did not sync. The loop device is
# released with the last mount.
sub mount_image {
  mkdir $mount or die "$mount: $!\n";
  run('mount', '-t', 'ext4', '-o', 'loop,noatime,commit=86400,noauto_da_alloc,noinit_itable', $image, $mount);
}

# Removing the mount point also detaches the copies of the mount in other mount namespaces.
sub unmount_image {
  chdir '/';
  run('umount', '--lazy', $mount) if -d $mount && (stat $mount)[0] != (stat $folder)[0];
  rmdir $mount;
}

sub await_release {
  for (1 .. 20 * $_[0]) { return 1 unless devices(); pause(0.05) }
  return 0;
}

# Two filesystems on one image would corrupt it. If an unrelated mount namespace has inherited the old one, that keeps
# the old file. A mount in this namespace is a volume, which the engine would hand to the node again.
sub take_image_back {
  for (1 .. 15) {
    return if await_release(2);
    my @numbers = map { slurp("$_/dev") =~ /(.*)/ } devices();
    next if grep { slurp('/proc/self/mountinfo') =~ /^\d+ \d+ $_ /m } @numbers;
    run('cp', '--sparse=always', $image, "$image.new");
    return rename("$image.new", $image) || die "$image: $!\n";
  }
  die "a container other than the node still uses $mount\n";
}

# The regular files below the current directory. Links and other filesystems are not followed.
sub files {
  my ($directory, $device) = @_ ? @_ : ('.', (stat '.')[0]);
  opendir(my $entries, $directory) or return;
  return map {
    my $path = "$directory/$_";
    my ($on) = lstat $path;
    !defined $on || $on != $device ? () : -d _ ? files($path, $device) : -f _ ? $path : ();
  } sort grep { !/\A\.\.?\z/ } readdir $entries;
}

# Calls back with the offset and the bytes, less trailing zeros, of each block that is not all zeros.
sub each_block {
  my ($path, $visit) = @_;
  sysopen(my $file, $path, O_RDONLY | O_NOFOLLOW) or return;
  my ($at, $zeros) = (0, "\0" x BLOCK);
  while (1) {
    if ($^O eq 'linux') { $at = sysseek($file, $at, SEEK_DATA) or last }
    my $length = sysread($file, my $chunk, CHUNK) or last;
    for (my $from = 0; $from < $length; $from += BLOCK) {
      my $block = substr($chunk, $from, BLOCK);
      next if $block eq $zeros;
      $block = $block =~ /\A(.*[^\0])/s ? $1 : '' if substr($block, -1) eq "\0";
      $visit->($at + $from, $block) if length $block;
    }
    $at += $length;
  }
}

sub checksum { return unpack('%32N*', "$_[0]\0\0\0") }

sub fingerprint {
  my $sum = -s $_[0] || 0;
  each_block($_[0], sub { $sum = ($sum * 31 + $_[0] + checksum($_[1])) % 4294967291 });
  return $sum;
}

# For each file, the length and the checksum of each block.
sub inventory {
  my %files;
  for my $path (files()) {
    my $blocks = $files{$path} = {};
    each_block($path, sub { $blocks->{ $_[0] } = pack('NN', length $_[1], checksum($_[1])) });
  }
  return \%files;
}

# The offset of the byte at `$fraction` of those from `$start` on that are not zero.
sub data_offset {
  my ($path, $fraction, $start) = @_;
  my (@blocks, $total);
  each_block($path, sub { push @blocks, [$_[0], $_[1] =~ tr/\0//c] if $_[0] >= $start });
  $total += $_->[1] for @blocks;
  my $rest = int($fraction * ($total or die "$path holds no data\n"));
  $rest -= (shift @blocks)->[1] while $rest >= $blocks[0][1];
  my $block = read_at($path, $blocks[0][0], BLOCK);
  $block =~ /[^\0]/g for 0 .. $rest;
  return $blocks[0][0] + pos($block) - 1;
}

sub read_at {
  my ($path, $offset, $length) = @_;
  sysopen(my $file, $path, O_RDONLY | O_NOFOLLOW) or die "$path: $!\n";
  sysseek($file, $offset, 0);
  defined sysread($file, my $bytes, $length) or die "$path: $!\n";
  return $bytes;
}

# Synced, so that a later power loss does not undo it.
sub rewrite {
  my ($path, $offset, $bytes, $size) = @_;
  sysopen(my $file, $path, O_RDWR | O_NOFOLLOW) or die "$path: $!\n";
  sysseek($file, $offset, 0);
  defined syswrite($file, $bytes) and truncate($file, $size) and $file->sync or die "$path: $!\n";
}

# File names travel as hexadecimal digits, since they may hold any byte.
sub data_file {
  enter_data();
  my ($path) = grep { $_ eq './' . pack('H*', $_[0]) } files();
  return $path;
}

# The threads of these processes that wait for a frozen filesystem. A kernel without symbols names no function.
sub blocked_threads {
  return scalar grep { slurp("$_/stat") =~ /\) D [^)]*\z/ && slurp("$_/wchan") =~ /percpu_rwsem|sb_start|\A0?\z/ }
    map { glob "/proc/$_/task/*" } @_;
}

# Whether a process was started in its container from outside, as the runner's helpers are.
sub is_helper {
  my $status = slurp("/proc/$_[0]/status");
  my (undef, @inner) = split ' ', ($status =~ /^NSpid:(.*)/m)[0] // '';
  return $_[1] unless @inner;
  return $inner[-1] != 1 && is_helper($status =~ /^PPid:\s*(\d+)/m, 1);
}

# Descriptors of the directories that hold files. Once they are armed, the kernel sends the signal to the process at an event.
sub notifiers {
  my ($pid, $signal, @directories) = @_;
  return map {
    my $directory;
    sysopen($directory, $_, O_RDONLY | O_DIRECTORY) && fcntl($directory, F_SETOWN, 0 + $pid)
      && fcntl($directory, F_SETSIG, 0 + $signal) ? $directory : ();
  } @directories;
}

sub arm { my $events = shift; fcntl($_, F_NOTIFY, 0 + $events) for @_ }

sub sizes { return { map { $_ => join(' ', (lstat)[1, 7]) } files() } }

# Of an append that has crossed the end of a sector: the file's name, inode and former size, and the bytes up to that end.
sub tearable_append {
  my ($before, $now) = @_;
  for my $path (grep { $before->{$_} && $now->{$_} } keys %$now) {
    my ($inode, $from, $same, $to) = split ' ', "$before->{$path} $now->{$path}";
    my $length = -$from % SECTOR;
    next unless $inode == $same && $length > 0 && $from + $length < $to;
    return (unpack('H*', substr($path, 2)), $inode, $from, unpack('H*', read_at($path, $from, $length)));
  }
  return;
}

# Blocks all writes for a moment, and calls back just before they go on. No signal may leave the filesystem frozen.
sub after_stall {
  my $root = find_root() or die "$mount is not the filesystem that this run made\n";
  local @SIG{qw(HUP INT TERM)} = ('IGNORE') x 3;
  ioctl($root, FIFREEZE, 0) or die "$mount could not be frozen: $!\n";
  pause(STALL_SECONDS);
  $_[0]->();
  ioctl($root, FITHAW, 0);
}

# Whether the standard input ends within this many seconds: the runner has closed it, or has died.
sub input_ends {
  vec(my $input = '', 0, 1) = 1;
  return select($input, undef, undef, $_[0]) != 0;
}

my %commands = (
  create => sub {
    my ($bytes) = @_;
    $^O eq 'linux' or die "it needs Linux\n";
    $> == 0 or die "it needs root\n";
    -e '/dev/loop-control' or die "it needs loop devices, and there is no /dev/loop-control\n";
    for my $need (['mkfs.ext4', 'e2fsprogs'], ['mount', 'mount'], ['fallocate', 'util-linux']) {
      grep { -x "$_/$need->[0]" } split /:/, $ENV{PATH} or die "it needs $need->[0]: apt-get install $need->[1]\n";
    }
    umask 022;
    mkdir $folder or die "$folder: $!\n";
    open(my $file, '>', $image) or die "$image: $!\n";
    chmod(0600, $file) and truncate($file, $bytes) or die "$image: $!\n";
    # No blocks are reserved, so that the disk is full for root too.
    run('mkfs.ext4', '-q', '-F', '-b', BLOCK, '-m', 0, '-E', 'lazy_itable_init=1,lazy_journal_init=1,nodiscard', $image);
    mount_image();
    enter_root();
    mkdir 'data' or die "$mount/data: $!\n";
    run('sync', '-f', '.');
  },
  sync => sub { enter_root(); run('sync', '-f', '.') },
  copy => sub { enter_data(); run('mkdir', '-p', $_[0]); run('cp', '-a', '.', $_[0]) },
  remove => sub {
    -d $folder && !-l $folder or return;
    if (my $root = find_root()) { ioctl($root, FITHAW, 0); close $root }
    unmount_image();
    await_release($_[0]);
    run('rm', '-rf', '--one-file-system', $folder);
    print "removed\n";
  },
  'power-cycle' => sub {
    enter_data();
    my $before = inventory();
    my $root = enter_root();
    ioctl($root, SHUTDOWN, my $flags = pack('L', NOLOGFLUSH)) or die "the shutdown of $mount failed: $!\n";
    close $root;
    unmount_image();
    take_image_back();
    mount_image();
    enter_data();
    my ($after, $lost_files, $lost_bytes) = (inventory(), 0, 0);
    while (my ($path, $blocks) = each %$before) {
      my $lost = 0;
      while (my ($offset, $block) = each %$blocks) {
        my $now = ($after->{$path} // {})->{$offset} // pack('NN', 0, 0);
        my ($had, $has) = map { unpack 'N' } $block, $now;
        $lost += $had > $has ? $had - $has : $had if $block ne $now;
      }
      $lost_files += 1 if $lost > 0 || !$after->{$path};
      $lost_bytes += $lost;
    }
    print join(' ', scalar keys %$before, $lost_files, $lost_bytes), "\n";
  },
  fill => sub {
    enter_root();
    # This fails once the disk is full, and keeps what it has allocated. Writes take the last blocks.
    system('fallocate -l ' . (-s $image) . ' ballast 2>/dev/null');
    open(my $rest, '>>', 'ballast-rest') or return $!{ENOSPC} || die "$mount: $!\n";
    1 while syswrite($rest, "\0" x BLOCK);
    $!{ENOSPC} or die "$mount: $!\n";
  },
  free => sub { enter_root(); unlink 'ballast', 'ballast-rest'; run('sync', '-f', '.') },
  # Freezes for `$frozen` seconds (0: for good), thaws for `$thawed`, and so on until the input ends. Prints `frozen` once,
  # and `blocked` for each freeze in which one of the processes had to wait.
  freeze => sub {
    my ($frozen, $thawed, @pids) = @_;
    my $root = enter_root();
    # A signal ends the wait for input, and so leads to the thaw.
    $SIG{$_} = sub { } for qw(HUP INT TERM PIPE);
    for (my $round = 0; ; $round += 1) {
      ioctl($root, FIFREEZE, 0) or die "$mount could not be frozen: $!\n";
      print "frozen\n" if $round == 0;
      my ($ends, $seen);
      do {
        $ends = input_ends($frozen || 0.1);
        print "blocked\n" if !$seen && ($seen = blocked_threads(@pids));
      } until $ends || $frozen;
      ioctl($root, FITHAW, 0);
      last if $ends || input_ends($thawed);
    }
  },
  # The kernel stops the writer before its system call returns, so it cannot go on to sync. Prints `stopped` if that happened,
  # and then what `tear` needs.
  stop => sub {
    my ($point, $seconds, @listed) = @_;
    enter_data();
    my @pids = grep { $_ > 1 && !is_helper($_) } @listed;
    my %directories = map { s{/[^/]*\z}{}r => 1 } './', files();
    my @own = notifiers($$, 0, keys %directories);
    my @theirs = map { notifiers($_, SIGSTOP, keys %directories) } @pids;
    my $arm_stop = sub { arm(DN_MODIFY | DN_CREATE | DN_DELETE, @theirs) };
    $SIG{IO} = $arm_stop;
    if ($point eq 'replacement') { arm(DN_RENAME | DN_DELETE, @own) }
    elsif ($point eq 'stall') { after_stall($arm_stop) }
    else { $arm_stop->() }
    my $before = {};
    for my $poll (1 .. 200 * $seconds) {
      pause(0.005);
      next unless grep { slurp("/proc/$_/stat") =~ /\) T [^)]*\z/ } @pids;
      my $now = sizes();
      my @append = tearable_append($before, $now);
      # For half of the time, writes that cannot be torn may pass.
      return print "stopped @append\n" if @append || $point ne 'append' || $poll > 100 * $seconds;
      $before = $now;
      $arm_stop->();
      kill 'CONT', @pids;
    }
    $SIG{IO} = 'IGNORE';
    close $_ for @theirs;
    kill 'CONT', @pids;
  },
  # Puts back the first sector of an append, if a power loss has taken exactly that append.
  tear => sub {
    my ($name, $inode, $size, $bytes) = @_;
    my $path = data_file($name);
    return unless defined $path && sizes()->{$path} eq "$inode $size";
    rewrite($path, $size, pack('H*', $bytes), $size + length($bytes) / 2);
    print "torn\n";
  },
  # Prints name, bytes of data, seconds since the last write, and fingerprint of each file.
  list => sub {
    enter_data();
    for my $path (files()) {
      my ($links, $written) = (lstat $path)[3, 9];
      # Another name of the file may be outside of a plain directory.
      next if !defined $links || ($links > 1 && $kind eq 'plain');
      my $bytes = 0;
      each_block($path, sub { $bytes += length $_[1] });
      print join(' ', unpack('H*', substr($path, 2)), $bytes, time - $written, fingerprint($path)), "\n";
    }
  },
  # These two print the offset, the former size, the new fingerprint, and the former bytes: what `repair` needs.
  flip => sub {
    my ($name, $fraction, $bit) = @_;
    my $path = data_file($name) // die "the file is gone\n";
    my ($offset, $size) = (data_offset($path, $fraction, 0), -s $path);
    my $byte = read_at($path, $offset, 1);
    rewrite($path, $offset, chr(ord($byte) ^ (1 << $bit)), $size);
    print join(' ', $offset, $size, fingerprint($path), unpack('H*', $byte)), "\n";
  },
  truncate => sub {
    my ($name, $fraction) = @_;
    my $path = data_file($name) // die "the file is gone\n";
    my ($end, $size) = (0, -s $path);
    each_block($path, sub { $end = $_[0] + length $_[1] });
    my $offset = data_offset($path, $fraction, $end - MAX_CUT);
    my $bytes = read_at($path, $offset, $end - $offset);
    rewrite($path, 0, '', $offset);
    print join(' ', $offset, $size, fingerprint($path), unpack('H*', $bytes)), "\n";
  },
  repair => sub {
    my ($name, $offset, $size, $fingerprint) = @_;
    my $path = data_file($name);
    return unless defined $path && fingerprint($path) == $fingerprint;
    rewrite($path, $offset, pack('H*', scalar <STDIN>), $size);
    print "repaired\n";
  },
);
$commands{$command}->(@arguments);
