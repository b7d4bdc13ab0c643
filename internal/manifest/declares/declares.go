// Package declares says what a resource declares, whatever its type is. It reads nothing from the host.
package declares

import (
	"encoding/json"
	"errors"
	"path"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/livestate"
	"gyrum.ai/internal/util/canonical"
)

// Path returns the cleaned path that a resource declares, or "" if it has no path.
func Path(res *drift.Resource) string {
	if p := res.Text("path"); p != "" && !livestate.BorrowsPath(res) && !livestate.IsProject(res) {
		return path.Clean(p)
	}
	return ""
}

// FilePath returns the path of a resource that is a file, a part of one or a link, and otherwise "".
func FilePath(res *drift.Resource) string {
	if res.Traits().Render == drift.RenderDirectory || Tree(res) || livestate.IsMount(res) {
		return ""
	}
	return Path(res)
}

// Absent reports whether a resource is declared absent.
func Absent(res *drift.Resource) bool { return res.Text("state") == "absent" }

// StaysStopped reports whether a resource is a unit that is declared stopped, and not enabled.
func StaysStopped(res *drift.Resource) bool {
	return res.Traits().OwnsA(drift.Unit) && res.Text("state") == "stopped" && !isTrue(res, "enabled")
}

// KeepsDown reports whether a unit is declared stopped, masked or disabled.
func KeepsDown(res *drift.Resource) bool {
	enabled, isDeclared := Enabled(res)
	return res.Text("state") == "stopped" || (isDeclared && !enabled)
}

// Enabled reports whether a unit is declared to start at boot, and whether it is declared either way.
func Enabled(res *drift.Resource) (enabled, isDeclared bool) {
	return isTrue(res, "enabled"), canonical.Members(res.Declared).Get("enabled") != nil || isTrue(res, "masked")
}

// Purges reports whether a resource removes a package with its configuration files.
func Purges(res *drift.Resource) bool {
	return res.Traits().OwnsA(drift.Package) && Absent(res) && isTrue(res, "purge")
}

// UndoWithData reports whether a project lets an automatic undo bring back the old version of a service that has data.
func UndoWithData(res *drift.Resource) bool { return isTrue(res, "undo_with_data") }

// isTrue is like Resource.Enables, for a field that only the plugin interprets.
func isTrue(res *drift.Resource, field string) bool {
	return string(canonical.Members(res.Declared).Get(field)) == "true"
}

// Tree reports whether a resource is a checkout or an unpacked archive.
func Tree(res *drift.Resource) bool {
	return res.Traits().Render == drift.RenderGit || res.Enables("unpack")
}

// Part reports whether a resource is a line, a block or a setting of a file.
func Part(res *drift.Resource) bool {
	return res.Traits().Render == drift.RenderLines || res.Traits().Render == drift.RenderEntry
}

// Content reports whether a resource gives the whole content of a file.
func Content(res *drift.Resource) bool {
	_, secret := res.Secrets["content"]
	return res.Traits().Render == drift.RenderContent && (res.Content != nil || secret)
}

// Placeholders reports whether a resource writes a text with placeholders for secrets.
func Placeholders(res *drift.Resource) bool { return res.Field("secrets") != nil && !Absent(res) }

// SecretTemplate reports whether the content of a file is a secret that has placeholders for other
// secrets.
func SecretTemplate(res *drift.Resource) bool {
	_, isSecret := res.Secrets["content"]
	return isSecret && len(res.Secrets) > 1 && Placeholders(res)
}

// Script returns the command line of a command, and "" for other resources.
func Script(res *drift.Resource) string {
	if !res.Traits().Reads("run_on") {
		return ""
	}
	var argv []string
	if json.Unmarshal(canonical.Members(res.Declared).Get("run"), &argv) != nil {
		return res.Text("run")
	}
	return strings.Join(argv, " ")
}

// CommandLine returns the program and the arguments in a field, which is a string for the shell or a list.
func CommandLine(field json.RawMessage) ([]string, error) {
	var script string
	if json.Unmarshal(field, &script) == nil {
		return []string{"/bin/sh", "-c", script}, nil
	}
	var argv []string
	if err := json.Unmarshal(field, &argv); err != nil || len(argv) == 0 {
		return nil, errors.New("it is neither a string nor a list")
	}
	return argv, nil
}

// OwnsContent reports whether a resource is a file, a directory or a package. As an input of a unit or a command, such a resource has a
// digest. Any other has only the time at which an apply last changed it.
func OwnsContent(res *drift.Resource) bool {
	t := res.Traits()
	return t.OwnsA(drift.File) || t.OwnsA(drift.Directory) || t.OwnsA(drift.Package)
}

// IPForward is the kernel parameter that gyrum 0.3.0 saved in FormerIPForwardFile.
const (
	IPForward           = "net.ipv4.ip_forward"
	FormerIPForwardFile = "/etc/sysctl.d/zz-gyrum-" + IPForward + ".conf"
)

// WholeContent reports whether a resource keeps the whole content of a file as it is declared.
func WholeContent(r *drift.Resource) bool {
	return (r.Content != nil || r.Field("content") != nil || r.Field("vars") != nil) && !r.Enables("once")
}
