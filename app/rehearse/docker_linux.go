package rehearse

import (
	"errors"
	"path"

	"gyrum.ai/internal/system/services"
)

// A daemon in a copy would start the machine's containers a second time. Its units are not masked, because packages start them and other
// units require them. They get stand-ins that run nothing.
const (
	idleService = `[Service]
Type=oneshot
RemainAfterExit=yes
Restart=no
ExecCondition=
ExecStartPre=
ExecStart=
ExecStart=/bin/true
ExecStartPost=
ExecReload=
ExecReload=/bin/true
ExecStop=
ExecStopPost=
`
	// idleSocket listens elsewhere, because a client would wait for ever at a socket that no daemon serves.
	idleSocket = "[Socket]\nListenStream=\nListenStream=/run/gyrum-rehearsal-idle.sock\n"
	// takenPIDFile makes a dockerd that a script or another unit starts refuse to run. It replaces the machine's own file.
	takenPIDFile = "f+ /run/docker.pid 0644 root root - 1\n"
)

// spareDocker keeps Docker's daemons from running in a copy, even if they are installed or restarted there.
func spareDocker(root string) error {
	errs := []error{write(root, "usr/lib/tmpfiles.d/"+lastDropIn, takenPIDFile, 0o644)}
	for _, unit := range services.DockerUnits() {
		text := idleService
		if path.Ext(unit) == ".socket" {
			text = idleSocket
		}
		errs = append(errs, write(root, path.Join("usr/lib/systemd/system", unit+".d", lastDropIn), text, 0o644))
	}
	return errors.Join(errs...)
}
