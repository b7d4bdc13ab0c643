package agent

import "context"

// InstallSigners starts the unit that copies verified signers to /etc/gyrum, where the agent cannot write. It does not wait for it.
func InstallSigners(ctx context.Context) error { return start(ctx, "gyrum-signers.service") }
