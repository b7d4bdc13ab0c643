package services

// DockerUnits returns the units of Docker's daemons, in Debian's packages, in Docker's own, and in its snap.
func DockerUnits() []string {
	return []string{"docker.service", "docker.socket", "containerd.service", "snap.docker.dockerd.service"}
}
