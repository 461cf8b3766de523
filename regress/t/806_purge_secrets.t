# 806: a purge of the Debian package removes the secrets that admit a machine or a
# gateway, unless a cluster on this host may still need them.
#
# Group: packages
# Needs: root

use strict;
use warnings;

use FindBin;
use Test::More;

# The script sees empty directories in place of all that it changes.
sub purge
{
	open my $pipe, '-|', qw(unshare --mount sh -ec), <<"END",
	for directory in /etc /var/lib /run; do mount -t tmpfs none \$directory; done
	mkdir /etc/failoverd
	cd /etc/failoverd
	touch join.secret pool backup.key ../other
	printf '%s\\n' 'pool_secret_file = "/etc/failoverd/pool";' \\
	    'gateway_secret_file = "/etc/failoverd/../other";' \\
	    'backup_key_file = "/etc/failoverd/backup.key";' >failoverd.conf.detached
	$_[0]
	sh "\$0" purge
	echo left: * ../other*
END
	    "$FindBin::Bin/../../contrib/debian/postrm" or die "unshare: $!\n";
	return join '', <$pipe>;
}

my $output = purge('');
like($output, qr{^left: backup.key \.\./other$}m,
    'the secrets are gone, but not the key of the backups or a file elsewhere');
like($output, qr{kept /etc/failoverd/\.\./other}, '... which is named');
like(purge(q{echo 'cluster = "hr";' >hr.conf}), qr/^left: .*join.secret pool /m,
    'they stay while another cluster is configured');

done_testing;
