# Munin's node loses two plugins and gains two. A hand-made one reads rsyslog's auth.log, as a member of adm.
# packages: munin-node rsyslog netcat-openbsd
# data: /etc/munin/plugins
# set: kept back
setup() {
	apt-get install -y --no-install-recommends munin-node rsyslog netcat-openbsd
	sed -i 's/^host \*/host 127.0.0.1/; s/^#host_name .*/host_name store.shop.example/' /etc/munin/munin-node.conf
	rm -f /etc/munin/plugins/swap /etc/munin/plugins/entropy
	ln -s /usr/share/munin/plugins/ps_ /etc/munin/plugins/ps_rsyslogd
	mkdir -p /usr/local/share/munin/plugins
	cat >/usr/local/share/munin/plugins/logins <<-'END'
		#!/bin/sh
		if [ "$1" = config ]; then
		  printf 'graph_title Logins\ngraph_category security\naccepted.label accepted\n'
		  exit
		fi
		test -r "$logfile" && echo "accepted.value $(grep -c Accepted "$logfile")"
	END
	chmod 755 /usr/local/share/munin/plugins/logins
	ln -s /usr/local/share/munin/plugins/logins /etc/munin/plugins/
	printf '[logins]\ngroup adm\nenv.logfile /var/log/auth.log\n' >/etc/munin/plugin-conf.d/logins
	systemctl restart munin-node
}

probe() {
	ask() { printf '%s\nquit\n' "$1" | nc -w 20 127.0.0.1 4949; }
	logger -p auth.info 'Munin is being checked'
	ask nodes | grep -x store.shop.example
	ask 'fetch logins' | grep '^accepted.value [0-9]'
	ask 'fetch ps_rsyslogd' | grep '^count.value [0-9]'
}

probe_data() {
	plugins=$(printf 'list\nquit\n' | nc -w 20 127.0.0.1 4949)
	echo "$plugins" | grep -w logins
	test "$(echo "$plugins" | grep -cwE 'swap|entropy')" = 0
}
