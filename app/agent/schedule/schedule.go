// Package schedule lets a host that is managed over SSH check itself. It generates the role with the timer, and stores what the check
// needs while no controller is there: a program, the last applied catalogs, and keyed digests of their secrets. It also keeps the
// problems that the checks find, and sends the alerts.
// docs/adr/0214-hosts-check-themselves.md explains the design.
package schedule

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"gyrum.ai/internal/util/tool"
)

// Interval is a value of the catalog's field check_schedule. Except for Never, it is also a calendar event of systemd.
type Interval string

// Never is the interval of a host without a schedule.
const Never Interval = "never"

// length returns the time between two checks, or 0 if there are none.
func (i Interval) length() time.Duration {
	switch i {
	case "hourly":
		return time.Hour
	case "daily":
		return 24 * time.Hour
	case "weekly":
		return 7 * 24 * time.Hour
	}
	return 0
}

// IsSet reports whether the interval asks for checks.
func (i Interval) IsSet() bool { return i.length() > 0 }

// Name is the name of the role, of its units, and of the directory with the program.
const Name = "gyrum-schedule"

// Argument is the first argument with which the service calls the program. Installed units have it, so it never changes.
const Argument = "serve-scheduled-check"

const (
	timerUnit   = Name + ".timer"
	serviceUnit = Name + ".service"
)

// unitDir is a variable for tests.
var unitDir = "/etc/systemd/system"

func timerFile() string   { return filepath.Join(unitDir, timerUnit) }
func serviceFile() string { return filepath.Join(unitDir, serviceUnit) }

// Selects reports whether a term of --only or --skip names the role or one of its resources.
func Selects(term string) bool {
	switch term {
	case Name, "file:" + timerFile(), "file:" + serviceFile(), "systemd_unit:" + timerUnit:
		return true
	}
	return false
}

// Host is this machine.
type Host struct {
	StateDir string
	// ProgramDir is the directory of the uploaded programs. Only Role, KeepProgram, UpdateProgram and Remove need it.
	ProgramDir string
}

// header is the first line of both units. It ties them to a state directory, so that a command for another one leaves them alone.
func (h Host) header() string {
	return "# Written by gyrum ssh for check_schedule. State directory: " + filepath.Clean(h.StateDir) + "\n"
}

// readUnit returns the text of a unit file, or "" unless it was written for this state directory.
func (h Host) readUnit(file string) string {
	raw, _ := os.ReadFile(file) // a unit that cannot be read does not run either
	if !strings.HasPrefix(string(raw), h.header()) {
		return ""
	}
	return string(raw)
}

// HasUnits reports whether the timer or its service is installed.
func (h Host) HasUnits() bool {
	return h.readUnit(timerFile()) != "" || h.readUnit(serviceFile()) != ""
}

// Installed returns the interval of the installed timer, or Never.
func (h Host) Installed() Interval {
	installed := Interval(valueIn(h.readUnit(timerFile()), "OnCalendar="))
	if !installed.IsSet() {
		return Never
	}
	return installed
}

// valueIn returns what follows a key in the text of a generated unit, or "".
func valueIn(unit, key string) string {
	_, rest, _ := strings.Cut(unit, "\n"+key)
	value, _, _ := strings.Cut(rest, "\n")
	return strings.TrimSpace(value)
}

// The service has no sandbox, because the check must see what gyrum ssh check sees. The check confines itself.
func (h Host) service(programs Programs) string {
	return h.header() + `[Unit]
Description=Compare this host with its last applied gyrum catalog
After=multi-user.target

[Service]
Type=oneshot
ExecStart=` + tool.SystemdQuote(h.program()) + " " + Argument + " " + tool.SystemdQuote(filepath.Clean(h.StateDir)) + `
Nice=10
` + programs.unitLines()
}

// The check after a boot also makes up for one that the host has missed. Persistent= would run that while the services are still starting.
func (h Host) timer(i Interval) string {
	return h.header() + `[Unit]
Description=Compare this host with its last applied gyrum catalog ` + string(i) + `

[Timer]
OnCalendar=` + string(i) + `
OnBootSec=5min
RandomizedDelaySec=10min
FixedRandomDelay=yes

[Install]
WantedBy=timers.target
`
}

type manifest struct {
	Role        string     `json:"role"`
	Version     int        `json:"version"`
	Description string     `json:"description"`
	Resources   []resource `json:"resources"`
}

type resource struct {
	Type    string `json:"type"`
	Path    string `json:"path,omitempty"`
	Content string `json:"content,omitempty"`
	Mode    string `json:"mode,omitempty"`
	Name    string `json:"name,omitempty"`
	State   string `json:"state,omitempty"`
	Enabled *bool  `json:"enabled,omitempty"`
}

// Role returns the manifest that installs the timer. Without an interval, it returns one that removes the timer, or "" if there is none.
func (h Host) Role(i Interval, programs Programs) string {
	m := manifest{Role: Name, Version: 1, Description: "The timer for check_schedule."}
	switch {
	case i.IsSet():
		m.Resources = []resource{
			{Type: "file", Path: serviceFile(), Content: h.service(programs), Mode: "0644"},
			{Type: "file", Path: timerFile(), Content: h.timer(i), Mode: "0644"},
			{Type: "systemd_unit", Name: timerUnit, State: "started", Enabled: new(true)},
		}
	case h.HasUnits():
		m.Resources = []resource{
			{Type: "systemd_unit", Name: timerUnit, State: "stopped", Enabled: new(false)},
			{Type: "file", Path: timerFile(), State: "absent"},
			{Type: "file", Path: serviceFile(), State: "absent"},
		}
	default:
		return ""
	}
	raw, _ := json.Marshal(m) // it has only strings and booleans
	return string(raw)
}

// Refresh follows a change of the host. It starts a check, which does not delay the caller, so that the status and the metrics
// describe the new state. If the change has removed the timer, it deletes the metrics, which nothing would update.
func (h Host) Refresh(ctx context.Context) error {
	if h.Installed().IsSet() && h.readUnit(serviceFile()) != "" {
		return manage(ctx, "start", "--no-block", serviceUnit)
	}
	return h.removeMetrics()
}

// Remove stops the timer, and deletes its units and everything that was stored for it.
func (h Host) Remove(ctx context.Context) error {
	if h.HasUnits() {
		if err := h.removeUnits(ctx); err != nil {
			return fmt.Errorf("remove %s: %w", timerUnit, err)
		}
	}
	if err := errors.Join(h.removeMetrics(), os.RemoveAll(h.dir())); err != nil {
		return err
	}
	return h.removeProgram()
}

func (h Host) removeUnits(ctx context.Context) error {
	for _, file := range []string{timerFile(), serviceFile()} {
		if h.readUnit(file) == "" {
			continue
		}
		if err := manage(ctx, "stop", filepath.Base(file)); err != nil {
			return err
		}
	}
	_ = manage(ctx, "reset-failed", serviceUnit) // it fails if systemd has unloaded the unit
	for _, file := range []string{filepath.Join(unitDir, "timers.target.wants", timerUnit), timerFile(), serviceFile()} {
		if err := removeIfPresent(file); err != nil {
			return err
		}
	}
	return manage(ctx, "daemon-reload")
}

func removeIfPresent(file string) error {
	if err := os.Remove(file); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// manage asks systemd to do something.
func manage(ctx context.Context, verb string, args ...string) error {
	_, err := tool.Systemctl(ctx, 2*time.Minute, verb, args...)
	return err
}
