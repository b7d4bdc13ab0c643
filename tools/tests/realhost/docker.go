package realhost

import (
	"context"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
)

// Library returns the recipe of hosts that can install the packages of the library's roles, and have some of them.
func Library(installed ...string) Recipe {
	r := Base()
	r.Archive = []string{"openssh-server", "sudo", "curl", "ca-certificates", "unattended-upgrades", "caddy", "fail2ban", "python3-systemd", "nftables",
		"chrony", "nginx", "postgresql", "prometheus-node-exporter", "git", "python3-venv", "docker.io", "docker-compose", "busybox-static",
		"certbot", "pebble"}
	r.Installed = installed
	return r
}

// Docker selects what a host of DockerOptions has installed.
type Docker int

const (
	// DebianCompose is Debian's Docker with Debian's Compose: 1.29 on Debian 12, and 2.26 on Debian 13.
	DebianCompose Docker = iota
	// CurrentCompose is Debian's Docker with a current Compose as its plugin, and without the command docker-compose. Docker's own packages
	// install Compose in this way.
	CurrentCompose
	// NoDocker is a blank host, which can install Debian's Docker and Compose.
	NoDocker
)

// DockerOptions returns the options of a host with sshd and curl, in which Docker can run and pull from the registry.
func DockerOptions(t T, docker Docker, network *Network, registry *Registry) Options {
	t.Helper()
	recipe := Library("openssh-server", "curl")
	options := Options{Recipe: &recipe, Network: network, Containers: true, Registry: registry}
	if docker == NoDocker {
		return options
	}
	recipe.Installed = append(recipe.Installed, "docker.io")
	if recipe.Suite != "bookworm" {
		recipe.Installed = append(recipe.Installed, "docker-cli")
	}
	if docker == DebianCompose {
		recipe.Installed = append(recipe.Installed, "docker-compose")
		return options
	}
	dir, err := Cached("compose", currentCompose, fetchCurrentCompose)
	if err != nil {
		t.Fatalf("fetch the current Compose: %v", err)
	}
	options.Binds = []Bind{{Outside: filepath.Join(dir, "bin"), Inside: "/usr/local/lib/docker/cli-plugins"}}
	return options
}

// currentCompose is conda-forge's build of Compose, which is statically linked.
const currentCompose = "docker-compose=5.5.1=hfc2019e_0"

// HasCurrentCompose reports whether CurrentCompose is available on this machine.
func HasCurrentCompose() bool {
	_, err := exec.LookPath("micromamba")
	return err == nil && runtime.GOARCH == "amd64"
}

// fetchCurrentCompose puts the program into dir/bin.
func fetchCurrentCompose(dir string) error {
	const script = `mkdir -p "$1/bin"; rm -rf "$1/env"
micromamba create -qy -r "$1/root" -p "$1/env" --override-channels -c conda-forge --no-deps "$2"
cp "$1/env/bin/docker-compose" "$1/bin"
rm -rf "$1/env" "$1/root"`
	return Download(context.Background(), "sh", "-ec", script, "fetch", dir, currentCompose)
}

// prepareDocker serves the registry, and returns the mount for Docker's data. That data survives a reboot, and is outside the host's
// overlay, on which Docker could not mount its own.
func (h *Host) prepareDocker() Bind {
	h.t.Helper()
	if h.options.Network == nil {
		h.t.Fatal("a host with a registry needs a network")
	}
	go http.Serve(h.Listen(RegistryAddress), h.options.Registry)
	data := filepath.Join(h.scratch, "docker")
	err := os.Mkdir(data, 0o710)
	if err != nil {
		h.t.Fatal(err)
	}
	return Bind{Outside: data, Inside: "/var/lib/docker", Writable: true}
}

// UseContainerdStore switches Debian 13's Docker to the containerd image store, before it has any
// image. The store's data goes to Docker's mount, since it needs overlays too.
func (h *Host) UseContainerdStore() {
	h.t.Helper()
	h.Shell(`systemctl stop docker.socket docker containerd
		sed -i '1i root = "/var/lib/docker/store"' /etc/containerd/config.toml
		echo '{"features": {"containerd-snapshotter": true}}' >/etc/docker/daemon.json
		systemctl start containerd docker
		docker info --format '{{.DriverStatus}}' | grep io.containerd.snapshotter`)
}

// RenameToDockerCE makes the installed docker.io stand in for Docker's own package. It gets that name in dpkg's database, and conflicts
// with docker.io as that package does.
func (h *Host) RenameToDockerCE() {
	h.t.Helper()
	h.Shell(`cd /var/lib/dpkg
		sed -i '/^Package: docker.io$/,/^$/{/^Conflicts:/d; s/^Package: .*/Package: docker-ce\nConflicts: docker.io/}' status
		for file in info/docker.io.*; do mv "$file" "info/docker-ce.${file##*.}"; done`)
}
