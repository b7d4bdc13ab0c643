// Package timezone reads and sets the system's time zone. It does not use systemd-timedated, which needs D-Bus.
package timezone

import (
	"bytes"
	"cmp"
	"context"
	"io/fs"
	"path"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/envfile"
	"gyrum.ai/internal/manifest/declares"
	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/system/livestate"
)

const (
	// Path is the link that the C library and systemd read.
	Path = "/etc/localtime"
	// namePath repeats the name for Java and others. Debian 13 no longer creates it.
	namePath = "/etc/timezone"
	zones    = "/usr/share/zoneinfo/"
)

// Reply is the state of the time zone.
type Reply struct {
	// Zone is the zone in effect. It is empty if /etc/localtime has data that belongs to no known name.
	Zone string `json:"zone"`
	// Differs is set unless /etc/localtime links to the declared zone or to an alias of it.
	Differs bool `json:"differs"`
	// Copied is set if /etc/localtime is a regular file, which upgrades of tzdata do not update.
	Copied bool `json:"copied,omitempty"`
	// Stale is set if /etc/timezone exists and names another zone.
	Stale bool `json:"stale,omitempty"`
	// Missing is the path of the declared zone if there is no such zone.
	Missing string `json:"missing,omitempty"`
	// Obstacle says why an apply cannot set the zone.
	Obstacle string `json:"obstacle,omitempty"`
	// Warning names a setting that takes precedence.
	Warning string `json:"warning,omitempty"`
	// WarningCode is the reason code of Warning, unless that is the usual one of the type.
	WarningCode string `json:"warning_code,omitempty"`
}

// Linked returns the zone that a target of /etc/localtime names, or "".
func Linked(target string) string {
	if !path.IsAbs(target) {
		target = path.Join("/etc", target)
	}
	if name, ok := strings.CutPrefix(path.Clean(target), zones); ok {
		return livestate.Shown(strings.TrimPrefix(name, "posix/"))
	}
	return ""
}

// IsUTC reports whether a name is the zone of a host without /etc/localtime.
func IsUTC(name string) bool { return name == "UTC" || name == "Etc/UTC" }

// data returns the content of a zone, or nil if there is no such zone.
func data(r livestate.Host, name string) []byte {
	if !fs.ValidPath(name) {
		return nil
	}
	if content, _ := r.ReadSettings(zones + name); bytes.HasPrefix(content, []byte("TZif")) {
		return content
	}
	return nil
}

// State compares the files with the resource's zone.
func State(_ context.Context, r livestate.Host, res *drift.Resource) (Reply, error) {
	name := res.Text("name")
	want := data(r, name)
	same := func(other string) bool {
		return other == name || IsUTC(other) && IsUTC(name) || want != nil && bytes.Equal(data(r, other), want)
	}
	s, err := r.Tree().Stat(Path)
	if err != nil {
		return Reply{}, err
	}
	current, err := r.ReadSettings(Path)
	text, failed := r.ReadSettings(namePath)
	if err = cmp.Or(err, failed); err != nil {
		return Reply{}, err
	}
	named := strings.TrimSpace(string(text))
	reply := Reply{Stale: text != nil && !same(named), Copied: s.Kind == fsys.KindFile, Differs: true}
	switch {
	case s.Exists && s.Kind != fsys.KindFile && s.Kind != fsys.KindSymlink:
		reply.Obstacle = Path + " is a " + s.Kind + "; remove it"
	case current == nil: // the C library falls back to UTC
		reply.Zone, reply.Differs = "UTC", !IsUTC(name) || s.Exists && !IsUTC(Linked(s.Target))
	case s.Target != "" && Linked(s.Target) != "":
		reply.Zone = Linked(s.Target)
		reply.Differs = !same(reply.Zone)
	case bytes.Equal(current, want):
		reply.Zone = name
	case bytes.Equal(current, data(r, named)):
		reply.Zone = livestate.Shown(named)
	case bytes.Equal(current, data(r, "Etc/UTC")):
		reply.Zone = "Etc/UTC"
	}
	if want == nil && reply.Differs {
		reply.Missing = zones + name
	}
	if owner := r.Owner(namePath); owner != nil && reply.Stale {
		reply.Obstacle = owner.ID + " manages " + namePath + "; remove that resource"
	}
	environment, _ := r.ReadSettings("/etc/environment") // only for a warning
	if tz, set := envfile.Read(environment).Vars["TZ"]; set {
		if tz = strings.TrimPrefix(tz, ":"); tz != Path && !same(strings.TrimPrefix(tz, zones)) {
			reply.Warning = "TZ in /etc/environment takes precedence in login sessions and cron jobs; remove it there"
		}
	}
	if reply.Warning != "" && declares.Writes(r.Resources(), "TZ", "/etc/environment") {
		reply.WarningCode = drift.Overruled
	}
	return reply, nil
}

// Writer is the host whose zone changes.
type Writer interface {
	livestate.Writer
	// MarkLoadsDue records that running services lack a change of a path which is about to happen.
	MarkLoadsDue(ctx context.Context, res *drift.Resource, path string) error
}

// Change links /etc/localtime to the resource's zone, and updates /etc/timezone if it exists.
func Change(ctx context.Context, w Writer, res *drift.Resource) error {
	name := res.Text("name")
	return w.ChangeFiles(ctx, res, "timezone", Path, func(ctx context.Context) error {
		state, err := State(ctx, w, res)
		switch {
		case err != nil:
		case state.Obstacle != "":
			err = fault.New(fault.Invalid, "%s", state.Obstacle)
		case state.Missing != "":
			err = fault.New(fault.Invalid, "%s is not a time zone; timedatectl list-timezones lists them", state.Missing)
		case state.Differs && state.Zone != name:
			err = w.MarkLoadsDue(ctx, res, Path)
		}
		if err == nil && state.Differs {
			err = w.WriteTree().Link(Path, zones+name, 0, 0, true)
		}
		if err == nil && state.Stale {
			err = w.Rewrite(namePath, func(string) string { return name + "\n" })
		}
		return err
	})
}
