# RpmHost.pm - a host of Host.pm with PostgreSQL as RPM packages lay it out.
#
#	my $n1 = $lan->host('n1', main => 0);
#	my $pg = RpmHost::lay_out($n1, 'pgdg');		# or 'rhel'
#	$pg->{bin}, $pg->{data}, $pg->{unit}
#	RpmHost::initdb($n1, $pg);	# what postgresql-NN-setup does
#
# The programs are Debian's, moved to the RPM paths.  Debian's tools and units
# for PostgreSQL are removed, and the home of postgres is /var/lib/pgsql.  The
# new unit is neither enabled nor started, and its data directory is empty.

package RpmHost;

use strict;
use warnings;

sub lay_out
{
	my ($host, $kind) = @_;
	my ($major) = $host->root_ok('ls /usr/lib/postgresql') =~ /(\d+)/;
	my $pg = $kind eq 'pgdg' ? { bin => "/usr/pgsql-$major/bin",
	    data => "/var/lib/pgsql/$major/data",
	    unit => "postgresql-$major.service" } : { bin => '/usr/bin',
	    data => '/var/lib/pgsql/data', unit => 'postgresql.service' };

	$host->root_ok(<<END);
set -e
systemctl disable --now postgresql.service
find /usr/bin -lname '*pg_wrapper' -delete
rm -r /usr/bin/pg_*cluster* /etc/postgresql* /etc/init.d/postgresql \\
    /lib/systemd/system/postgresql* /lib/systemd/system-generators/postgresql*
mkdir -p $pg->{bin} $pg->{bin}/../lib
mv /usr/lib/postgresql/$major/bin/* $pg->{bin}
ln -s /usr/lib/postgresql/$major/lib/*.so $pg->{bin}/../lib
[ -e /usr/bin/psql ] || ln -s $pg->{bin}/psql /usr/bin
rm -r /var/lib/postgresql
usermod --home /var/lib/pgsql postgres
install -d -o postgres -g postgres -m 700 /var/lib/pgsql \\
    \$(dirname $pg->{data}) $pg->{data}
echo "logging_collector = on" \\
    >>/usr/share/postgresql/$major/postgresql.conf.sample
END
	$host->write("/usr/lib/systemd/system/$pg->{unit}", <<END);
[Service]
Type=notify
User=postgres
Environment=PGDATA=$pg->{data}/
ExecStart=$pg->{bin}/postgres -D \${PGDATA}
KillMode=mixed
KillSignal=SIGINT
[Install]
WantedBy=multi-user.target
END
	$host->root_ok('systemctl daemon-reload');
	return $pg;
}

sub initdb
{
	my ($host, $pg) = @_;

	$host->postgres_ok("$pg->{bin}/initdb --no-sync -D $pg->{data} "
	    . '--auth-local=peer --auth-host=scram-sha-256 && '
	    . "mkdir -m 700 $pg->{data}/log");
}

1;
