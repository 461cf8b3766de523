#cloud-config
package_update: true
write_files:
  # The metadata service would give this text to any local user.
  - path: /etc/metadata.nft
    content: |
      table inet metadata {
        set users { type uid; elements = { root } }
        chain output {
          type filter hook output priority 0
          meta skuid != @users tcp dport 80 jump others
        }
        chain others {
          ip daddr { 169.254.0.0/16, 100.100.100.200 } reject
          ip6 daddr { fd00:ec2::254, fd20:ce::254, fe80::/10 } reject
        }
      }
  - path: /etc/failoverd/join.secret
    permissions: "0600"
    content: "SECRET"
  - path: /etc/failoverd/failoverd.conf
    content: |
      cluster = "sales";
      peers = [ "db1.example.org", "db2.example.org",
                "db3.example.org" ];
      join_secret_file = "/etc/failoverd/join.secret";
      postgresql = {};
bootcmd:
  - test -e /etc/metadata.nft || exit 0
  - nft -f /etc/metadata.nft
  - &allow nft add element inet metadata users { postgres }
runcmd:
  - set -e
  - export DEBIAN_FRONTEND=noninteractive
  - apt-get -y -o DPkg::Lock::Timeout=600 install nftables
  - nft -f /etc/metadata.nft
  - cd /var/cache
  - curl -fsSLO --retry 9 https://files.example.org/failoverd.deb
  - apt-get -y -o DPkg::Lock::Timeout=600 install ./failoverd.deb
  - *allow
  - chown -R postgres:postgres /etc/failoverd
  - systemctl start failoverd
