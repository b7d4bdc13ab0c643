package systemd

import (
	"context"
	"path"
	"time"

	"gyrum.ai/internal/format/unitfile"
	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/sdbus"
	"gyrum.ai/internal/util/tool"
)

// sysvInstall is the program by which systemctl(1) enables and disables init scripts.
const sysvInstall = "/lib/systemd/systemd-sysv-install"

// initScript returns the name of the init script of which systemd has generated a unit, and an empty string for any other unit.
func initScript(p sdbus.Properties) string {
	if path.Dir(p.Source) != "/etc/init.d" {
		return ""
	}
	return path.Base(p.Source)
}

// scriptState returns the enable state of an init script. The manager only says that its unit is generated.
func (u *Units) scriptState(script string) (string, error) {
	links, err := u.Glob(unitfile.RunlevelLinks("S", script))
	if err != nil || len(links) == 0 {
		return "disabled", err
	}
	return "enabled", nil
}

// switchScript enables or disables the init script of a generated unit.
func (w *Writer) switchScript(ctx context.Context, name, verb string) error {
	p, err := w.units.manager.Properties(ctx, name)
	if err != nil {
		return err
	}
	if unitfile.Quadlet(p.Source) {
		return w.units.switchQuadlet(p, verb)
	}
	script := initScript(p)
	if script == "" {
		return fault.New(fault.Failed, "%s is generated from %s: change that file", name, p.Source)
	}
	_, err = tool.Query{Argv: []string{sysvInstall, verb, script}, Name: sysvInstall + " " + verb + " " + script, Timeout: time.Minute}.Run(ctx)
	return err
}
