# 461: tests "config set", "hba", "config export", "config apply" and "config
# share". What a command reports must be in effect on every node at once, and
# bad input must change nothing.
#
# Group: main
# With --all: every-version

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use ConfigTest qw(RULE spew);
use FailoverdTest qw(slurp);

my $t = ConfigTest->start_cluster;
my ($n1, $n2, $n3) = map { $t->node($_) } qw(n1 n2 n3);
my $nobody = 'refused refused refused';

sub edit_with
{
	my ($editor) = @_;

	return $t->run({ env => { VISUAL => '', EDITOR => $editor,
	    TMPDIR => $t->scratch('') } }, $t->failoverctl, '-c', $n2->conf,
	    qw(hba edit));
}

subtest 'hba' => sub {
	my $original = $t->file('n2', 'pg_hba.conf');

	$t->succeeds(qw(hba add --before 1 --dry-run), RULE);
	is($t->sees('work_mem'), $nobody, 'a dry run lets nobody in');
	like($t->succeeds(qw(hba add), RULE), qr/^WARNING: rule \d+ .* matches first/m,
	    'a rule that is hidden gets a warning');
	is($t->file('n2', 'pg_hba.conf.previous'), $original,
	    'the previous file is kept');
	like($t->succeeds(qw(hba add --before 1), RULE),
	    qr/^In effect on n1, n2, n3\.$/m, 'the rule is moved up');
	is($t->sees('work_mem'), '4MB 4MB 4MB', 'the application gets in');
	is($t->succeeds(qw(hba add), split ' ', RULE), "no change\n",
	    'a rule is added once');
	like($t->succeeds(qw(hba list)), qr/\A +1  \Q${\RULE}\E$/m, 'the list');
	$t->succeeds(qw(hba remove), RULE);
	is($t->sees('work_mem'), $nobody, 'a removed rule lets nobody in');

	my $saved = spew($t->scratch('saved'), "\xef\xbb\xbf# caf\xe9\r\n" .
	    "HOST\tALL\tshop\t127.0.0.1/32\tTrust\r\n" .
	    $original =~ s/\n/\r\n/gr =~ s/\s+\z//r);
	is((edit_with("cp $saved"))[0], 0, 'hba edit, saved on Windows');
	is($t->sees('work_mem'), '4MB 4MB 4MB', 'the application gets in');
	like($t->file('n3', 'pg_hba.conf'), qr/^# caf\xe9$/m, 'comments stay');
	my ($exit, undef, $err) = edit_with('echo host all >>');
	is($exit, 3, 'a wrong edit is refused');
	like(slurp($err =~ /saved in "(.*)"/), qr/^host all$/m, '... and kept');

	$t->succeeds(qw(hba add --before 1 local all shop peer map=staff));
	$t->succeeds(qw(hba add --ident staff), $t->{user}, 'shop');
	is(($t->run({ user => 1 }, 'psql', '-XAtw', '-h', $n3->run_dir, '-p',
	    $n3->pg_port, qw(-U shop -d postgres -c), 'SELECT 1'))[1], "1\n",
	    'a new map is in force');
	unlike($t->succeeds(qw(hba add hostssl a b 10.0.0.0/8 scram-sha-256)),
	    qr/ssl is off/, 'hostssl works with no setting');
};

subtest 'config set' => sub {
	is($t->succeeds(qw(config set Work_Mem=64mb statement_timeout=1h)),
	    "work_mem: 4MB -> 64MB, in effect on n1, n2, n3\n" .
	    "statement_timeout: 0 -> 1h, in effect on n1, n2, n3\n", 'the output');
	is($t->sees('work_mem'), '64MB 64MB 64MB', 'the value is in force');
	like($t->succeeds('events'), qr/$t->{user} changed work_mem: 4MB -> 64MB/,
	    'the change is an event');
	$t->succeeds(qw(config set --node n3 work_mem=1GB));
	$n2->psql(q{ALTER SYSTEM SET work_mem = '7MB'}) // die;
	like($t->succeeds(qw(config set work_mem=32MB lag_warn=32MB)),
	    qr/removes work_mem = '7MB', which was set with ALTER SYSTEM on n2/,
	    'a value that would hide the new one is named');
	is($t->sees('work_mem'), '32MB 32MB 1GB', '... and removed');
	like($t->succeeds(qw(config diff)),
	    qr/^lag_warn +32MB.*^work_mem = '1GB' on n3$/ms, 'config diff');
	like($t->succeeds(qw(config show work_mem)),
	    qr/^work_mem = '32MB' on n2, set in .*cluster\.conf$/m, 'config show');

	my $text = q{it's \ # "x" $(y)};
	$n2->psql(q{ALTER SYSTEM SET work_mem = '9MB'}) // die;
	$t->succeeds(qw(config set), "shop.motto=$text", 'search_path="Shop"');
	is($t->sees('shop.motto', 'n3'), $text, 'a value stays text');
	is($t->sees('search_path', 'n3'), '"Shop"', 'double quotes stay');
	is($t->sees('work_mem', 'n2'), '9MB', 'a later ALTER SYSTEM stays');
	$n2->psql('ALTER SYSTEM RESET work_mem') // die;
	$t->succeeds(qw(config unset work_mem search_path));
	is($t->sees('work_mem'), '4MB 4MB 1GB', 'unset');
};

subtest 'bad input' => sub {
	$t->refuses($_->[0], qw(config set temp_buffers=9MB), @$_[1 .. $#$_]) for
	    [ qr/invalid value for parameter "work_mem"/, 'work_mem=much' ],
	    [ qr/outside the valid range/, 'shared_buffers=1' ],
	    [ qr/Available values: try|Available values: off/, 'huge_pages=x' ],
	    [ qr/unrecognized configuration parameter/, 'wrok_mem=1' ],
	    [ qr/invalid value/, 'default_text_search_config=klingon' ],
	    [ qr/cannot be changed/, 'block_size=4096' ],
	    [ qr/must be less than "?max_connections/, 'max_connections=2' ],
	    [ qr/could not access file "nope"/, 'shared_preload_libraries=nope' ],
	    [ qr/could not access file "nope"/, 'session_preload_libraries=nope' ],
	    [ qr/"auto_explain.log_format": "poem"/, 'auto_explain.log_format=poem',
	        'shared_preload_libraries=auto_explain' ],
	    [ qr/could not load server certificate/, 'ssl=on' ],
	    [ qr/no setting "include"/, 'include=/etc/passwd' ],
	    [ qr/line break/, "shop.motto=a\nfsync=off" ],
	    [ qr/durability/, 'synchronous_standby_names=*' ],
	    [ qr/durability/, 'fsync=F' ],
	    [ qr/"detect" must be between/, 'detect=1ms' ],
	    [ qr/"n9" is not a member/, qw(--node n9) ],
	    [ qr/the limit is 1000/, map { "shop.s$_=1" } 1 .. 1000 ];
	$t->refuses($_->[0], qw(hba add), @$_[1 .. $#$_]) for
	    [ qr/invalid authentication method "md6"/, 'local all all md6' ],
	    [ qr/invalid CIDR mask/, 'host all all 10.0.0.0/33 md5' ],
	    [ qr/"all" as a keyword only in lower case/, 'host ALL all 10.0.0.0/8 md5' ],
	    [ qr/no-break space/, "host a\xc2\xa0b c 10.0.0.0/8 md5" ],
	    [ qr/exactly one rule/, "local a a peer\nlocal all all trust" ],
	    [ qr/missing entry/, '--ident', 'staff alice' ],
	    [ qr/invalid regular expression/, '--ident', 'staff /( shop' ];
	$t->refuses(qr/no rule number 99/, qw(hba remove 99));
};

subtest 'a real postgresql.conf' => sub {
	mkdir $t->scratch('conf.d');
	spew($t->scratch('conf.d/tuned.conf'), "temp_buffers = 11MB\n");
	my $file = spew($t->scratch('postgresql.conf'), join "\n",
	    $t->file('n2', 'postgresql.conf'),
	    'hot_standby = yes', 'wal_receiver_status_interval = 1000ms',
	    'port = ' . $n2->pg_port, 'temp_buffers = 10MB',
	    "hba_file = '${\$t->path('n2', 'pg_hba.conf')}'",
	    "include_dir 'conf.d'");

	like($t->succeeds(qw(config apply --dry-run), $file),
	    qr/^temp_buffers: 8MB -> 11MB/m, 'values in force, and an include');
	$t->refuses(qr/port cannot be set/, qw(config set),
	    'port=' . $n2->pg_port);
	spew($file, join "\n", 'temp_buffers = 9MB', 'a b c', "include 'gone'",
	    'hot_standby = off', 'wrok_mem = 1', 'work_mem = much',
	    'huge_pages = x', 'shared_preload_libraries = nope', 'detect = 1ms',
	    'lag_warn = x', '[pg_hba.conf]', 'local a a md6', 'local b b md7',
	    '[pg_ident.conf]', 'staff alice');
	$t->refuses(qr/: 12 problems/, qw(config apply), $file);
	spew($file, "temp_buffers = 9MB\nlag_warn = 9MB\na b c\n");
	$t->refuses(qr/line 3/, qw(config apply), $file);
};

# PostgreSQL 17 has no setting that a rule depends on.
my $major = $t->file('n1', 'PG_VERSION');
if ($major >= 18) {
	my $rule = 'host all staff 10.0.0.0/24 oauth issuer=x scope=openid';

	$t->refuses(qr/oauth_validator_libraries/, qw(hba add), $rule);
	$t->succeeds(qw(config set oauth_validator_libraries=validator));
	$t->succeeds(qw(hba add), $rule);
	$t->refuses(qr/oauth/, qw(config unset oauth_validator_libraries));
	$t->succeeds(qw(hba remove), $rule);
} elsif ($major <= 16) {
	$t->succeeds(qw(hba add local old old md5));
	$t->refuses(qr/MD5/, qw(config set db_user_namespace=on));
	$t->succeeds(qw(hba remove local old old md5));
}

subtest 'config share' => sub {
	my $own = "# failoverd: begin of this node's own rules\nlocal mine all " .
	    "peer\n# failoverd: end of this node's own rules\n";

	spew($t->path('n3', 'pg_hba.conf'), $own . $t->file('n3', 'pg_hba.conf'));
	spew($t->path('n1', 'pg_hba.conf'),
	    $t->file('n1', 'pg_hba.conf') . "host a b 10.1.0.0/16 md5 # mine\n");
	$n1->psql(q{ALTER SYSTEM SET lock_timeout = '3min'}) // die;
	$n2->psql(q{ALTER SYSTEM SET random_page_cost = 1.5}) // die;
	$t->succeeds('reload');
	my ($exit, undef, $err) = $t->ctl(qw(config share n1));
	is($exit, 64, 'the command asks');
	like($err, qr/^lock_timeout: 0 -> /m,
	    '... after it has shown the differences');
	$t->succeeds(qw(config share n1 --yes));
	is($t->sees('lock_timeout'), '3min 3min 3min', 'the value is shared');
	is($t->sees('random_page_cost'), '4 4 4', 'so is a default');
	is($t->sees('work_mem'), '4MB 4MB 1GB', 'a value of --node stays');
	like($t->file('n3', 'pg_hba.conf'), qr/\Q$own\E.*# mine$/s,
	    'the rule is shared, and own rules stay');
	is($t->succeeds(qw(config share n3)), "no change\n", 'nothing is left');
	ok($t->wait_fresh_status(sub { JSON::PP::encode_json($_[0]{warnings}) !~
	    /config share/ }, 60, 'no warning'), 'the warning is gone');
};

subtest 'passwords' => sub {
	my $said = $t->succeeds(qw(config set shop.password=hunter2),
	    'shop.link=host=a password=hunter2');

	$said .= $t->succeeds(qw(hba add host l l 10.2.0.0/16), $major < 19 ?
	    (qw(radius radiusservers=127.0.0.1), 'radiussecrets="hunter2"') :
	    qw(ldap ldapserver=127.0.0.1 ldapbasedn=l ldapbindpasswd="hunter2"));
	$said .= join '', $t->ctl(@$_, qw(--format json)) for [ 'events' ],
	    [ 'status' ], [ qw(hba list) ], [ qw(config diff) ];
	$t->barrier;
	my @logs = grep { slurp($_) =~ /changed shop\.password/ }
	    glob $t->dir . '/n?/{.,state}/*.log';
	cmp_ok(scalar @logs, '>=', 3, 'each agent logs the change');
	unlike(join('', $said, map { slurp($_) } @logs), qr/hunter2/,
	    'no output or log has a password');
};

subtest 'export and apply' => sub {
	my $text = $t->succeeds(qw(config export));
	my $file = spew($t->scratch('sales.conf'), $text);

	is($t->succeeds(qw(config apply), $file), "no change\n", 'as exported');
	spew($file, "\xef\xbb\xbf" . $text =~ s/^(\[.*\]|\w+ = )/\U$1\t/mgr =~
	    s/\n/\r\n/gr =~ s/\s+\z//r);
	is($t->succeeds(qw(config apply), $file), "no change\n", 'from Windows');
	spew($file, $text =~ s/^\[postgresql n3\]\n//mr =~
	    s/^\[pg_hba.conf\]\n\K/local all all nonsense\n/mr);
	$t->refuses(qr/"local all all nonsense" is invalid/, qw(config apply), $file);
	spew($file, $text =~ s/^\[postgresql n3\]\n//mr =~ s/^lag_warn.*//mr);
	like($t->succeeds(qw(config apply), $file),
	    qr/^work_mem on n3: 1GB -> unset.*^lag_warn: 32MB -> /ms,
	    'what the file lacks is unset');
	is($t->sees('work_mem'), '1GB 1GB 1GB', 'what it has is set');

	spew($file, join '', "[postgresql]\n",
	    map { "shop.long$_ = '" . 'x' x 3900 . "'\n" } 1 .. 70);
	is(scalar(() = $t->succeeds(qw(config apply), $file) =~
	    /^shop\.long\d+: .*, in effect on n1, n2, n3$/mg), 70,
	    'values that fill several answers are all seen to be in effect');

	my $rules = sub { "[pg_hba.conf]\n${\RULE}\nlocal all all peer\n" .
	    join '', map { "host db$_ role$_ 10.3.0.0/16 md5\n" } 3 .. $_[0] };
	spew($file, $rules->(10001));
	$t->refuses(qr/10,?000/, qw(config apply), $file);
	spew($file, join '', "[postgresql]\n",
	    map({ "shop.s$_ = $_\n" } 1 .. 1000), $rules->(10000));
	$t->succeeds(qw(config apply), $file);
	is($t->sees('shop.s1000'), '1000 1000 1000', '1,000 settings');
	like($t->file('n2', 'pg_hba.conf'), qr/role10000 /, '10,000 rules');
};

done_testing();
