# Prometheus has an alert rule, and its node exporter reads the files of a hand-made timer.
# packages: prometheus prometheus-node-exporter prometheus-alertmanager
setup() {
	apt-get install -y --no-install-recommends prometheus prometheus-node-exporter prometheus-alertmanager
	printf 'groups:\n- name: own\n  rules:\n  - {alert: Down, expr: up == 0}\n' >/etc/prometheus/rules.yml
	sed -i 's|^rule_files:|&\n  - /etc/prometheus/rules.yml|' /etc/prometheus/prometheus.yml
	echo 'ARGS="--cluster.listen-address="' >/etc/default/prometheus-alertmanager
	cat >/etc/systemd/system/own-metrics.service <<-'END'
		[Service]
		Type=oneshot
		User=prometheus
		ExecStart=/bin/sh -c 'echo own_metric 7 >/var/lib/prometheus/node-exporter/own.prom'
	END
	printf '[Timer]\nOnActiveSec=1\nAccuracySec=1\n[Install]\nWantedBy=timers.target\n' \
		>/etc/systemd/system/own-metrics.timer
	install -d -o prometheus /var/lib/prometheus/node-exporter
	systemctl enable --now own-metrics.timer
	systemctl reset-failed # without a route, the alertmanager crashes with its default arguments
	systemctl restart prometheus prometheus-alertmanager
}

probe() {
	curl -s http://127.0.0.1:9090/api/v1/rules | grep -q '"Down"'
	curl -sf http://127.0.0.1:9093/-/ready
	curl -s 'http://127.0.0.1:9100/metrics?collect%5B%5D=textfile' | grep 'own_metric 7'
}
