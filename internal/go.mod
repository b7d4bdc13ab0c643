module gyrum.ai/internal

go 1.27.0

require (
	github.com/coreos/go-systemd/v22 v22.8.0
	golang.org/x/sys v0.51.0
)
