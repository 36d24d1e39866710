# The program of jobs.ts. It appends what happens to the file "log", and exits with 7 once the file
# "finish" exists. Perl can call setpgid and setsid, and starts much faster than Node.
use strict;
use POSIX ();

my %option = map { split /=/ } @ARGV;

sub note {
  open my $log, '>>', 'log' or die "cannot open the log: $!";
  print $log "@_\n";
}

sub work {
  ($0) = @_;
  note "$0 is ready";
  select undef, undef, undef, 0.02 until -e 'finish';
}

# Starts a background process, which notes whether it has lived to the end.
sub leave {
  my ($name, $prepare) = @_;
  return if fork;
  $prepare->();
  work $name;
  note "$name has finished";
  exit;
}

if ($option{group}) { setpgrp or die "cannot start a process group: $!" }
note 'job has read its input' if -p STDIN && <STDIN>;
note 'job has a terminal' if open my $terminal, '<', '/dev/tty';
note 'job knows its lock' if $ENV{ETCD_LOCK_KEY};
if ($option{helpers}) {
  leave 'helper under nohup', sub { $SIG{HUP} = 'IGNORE' };
  leave 'helper that ignores signals', sub { $SIG{$_} = 'IGNORE' for qw(HUP INT TERM) };
  leave 'helper in a new session', \&POSIX::setsid;
}
if (defined $option{exit}) {
  $SIG{$_} = sub { note "job got $_[0]"; POSIX::_exit $option{exit} } for qw(INT TERM);
}
work 'job';
POSIX::_exit 7;
