package hosts

import (
	"fmt"
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// publishing is a host with the role firewall, and a client on another machine.
type publishing struct {
	*managed
	client *managed
}

// opens lists ports in the role's values, given as the entries of a YAML mapping.
func (p publishing) opens(entries string) {
	p.put("hosts/t.yaml", "name: t\nroles: [firewall]\nvalues: {firewall: {ports: {"+entries+"}}}\n")
}

// admits asserts to which of some ports the client can connect.
func (p publishing) admits(ports, want string) {
	p.t.Helper()
	p.client.prints(fmt.Sprintf(`for port in %s; do
		timeout 5 bash -c "</dev/tcp/%s/$port" 2>/dev/null && echo $port &
	done | sort -n | xargs`, ports, p.Address()), want)
}

func TestLibraryFirewallClosesDockersPorts(t *testing.T) {
	t.Parallel()
	network := realhost.NewNetwork(t)
	registry := realhost.NewRegistry(t)
	p := publishing{
		managed: bootWithEmptyCatalog(t, "t", realhost.DockerOptions(t, realhost.DebianCompose, network, registry)),
		client:  bootWithEmptyCatalog(t, "client", realhost.Options{Network: network}),
	}
	p.client.Listen(":7000")

	const named = "docker network create -o com.docker.network.bridge.name="
	const run = "docker run -d " + realhost.RegistryAddress + "/web:1"
	serve := func(options string) string { return strings.Replace(run, "-d", "-d "+options, 1) + "\n" }
	p.Shell(`apt-get install -qy nftables iproute2 busybox-static
		docker network create --subnet 10.5.0.0/24 shop
		` + named + "br-mail mail\n" +
		serve("--name web -p 8080:80 -p 8081:80 -p 8082:80 -p 9200:80 -p 127.0.0.1:9203:80") +
		serve("--network shop -p 9201:80") +
		serve("--network mail -p 9202:80"))

	// A namespace behind a bridge stands in for a virtual machine, with a forward made by hand.
	for i, vm := range [][2]string{{"virbr0", "192.168.122"}, {"br-dmz", "10.9.0"}, {"br0", "172.30.0"}} {
		p.Shell(fmt.Sprintf(`bridge=%s net=%s n=%d
			ip link add $bridge type bridge; ip addr add $net.1/24 dev $bridge; ip link set $bridge up
			ip netns add vm$n; ip link add vnet$n type veth peer name eth0 netns vm$n
			ip link set vnet$n master $bridge up
			ip -n vm$n addr add $net.2/24 dev eth0; ip -n vm$n link set eth0 up
			ip -n vm$n route add default via $net.1
			systemd-run -q nsenter --net=/run/netns/vm$n busybox httpd -f -h /tmp
			iptables -t nat -A PREROUTING -p tcp --dport 220$n -j DNAT --to $net.2:80
			iptables -I FORWARD -o $bridge -j ACCEPT; iptables -I FORWARD -i $bridge -j ACCEPT
			`, vm[0], vm[1], i))
		p.Await("busybox nc " + vm[1] + ".2 80 </dev/null")
	}
	const ports = "2200 2201 2202 8080 8081 8082 9200 9201 9202"
	p.admits(ports, ports)

	// The list has the ports of the host, so the containers' own port 80 opens nothing.
	p.Shell("gyrum role add firewall --catalog /c --host t")
	listed := "http: {port: 80}, all: {port: 8080}, other: {port: 8082, from: [198.51.100.0/24]}, " +
		"udp: {port: 9200, protocol: udp}, client: {port: 8081, from: [" + p.client.Address() + "]}"
	p.opens(listed)
	p.exits(2, p.Try("gyrum check --catalog /c --host t"), "may close ports that Docker publishes", "8082/tcp of web")
	p.converge()
	p.warns(nil)
	p.admits(ports, "2200 2201 2202 8080 8081")
	p.Shell("docker exec web sh -c 'busybox nc -w 5 " + p.client.Address() + " 7000 -e true'")
	p.Shell("curl -sS -o /dev/null 127.0.0.1:9203; curl -sS -o /dev/null " + p.Address() + ":9200")

	// An undo loads the kernel's own listing of the earlier rules.
	p.opens(listed + ", range: {port: 9200, last_port: 9201}")
	p.converge()
	p.admits("9200 9201 9202", "9200 9201")
	p.Shell("gyrum undo last --auto-confirm --catalog /c")
	p.admits("8080 9200 9201", "8080")

	p.opens(listed)
	p.Shell(named + "hidden --subnet 10.6.0.0/24 hidden\n" + serve("--network hidden -p 9204:80"))
	p.warns(map[string]string{"nftables_table:inet#firewall": "firewall-gap"})
}

func TestFirewallClosesPodmansPorts(t *testing.T) {
	t.Parallel()
	recipe := realhost.Base()
	if recipe.Suite == "bookworm" {
		t.Skip("runs on trixie only")
	}
	recipe.Archive = []string{"podman", "nftables", "busybox-static"}
	network := realhost.NewNetwork(t)
	p := publishing{
		managed: bootWithEmptyCatalog(t, "t", realhost.Options{Recipe: &recipe, Network: network, Containers: true}),
		client:  bootWithEmptyCatalog(t, "client", realhost.Options{Network: network}),
	}

	const run = "podman run --pids-limit 0 --stop-signal KILL"
	p.Shell(`apt-get -qq update; apt-get -qq install --no-install-recommends podman nftables busybox-static
		mkdir -p /srv/root; cp /usr/bin/busybox /srv/root; echo hello >/srv/root/index.html
		podman network create --disable-dns --subnet 10.5.0.0/24 shop
		` + run + ` -d -p 8080:80 -p 9200:80 --rootfs /srv/root /busybox httpd -f
		` + run + ` -d -p 9201:80 --network shop --rootfs /srv/root /busybox httpd -f`)
	for _, port := range []string{"9200", "9201"} {
		p.Await("busybox wget -qO- " + p.Address() + ":" + port)
	}
	p.admits("8080 9200 9201", "8080 9200 9201")

	p.Shell("gyrum role add firewall --catalog /c --host t")
	p.opens("web: {port: 8080}")
	p.convergeWithoutWarnings()
	p.admits("8080 9200 9201", "8080")

	// A container still reaches an unlisted port through the host's address.
	for _, port := range []string{"9200", "9201"} {
		p.prints(run+" --rm --rootfs /srv/root /busybox wget -T 20 -qO- "+p.Address()+":"+port, "hello")
	}
}
