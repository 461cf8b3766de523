# For RHEL 9 and 10.  contrib/rpm/build prepends the version to this file.

%{!?source_version:%{error:The version is not defined: run "make rpm".}}
%if 0%{?rhel} && 0%{?rhel} < 9
%{error:RHEL %{rhel} is not supported: failoverd needs OpenSSL 3.}
%endif

# The helper programs must have the same path on every system, because
# authorized_keys refers to one of them.
%global helpers %{_prefix}/lib/failoverd
%global units %{_prefix}/lib/systemd/system
%global documents %{_datadir}/doc/failoverd

Name:           failoverd
Version:        %{source_version}
Release:        %{?source_release}%{!?source_release:1}%{?dist}
Summary:        Replication and automatic failover for PostgreSQL
License:        PostgreSQL
Source0:        failoverd-%{version}.tar.gz

BuildRequires:  (gcc >= 16 or clang >= 22)
BuildRequires:  make
BuildRequires:  pkgconfig(jansson)
BuildRequires:  pkgconfig(libconfig)
BuildRequires:  pkgconfig(liblz4)
BuildRequires:  pkgconfig(libmicrohttpd)
BuildRequires:  pkgconfig(libpq)
BuildRequires:  pkgconfig(libssh2)
BuildRequires:  pkgconfig(libuv)
BuildRequires:  pkgconfig(libzstd)
BuildRequires:  pkgconfig(openssl) >= 3.0.0
BuildRequires:  pkgconfig(yaml-0.1)

# The PostgreSQL server is not required, because a witness has none.  openssh
# provides ssh-keygen.
Requires:       openssh
Requires:       shadow-utils
# The units reload the agent with kill.
Requires:       /usr/bin/kill
Requires(post): coreutils findutils grep sed shadow-utils systemd
Requires(preun): coreutils findutils grep sed systemd
Recommends:     logrotate
Recommends:     openssh-server
# The maintenance window learns from needs-restarting that a reboot is due.
Recommends:     yum-utils
Suggests:       haproxy
Suggests:       pgbouncer

%description
One small agent runs on every node. The agents elect a coordinator, which sets
up standbys over SSH, monitors their lag, and promotes one when the primary
fails. By default a failover loses no acknowledged commit, and two primaries
never both acknowledge writes. It needs neither etcd nor a monitor database.

Install this package on data nodes and witnesses. A witness does not need
PostgreSQL.

%package gateway
Summary:        One plain address for a PostgreSQL cluster of failoverd
Requires:       haproxy >= 2.4
Requires:       coreutils findutils grep procps-ng shadow-utils util-linux
Requires(post): coreutils shadow-utils systemd
Requires(preun): coreutils findutils systemd
Suggests:       pgbouncer

%description gateway
The gateway follows the agents of a cluster, and steers an HAProxy of its own
to the primary. With PgBouncer it also pools connections.

Install this package on application hosts. It needs neither failoverd nor a
PostgreSQL server.

%prep
%setup -q

%build
# The macro would otherwise choose gcc, whatever its version.
CC=$(contrib/package/compiler ${CC:+"$CC"} cc clang)
export CC
%configure --libexecdir=%{_prefix}/lib --docdir=%{documents} \
    --with-systemdsystemunitdir=%{units}
%make_build

%install
%make_install
# The configuration directory belongs to postgres, so the package ships no files
# in it.
mv %{buildroot}%{_sysconfdir}/failoverd/failoverd.conf.sample \
    %{buildroot}%{documents}/examples/failoverd.conf
rmdir %{buildroot}%{_sysconfdir}/failoverd
mv %{buildroot}%{documents}/examples/logrotate \
    %{buildroot}%{_sysconfdir}/logrotate.d
install -m 644 README.md NEWS %{buildroot}%{documents}
ln -s README.md %{buildroot}%{documents}/README
install -D -m 644 contrib/rpm/firewalld.xml \
    %{buildroot}%{_prefix}/lib/firewalld/services/failoverd.xml
install -D -m 644 contrib/rpm/protected.conf \
    %{buildroot}%{_sysconfdir}/dnf/protected.d/failoverd.conf

# A running agent starts the installed programs, so it must be one that they serve.
%pre
case $(PATH=/usr/local/sbin:$PATH failoverd --version 2>/dev/null) in
"failoverd 0."[123].*)
    if systemctl -q is-active failoverd.service 'failoverd@*.service' 2>/dev/null; then
        echo "failoverd: this version cannot replace the running agent;" \
            "upgrade all nodes to 0.4.0 first, or stop all agents and start the new ones" >&2
        exit 1
    fi
esac

# systemd's macros are not used: they would restart the service at every
# upgrade, which on a primary causes a switchover.
%post
if [ "$1" -eq 1 ]; then
    %{helpers}/package-step installed
else
    %{helpers}/package-step upgraded
fi

%preun
[ "$1" -ne 0 ] || %{helpers}/package-step removing --disable

%postun
[ "$1" -ne 0 ] || [ ! -d /run/systemd/system ] || systemctl daemon-reload || :

%post gateway
%{helpers}/gateway-step installed

%preun gateway
[ "$1" -ne 0 ] || %{helpers}/gateway-step removing

%postun gateway
[ "$1" -ne 0 ] || [ ! -d /run/systemd/system ] || systemctl daemon-reload || :

%files
%license LICENCE
%doc %{documents}
%config(noreplace) %{_sysconfdir}/dnf/protected.d/failoverd.conf
%config(noreplace) %{_sysconfdir}/logrotate.d/failoverd
%{_bindir}/failoverctl
%{_bindir}/failoverd-archive
%{_sbindir}/failoverd
%{helpers}
%{units}/failoverd*
%{units}/postgresql.service.d
%{units}/postgresql-.service.d
%{_prefix}/lib/firewalld/services/failoverd.xml
%{_datadir}/bash-completion/completions/failoverctl
%{_datadir}/zsh/site-functions/_failoverctl
%{_mandir}/man[1578]/failover*
%exclude %{helpers}/gateway-step
%exclude %{_mandir}/man8/failover-gateway.8*

%files gateway
%license LICENCE
%{_bindir}/failover-gateway
%dir %{helpers}
%{helpers}/gateway-step
%{units}/failover-gateway*
%{_mandir}/man8/failover-gateway.8*
