package remote

import (
	"os"

	"gyrum.ai/app/change"
)

// isGoingDown reports whether PAM refuses the account of this login until a scheduled shutdown, and
// no longer. systemd writes /run/nologin five minutes ahead. That file does not concern root.
func isGoingDown() bool {
	exists := func(path string) bool {
		_, err := os.Stat(path)
		return err == nil
	}
	isScheduled := exists("/run/systemd/shutdown/scheduled") && exists("/run/nologin")
	return isScheduled && !exists("/etc/nologin") && change.LoginUser() != "root"
}
