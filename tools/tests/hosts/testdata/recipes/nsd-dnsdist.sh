# dnsdist stands before NSD, and refuses one name. Both packages start their server on port 53.
# packages: nsd dnsdist bind9-host
# needs: dns=dnsdist
# set: kept back
setup() {
	apt-get install -y nsd bind9-host
	mkdir /etc/nsd/zones
	cat >/etc/nsd/zones/school.example.zone <<-'END'
		$TTL 600
		@ SOA ns1 hostmaster 2024090101 7200 900 604800 600
		@ NS ns1
		ns1 A 192.0.2.21
		grades A 192.0.2.22
	END
	cat >/etc/nsd/nsd.conf.d/school.conf <<-'END'
		server:
		  ip-address: 127.0.0.1@5301
		  zonesdir: /etc/nsd/zones
		zone:
		  name: school.example
		  zonefile: school.example.zone
	END
	systemctl restart nsd
	apt-get install -y dnsdist
	cat >/etc/dnsdist/dnsdist.conf <<-'END'
		setSecurityPollSuffix("")
		setLocal("0.0.0.0:53")
		newServer({address="127.0.0.1:5301", checkName="ns1.school.example."})
		getPool(""):setCache(newPacketCache(1000))
		addAction("grades.school.example.", RCodeAction(DNSRCode.REFUSED))
	END
	systemctl restart dnsdist
}

probe() {
	host -W 1 -t A ns1.school.example 127.0.0.1 | grep 192.0.2.21
	host -W 1 -t A grades.school.example 127.0.0.1 | grep REFUSED
	nsd-control zonestatus school.example | grep -E 'state: (master|primary)'
}
