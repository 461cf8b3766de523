# Window.pm - installs patches, opens the maintenance window of a FailoverdTest, and
# follows its round.
#
#	Window::install_programs();
#	my $w = Window->new(FailoverdTest->new->up);
#	Window::install_programs();
#	$w->begin;
#	$w->is_done('the agents are restarted');

package Window;

use strict;
use warnings;

use File::Temp ();
use POSIX qw(strftime);
use Test::More;

use Host;

my $programs;

# A window that does not open while the test runs.
sub closed { return strftime('%a 02:00-04:00 Europe/Berlin', gmtime(time + 3 * 86400)) }

# Returns an apt repository for booted hosts.  It has Debian's PostgreSQL with a higher
# version, which the server also shows.
sub newer_postgresql
{
	my $repository = "$ENV{FAILOVERD_BUILD}/newer-postgresql";
	my ($downloads) = split /:/, Host::layers('downloads');

	return $repository if -e "$repository/Release";
	Host::command('sh', '-ec', <<'END', $repository, $downloads);
rm -rf "$0"; mkdir "$0"; cd "$0"
dpkg-deb -R "$1"/var/cache/apt/archives/postgresql-[0-9][0-9]_*.deb tree
sed -i 's/^Version: \([0-9]*\)\..*/Version: \1.99-1/' tree/DEBIAN/control
perl -0777 -pi -e 's/\(Debian (?=\d+\.)/(Newest /g' tree/usr/lib/postgresql/*/bin/postgres
rm -r tree/usr/share/locale tree/usr/lib/postgresql/*/lib/bitcode tree/DEBIAN/md5sums
dpkg-deb -Znone -b tree newer.deb >/dev/null
rm -r tree
END
	return publish($repository);
}

# Makes a directory of packages an apt repository, and returns it.
sub publish
{
	my ($repository) = @_;

	Host::command('sh', '-ec', <<'END', $repository);
cd "$0"
sum() { sha256sum "$1" | cut -d ' ' -f 1; }
for deb in *.deb; do
	dpkg-deb -f "$deb"
	printf 'Filename: ./%s\nSize: %s\nSHA256: %s\n\n' "$deb" "$(stat -c %s "$deb")" \
	    "$(sum "$deb")"
done >Packages
printf 'Origin: local\nDate: %s\nSHA256:\n %s %s Packages\n' "$(LC_ALL=C date -Ru)" \
    "$(sum Packages)" "$(stat -c %s Packages)" >Release
END
	return $repository;
}

sub upgrade_unattended
{
	my ($host, $repository) = @_;

	$host->write('/etc/apt/sources.list', "deb [trusted=yes] file:$repository ./\n");
	$host->write('/etc/apt/apt.conf.d/52local',
	    qq{Unattended-Upgrade::Origins-Pattern { "origin=local"; };\n});
	$host->root_ok('rm -f /var/lib/man-db/auto-update
	    apt-get -q update 2>&1 && unattended-upgrade 2>&1', timeout => 900);
}

# Installs the programs of BUILD as a package does.  Clusters that are made from now on
# run these copies.
sub install_programs
{
	my $build = shift // $ENV{FAILOVERD_BUILD};

	$programs //= File::Temp->newdir(DIR => $ENV{FAILOVERD_TEST_DIR} // '/tmp');
	chmod 0755, $programs;
	Host::command(qw(install -t), $ENV{FAILOVERD_BINDIR} = "$programs",
	    grep { -f && -x } glob "$build/failover*");
}

sub new { return bless { t => $_[1], opened_s => time - 3600 }, $_[0] }

# Installs a library that the servers can preload, and returns its path.
sub install_library
{
	my ($self) = @_;
	my $library = $self->{t}->scratch('library.so');

	$self->{libraries} //=
	    $self->{t}->answer('n1', q{SELECT setting FROM pg_config WHERE name = 'PKGLIBDIR'});
	Host::command('install', "$self->{libraries}/auto_explain.so", $library);
	return $library;
}

sub set
{
	my ($self, @settings) = @_;

	like($self->{t}->ctl_text(qw(--yes config set), @settings), qr/^0 /,
	    "config set @settings");
}

# Each call opens another window.
sub begin
{
	my ($self) = @_;
	my $opens_s = $self->{opened_s} += 60;

	$self->set('maintenance_window=' . strftime('%H:%M UTC', gmtime $opens_s));
	$self->shows(sub { $_[0]{open} && $_[0]{opens} == $opens_s - $opens_s % 60 },
	    '... is open');
}

# Waits until FITS accepts the window's part of a status and the whole, and returns that.
sub shows
{
	my ($self, $fits, $what) = @_;
	my $t = $self->{t};
	my $status = $t->wait_status(sub {
		return $_[0]{window} && $_[0]{window}{steps} && $fits->($_[0]{window}, $_[0]);
	}, 180, $what);

	ok($status, $what) or die $t->ctl_text('status'), $t->ctl_text('events'), "\n";
	return $status;
}

sub has_steps
{
	my ($self, $steps, $what) = @_;

	return $self->shows(sub { join('; ', @{$_[0]{steps}}) =~ $steps }, $what);
}

sub is_held
{
	my ($self, $reason, $what) = @_;

	return $self->shows(sub { ($_[0]{held} // '') =~ $reason }, $what);
}

sub is_done
{
	my ($self, $what) = @_;
	my $t = $self->{t};

	return $self->shows(sub { !@{$_[0]{steps}} && $t->is_healthy($_[1]) &&
	    $t->ctl_text('jobs') !~ /running/ }, $what);
}

1;
