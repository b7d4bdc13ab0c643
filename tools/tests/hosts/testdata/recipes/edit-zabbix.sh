# Zabbix's agent gets a name. ucf manages that file.
# packages: zabbix-agent
# set: one edit
setup() {
	apt-get install -y --no-install-recommends zabbix-agent
	echo Hostname=counter-7 >>/etc/zabbix/zabbix_agentd.conf
	systemctl restart zabbix-agent
}

probe() {
	zabbix_agentd -t agent.hostname | grep counter-7
}
