/*
 * starters_test.c - tests which services would start a data directory at boot,
 * how the units of RPM packages are disabled, and where packages install
 * PostgreSQL.
 */
#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "host/layout.h"
#include "host/package_unit.h"
#include "takeover/look.h"
#include "tap.h"

#define UNITS	"etc/systemd/system/"
#define WANTS	UNITS "multi-user.target.wants/"
#define SHIPPED "usr/lib/systemd/system/"
#define PGDG	"postgresql-16.service"
#define DATA	"/var/lib/pgsql/16/data"
#define RECORDS FAILOVERD_SYSCONFDIR "/failoverd"
#define HEED	"[Unit]\nConditionPathExists=!" RECORDS "/%n.disabled\n"

static char root[] = "/tmp/startersXXXXXX";

static int
remove_one(const char *path, const struct stat *st, int flag, struct FTW *ftw)
{
	(void)st;
	(void)flag;
	(void)ftw;
	return remove(path);
}

static void
put(const char *name, const char *text)
{
	char path[512], *slash;
	FILE *file;

	snprintf(path, sizeof(path), "%s/%s", root, name);
	for (slash = path + strlen(root) + 1;
	     (slash = strchr(slash, '/')) != NULL; slash++) {
		*slash = '\0';
		mkdir(path, 0700);
		*slash = '/';
	}
	file = fopen(path, "w");
	if (file == NULL)
		exit(1);
	fputs(text, file);
	fclose(file);
}

static void
drop(const char *name)
{
	char path[512];

	snprintf(path, sizeof(path), "%s/%s", root, name);
	(void)remove(path);
}

static const char *
find(const char *data_dir)
{
	static char name[256];

	starter_find(root, data_dir, name, sizeof(name));
	return name;
}

static int
judge(const char *data_dir)
{
	return (int)package_unit_judge(root, PGDG, data_dir);
}

static void
test_directory_of_a_unit(void)
{
	is_int(judge(DATA), PACKAGE_UNIT_UNKNOWN, "no such unit");
	put(SHIPPED PGDG,
	    "[Service]\n# Environment=PGDATA=/srv/comment\n"
	    "Environment=PGDATA=" DATA
	    "/\nEnvironment=OLDPGDATA=/srv/old\n"
	    "ExecStart=/usr/pgsql-16/bin/postgres -D ${PGDATA}\n");
	is_int(judge(DATA), PACKAGE_UNIT_UNCONTROLLED, "without our drop-in");
	put(SHIPPED "postgresql-.service.d/failoverd.conf", HEED);
	is_int(judge(DATA), PACKAGE_UNIT_UNCONTROLLED,
	    "without a place for records");
	put(RECORDS "/failoverd.conf", "");
	is_int(judge(DATA), PACKAGE_UNIT_STARTABLE, "with both");
	is_int(judge("/srv/comment"), PACKAGE_UNIT_OTHER_DATA, "a comment");

	put(UNITS PGDG ".d/b.conf", "Environment=A=1 \"PGDATA=/srv/b\"\n");
	put(SHIPPED PGDG ".d/a.conf", "Environment=PGDATA=/srv/a\n");
	put(SHIPPED PGDG ".d/b.conf", "Environment=PGDATA=/srv/hidden\n");
	is_int(judge("/srv/b"), PACKAGE_UNIT_STARTABLE,
	    "the last drop-in counts");
	is_int(judge(DATA), PACKAGE_UNIT_OTHER_DATA, "and the default no more");
	put(UNITS PGDG ".d/b.conf", "EnvironmentFile=-/etc/pg\n");
	put("etc/pg", "PGDATA='/srv/file'\n#PGDATA=/srv/comment\n");
	is_int(judge("/srv/file"), PACKAGE_UNIT_STARTABLE,
	    "a file of variables");
	put(UNITS PGDG ".d/b.conf", "ExecStart=\nExecStart=/p -D /srv/d\n");
	is_int(judge("/srv/d"), PACKAGE_UNIT_STARTABLE, "a command of its own");
	is_int(judge("/srv/a"), PACKAGE_UNIT_OTHER_DATA, "needs no PGDATA");
	put(UNITS PGDG ".d/b.conf", "ExecStart=\nExecStart=/opt/start\n");
	is_int(judge("/srv/a"), PACKAGE_UNIT_UNKNOWN,
	    "a script may do anything");
	drop(SHIPPED PGDG ".d/a.conf");
	put(UNITS PGDG ".d/b.conf", "");
	put(UNITS PGDG ".d/z.conf", "[Unit]\nConditionPathExists=\n");
	is_int(judge(DATA), PACKAGE_UNIT_UNCONTROLLED,
	    "our condition is taken back");
	drop(UNITS PGDG ".d/z.conf");
}

static void
test_record(void)
{
	char unit[PACKAGE_UNIT_MAX] = "", errmsg[ERRMSG_MAX];

	put(WANTS PGDG, "");
	is_text(find(DATA), PGDG, "an enabled unit is a starter");
	ok(package_unit_next(root, DATA, PACKAGE_UNIT_STARTABLE, unit),
	    "is found");
	is_int(package_unit_disable(root, unit, DATA, errmsg), 0, "disabled");
	is_int(judge(DATA), PACKAGE_UNIT_DISABLED, "which is seen");
	is_text(find(DATA), "", "and it is no starter");
	ok(!package_unit_next(root, DATA, PACKAGE_UNIT_STARTABLE, unit),
	    "no other");
	put(UNITS "postgresql-.service.d/failoverd.conf", "");
	is_text(find(DATA), PGDG, "a record that is not heeded counts nothing");

	is_int(package_unit_hand_back(root, "/srv/b", unit, errmsg), 0,
	    "another cluster gives nothing back");
	drop(SHIPPED PGDG);
	is_int(package_unit_hand_back(root, DATA "/", unit, errmsg), 1,
	    "its own does, even when the unit is gone");
	is_text(unit, PGDG, "by its name");
	is_int(package_unit_hand_back(root, DATA, unit, errmsg), 0, "once");
}

static void
put_server(const char *name)
{
	char path[512];

	put(name, "");
	snprintf(path, sizeof(path), "%s/%s", root, name);
	chmod(path, 0700);
}

static const char *
data_of(unsigned major)
{
	static char data_dir[CONF_PATH_MAX];

	return layout_find_data(root, major, data_dir) ?
	    data_dir + strlen(root) :
	    "";
}

static void
test_layout(void)
{
	put("usr/lib/postgresql/18/bin/psql", "");
	put("usr/pgsql-18/bin/psql", "");
	is_text(data_of(0), "", "clients have no data directory");
	put_server("usr/bin/postgres");
	is_text(data_of(0), "", "nor has any server in /usr/bin");
	put("var/lib/pgsql/.bash_profile", "");
	is_text(data_of(0), "/var/lib/pgsql/data", "RHEL's own");
	put_server("usr/pgsql-14/bin/postgres");
	put_server("usr/pgsql-16/bin/postgres");
	is_text(data_of(0), "/var/lib/pgsql/16/data", "PGDG's newest");
	is_text(data_of(14), "/var/lib/pgsql/14/data", "or the one asked for");
	is_text(data_of(13), "/var/lib/pgsql/data", "which RHEL's may be");
	put_server("usr/lib/postgresql/15/bin/postgres");
	is_text(data_of(0), "/var/lib/postgresql/15/main", "Debian's");
}

int
main(void)
{
	if (mkdtemp(root) == NULL)
		return 1;
	is_text(find("/var/lib/pgsql/15/data"), "", "a host without services");
	put(WANTS "postgresql.service", "ExecStart=/bin/true\n");
	put(WANTS "failoverd.service", "Environment=X=/srv/pg\n");
	put(WANTS "postgresql-15.service",
	    "[Service]\nType=notify\n"
	    "Environment=PGDATA=/var/lib/pgsql/15/data/\n"
	    "ExecStart=/usr/pgsql-15/bin/postmaster -D ${PGDATA}\n");
	is_text(find("/var/lib/pgsql/15/data"), "postgresql-15.service",
	    "the unit of an RPM");
	is_text(find("/var/lib/pgsql/15/data/"), "postgresql-15.service",
	    "a slash at the end");
	is_text(find("/var/lib/pgsql/15/data2"), "", "another directory");
	is_text(find("/var/lib/pgsql/15"), "", "the one above");
	is_text(find("/srv/pg"), "", "our own service is nobody else");
	put(WANTS "db.service", "ExecStart=/opt/start ${PGDATA}\n");
	put(UNITS "db.service.d/override.conf",
	    "[Service]\nEnvironment=\"PGDATA=/srv/db\"\n");
	is_text(find("/srv/db"), "db.service", "a drop-in names it");
	drop(WANTS "db.service");
	is_text(find("/srv/db"), "", "a unit that is not enabled");
	put("etc/rc3.d/S64postgresql", "PGDATA=/srv/old\n");
	put("etc/rc3.d/K36other", "PGDATA=/srv/gone\n");
	is_text(find("/srv/old"), "S64postgresql", "a start script");
	is_text(find("/srv/gone"), "", "one that only stops");
	test_directory_of_a_unit();
	test_record();
	test_layout();
	nftw(root, remove_one, 16, FTW_DEPTH | FTW_PHYS);
	return done_testing();
}
