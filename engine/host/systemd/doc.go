// Package systemd observes and changes units through package sdbus. It also finds out whether a
// running unit was started from its inputs as they are now,
// by records of earlier runs and by times.
//
//	bus := &systemd.Bus{}
//	defer bus.Close()
//	properties, err := bus.Properties(ctx, "ssh.service") // properties.ActiveState is "active"
//
// It supports the systemd of Debian 12 and 13. Of older versions, only 247 is tested, and only for
// starts and restarts.
//
// The package knows no resources and takes no decisions: the plugin decides which state is in sync.
package systemd
