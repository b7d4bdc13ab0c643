package packaging

// unhealthyCanary rolls out a new service that keeps running and listening, but answers with errors during the soak.
func (l *rolloutLab) unhealthyCanary() {
	l.hosts[0].Write("/opt/sick.pl", `use IO::Socket::INET; $s = IO::Socket::INET->new(LocalAddr => "127.0.0.1:8080", Listen => 9) or die;
		while ($c = $s->accept) { while (<$c>) { last if /^\r$/ } print $c "HTTP/1.0 ", -e "/run/sick" ? 503 : 200, "\r\n\r\n"; close $c }`)
	l.declare("B", `  - {type: file, path: /etc/systemd/system/sick.service, content: "[Service]\nExecStart=perl /opt/sick.pl\n"}
  - {type: systemd_unit, name: sick.service, state: started, health: {http: "http://127.0.0.1:8080/"}}
`)
	l.publish("3 differ")
	id := l.approve("40s")
	l.await(id + "   running, 1 of 3 hosts changed, 1 soaking")
	l.hosts[0].Shell("touch /run/sick")
	l.await(id + "   stopped, 1 of 3")
	l.await("since the apply: sick.service")
	l.want("systemctl show -P ActiveState sick", "active", "inactive", "inactive")
}
