// Package reversal derives the resource that takes back what an apply did to one thing. It reads nothing from the host.
// Effect and Changed have fields of the types with the same names in engine/host, which describes
// them.
package reversal

import (
	"encoding/json"
	"errors"
	"slices"
	"strconv"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/sshdconfig"
	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/system/livestate"
	"gyrum.ai/internal/util/canonical"
)

// Place is what was at a path before an effect. The journal stores it.
type Place struct {
	// Kind is file, directory or symlink, as package fsys names them, or Nothing.
	Kind string `json:"kind,omitempty"`
	Mode string `json:"mode,omitempty"`
	UID  uint32 `json:"uid"`
	GID  uint32 `json:"gid"`
	// Target is the target of a symlink.
	Target string `json:"target,omitempty"`
}

// Nothing is the kind of a place without a file.
const Nothing = "nothing"

// Effect is one change of the host.
type Effect struct {
	Name, Target, Before string
	Was                  Place
}

// Restored is a resource that brings back an earlier state.
type Restored struct {
	// Declared is the resource as a manifest declares it.
	Declared map[string]any
	// Content is the digest of the file's content. It is empty if the resource has none.
	Content string
	// Lost says what does not come back with the resource. It is empty if everything does.
	Lost string
}

// Changed is a thing that an apply has changed, or will change.
type Changed struct {
	Kind               drift.ThingKind
	Name               string
	Declared, Observed json.RawMessage
	Effects            []Effect
}

// Undo returns the resource that brings a thing back to its state before an apply. The error says why there is none.
func (c *Changed) Undo() (*Restored, error) {
	switch c.Kind {
	case drift.File, drift.Directory:
		return c.undoPath()
	case drift.Package:
		return c.undoPackage()
	case drift.Unit:
		return c.undoUnit()
	case drift.User, drift.AccountGroup:
		return c.undoAccount()
	}
	return c.undoPart()
}

func (c *Changed) undoPath() (*Restored, error) {
	first := c.Effects[0]
	was := first.Was
	r := &Restored{Declared: map[string]any{"path": first.Target, "owner": strconv.Itoa(int(was.UID)), "group": strconv.Itoa(int(was.GID))}}
	switch was.Kind {
	case fsys.KindDirectory:
		r.Declared["type"], r.Declared["mode"] = "directory", was.Mode
		if slices.ContainsFunc(c.Effects, func(e Effect) bool { return e.Name == "tree_chown" }) {
			r.Lost = "the old owners of its contents"
			if canonical.Members(c.Observed).Get("wrong_mode") != nil {
				r.Lost = "the old owners and modes of its contents"
			}
		}
	case fsys.KindSymlink:
		r.Declared["type"], r.Declared["target"], r.Declared["force"] = "symlink", was.Target, true // a file may have its place
		if was.Target == "" {
			return nil, livestate.Misusef("the old link's target is private, and gyrum keeps no record of it")
		}
	case fsys.KindFile:
		r.Declared["type"], r.Declared["mode"], r.Content = "file", was.Mode, c.OldContent()
		if r.Content == "" && slices.ContainsFunc(c.Effects, func(e Effect) bool { return e.Name != "file_mode" && e.Name != "file_owner" }) {
			return nil, livestate.Misusef("it was too large to be kept")
		}
	case Nothing:
		r.Declared = map[string]any{"type": "file", "path": first.Target, "state": "absent"}
		if first.Name == "directory_make" {
			r.Declared["type"] = "directory"
		}
	default:
		if first.Name == "download" && string(c.Observed) == "null" {
			return c.undoPart()
		}
		return nil, livestate.Misusef("gyrum did not record what was there, or cannot make it again")
	}
	return r, nil
}

// OldContent returns the digest of the first content that an effect replaced.
func (c *Changed) OldContent() string {
	for _, e := range c.Effects {
		if e.Before != "" {
			return e.Before
		}
	}
	return ""
}

func (c *Changed) undoPackage() (*Restored, error) {
	var was struct {
		Installed, Held bool
		Version         string
		// SHA256 is the digest of the file from which gyrum had installed it, and Deb the copy of that file.
		SHA256, Deb string
	}
	var declared struct {
		Hold             *bool
		Purge            bool
		URL, Deb, SHA256 string
	}
	if err := errors.Join(json.Unmarshal(c.Observed, &was), json.Unmarshal(c.Declared, &declared)); err != nil {
		return nil, err
	}
	r := &Restored{Declared: map[string]any{"type": "package", "name": c.Name}}
	if declared.Purge {
		r.Lost = "its old configuration files and data, which were purged"
	}
	if !was.Installed {
		r.Declared["state"] = "absent"
		if declared.Hold != nil && *declared.Hold {
			r.Lost = "it stays until somebody runs apt-mark unhold " + c.Name + ", since gyrum removes no package on hold"
		}
		return r, nil
	}
	r.Declared["version"] = was.Version
	switch {
	case was.SHA256 == "":
	case was.Deb != "":
		r.Declared["deb"], r.Declared["sha256"] = was.Deb, was.SHA256
	case was.SHA256 == declared.SHA256 && declared.URL != "":
		r.Declared["url"], r.Declared["sha256"] = declared.URL, was.SHA256
	case was.SHA256 == declared.SHA256:
		r.Declared["deb"], r.Declared["sha256"] = declared.Deb, was.SHA256
	default:
		return nil, errors.New("gyrum has no copy of the earlier .deb file, which has version " + was.Version + "; declare it again")
	}
	if declared.Hold != nil {
		r.Declared["hold"] = was.Held
	}
	return r, nil
}

func (c *Changed) undoUnit() (*Restored, error) {
	var was struct {
		Active, Enabled bool
		FileState       string `json:"unit_file_state"`
	}
	var declared struct{ Masked *bool }
	if err := errors.Join(json.Unmarshal(c.Observed, &was), json.Unmarshal(c.Declared, &declared)); err != nil {
		return nil, err
	}
	r := &Restored{Declared: map[string]any{"type": "systemd_unit", "name": c.Name, "state": "stopped"}}
	if strings.HasPrefix(was.FileState, "masked") {
		r.Declared["masked"] = true
		if was.Active {
			delete(r.Declared, "state")
			r.Lost = "it ran although it was masked, and cannot be started again"
		}
		return r, nil
	}
	r.Declared["enabled"] = was.Enabled
	if was.Active {
		r.Declared["state"] = "started"
	}
	if declared.Masked != nil {
		r.Declared["masked"] = false
	}
	return r, nil
}

// undoAccount restores the fields of a user or a group that the apply managed.
func (c *Changed) undoAccount() (*Restored, error) {
	var was, declared map[string]any
	if err := errors.Join(json.Unmarshal(c.Observed, &was), json.Unmarshal(c.Declared, &declared)); err != nil {
		return nil, err
	}
	r := &Restored{Declared: map[string]any{"type": string(c.Kind), "name": c.Name}}
	switch {
	case was == nil:
		r.Declared["state"] = "absent"
	case declared["state"] == "absent" && c.Kind == drift.User:
		return nil, livestate.Misusef("gyrum does not recreate a removed user")
	case declared["state"] == "absent":
		r.Lost, declared["gid"] = "who was in it", nil
	}
	for field, value := range was {
		switch _, managed := declared[field]; {
		case !managed:
		case field == "password":
			if value != "match" {
				r.Lost = "the old password"
			}
		default:
			if id, isNumber := value.(float64); isNumber {
				value = int64(id) // YAML would write a large one with an exponent
			}
			r.Declared[field] = value
		}
	}
	return r, nil
}

var errUnknownChange = livestate.Misusef("gyrum does not know what it changes")

// undoPart declares the opposite of what the apply was to reach.
func (c *Changed) undoPart() (*Restored, error) {
	r := &Restored{}
	if err := json.Unmarshal(c.Declared, &r.Declared); err != nil {
		return nil, errUnknownChange
	}
	switch r.Declared["state"] {
	case "present":
		r.Declared["state"] = "absent"
	case "absent":
		r.Declared["state"] = "present"
	default:
		return nil, errUnknownChange
	}
	return r, nil
}

// Parts names what a resource declares in things of others: the key of a user, and memberships.
func Parts(res *drift.Resource) (parts []string) {
	if res.Traits().OwnsA(drift.File) { // most resources do
		return nil
	}
	var d struct {
		Name, User, Group, Key string
		Groups                 []string
	}
	_ = json.Unmarshal(res.Declared, &d) // a field of another type names nothing
	switch traits := res.Traits(); {
	case traits.Checks(drift.ConflictMembership):
		parts = append(parts, d.User+"#"+d.Group)
	case traits.OwnsA(drift.User):
		for _, group := range append(d.Groups, d.Group) {
			parts = append(parts, d.Name+"#"+group)
		}
	case traits.Checks(drift.ConflictSSHKey):
		if key := sshdconfig.KeyBlob(d.Key); key != "" {
			parts = append(parts, d.User+"#"+key)
		}
	}
	return parts
}
