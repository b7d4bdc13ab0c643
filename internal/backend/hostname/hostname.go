// Package hostname reads and sets the machine's name. It does not use systemd-hostnamed, which needs D-Bus.
package hostname

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/manifest/declares"
	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/record/state"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/livestate"
)

const (
	// Path has the name at boot.
	Path = "/etc/hostname"
)

// Host is what a query needs of engine/host.
type Host interface {
	livestate.Host
	RunningName(ctx context.Context) (string, error)
}

// Writer is what an effect needs.
type Writer interface {
	Host
	livestate.Writer
	WriteMarker(file state.File, text string) error
}

// Reply is the state of the hostname.
type Reply struct {
	// Running is the name in the kernel.
	Running string `json:"running"`
	// Boot is the name in /etc/hostname, or empty if there is none.
	Boot string `json:"boot"`
	// Warning says what may set another name at boot.
	Warning string `json:"warning,omitempty"`
	// WarningCode is the reason code of Warning, unless that is the usual one of the type.
	WarningCode string `json:"warning_code,omitempty"`
	// Unresolved is set if /etc/hosts has the running name but not the declared one, and no resource adds that.
	Unresolved bool `json:"unresolved,omitempty"`
}

// Parse returns the name in the text of /etc/hostname: the first line that is neither empty nor a comment.
func Parse(text string) string {
	for line := range strings.Lines(text) {
		if line = strings.TrimSpace(line); line != "" && line[0] != '#' {
			return livestate.Shown(line)
		}
	}
	return ""
}

// State returns the running name and the one at boot.
func State(ctx context.Context, r Host, res *drift.Resource) (Reply, error) {
	running, err := r.RunningName(ctx)
	if err != nil {
		return Reply{}, err
	}
	boot, err := r.ReadSettings(Path)
	name := res.Text("name")
	reply := Reply{Running: livestate.Shown(running), Boot: Parse(string(boot))}
	reply.WarningCode, reply.Warning = bootWarning(r, name)
	hosts, _ := r.ReadSettings("/etc/hosts") // only for a note
	reply.Unresolved = lists(string(hosts), reply.Running) && !lists(string(hosts), name) && !isAddedToHosts(r, name)
	return reply, err
}

// isAddedToHosts reports whether a resource writes a name into /etc/hosts.
func isAddedToHosts(r Host, name string) bool {
	for _, res := range r.Resources() {
		if declares.FilePath(res) != "/etc/hosts" || declares.Absent(res) {
			continue
		}

		text := res.Text("line") + res.Text("block")
		if res.Content != nil {
			content, _ := res.Content.Open() // only for a note
			text = string(content)
		}
		if lists(text, name) {
			return true
		}
	}
	return false
}

// lists reports whether the text of /etc/hosts has a name.
func lists(hosts, name string) bool {
	for line := range strings.Lines(strings.ToLower(hosts)) {
		line, _, _ = strings.Cut(line, "#")
		if slices.Contains(strings.Fields(line), strings.ToLower(name)) {
			return true
		}
	}
	return false
}

// Change sets the running name, and then the one at boot.
func Change(ctx context.Context, w Writer, res *drift.Resource) error {
	var d struct {
		Name, Running string
		Transient     bool
	}
	if err := livestate.Decode(res, &d); err != nil {
		return err
	}
	if d.Running = cmp.Or(d.Running, d.Name); d.Name == "" || Parse(d.Name) != d.Name {
		return fault.New(fault.Invalid, "%s does not declare a hostname", res.ID)
	}
	return w.ChangeKernel(ctx, res, "hostname", Path, func(ctx context.Context) error {
		now, err := State(ctx, w, res)
		if err == nil { // before the name changes, in case the apply is killed
			err = w.WriteMarker(state.HostnameSet, "gyrum has set the hostname, so the last apply selects the host record.\n")
		}
		if err == nil && now.Running != d.Running {
			err = w.RunTool(ctx, "hostname", "--", d.Running)
		}
		switch {
		case err != nil:
			return err
		case d.Transient:
			return w.WriteTree().Remove(Path)
		case now.Boot != d.Name:
			return w.WriteTree().Replace(Path, []byte(d.Name+"\n"), files.Owner{Mode: 0o644})
		}
		return nil
	})
}
