package ansible

import (
	"cmp"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"gyrum.ai/app/discover"
	"gyrum.ai/internal/util/subpath"
)

// content declares a file with a content. Secrets become references.
func (a *arguments) content(dest string, raw []byte) ([]discover.Resource, error) {
	a.ignore("backup", "unsafe_writes")
	a.only(false, "follow", "lstrip_blocks", "remote_src")
	a.only(true, "decrypt", "trim_blocks")
	r := discover.NewResource("file", "path", dest)
	a.setContent(&r, raw)
	if !a.flag(true, "force") {
		if a.get(accessFields...) != nil {
			a.partly("force: false, which keeps the mode and ownership of an existing file; gyrum sets those declared")
		}
		r.Set("once", true)
	}
	a.access(&r)
	a.validate(&r)
	if strings.HasSuffix(a.text("dest"), "/") {
		a.converter.parents[dest] = r.Without(func(field string, _ any) bool { return field == "mode" })
	}
	return []discover.Resource{r}, nil
}

// errSecret is why a text with a secret is not converted where only a file can refer to one.
var errSecret = errors.New("its text seems to have a secret; declare a file whose content is a secret_ref")

// setContent gives a file its content. If that seems to have a secret, the file refers to it, and a comment says so.
func (a *arguments) setContent(r *discover.Resource, raw []byte) {
	if secret := a.converter.role.SetContent(r, raw); secret != "" {
		r.Comment = strings.TrimPrefix(r.Comment+"\nIts content seems to have a secret. Store it on the host in "+secret+".", "\n")
	}
}

func copied(a *arguments) ([]discover.Resource, error) {
	src, content := a.text("src"), a.get("content")
	if content != nil {
		text, err := textOf(content)
		if err != nil {
			return nil, err
		}
		return a.content(a.path("dest"), []byte(text))
	}
	if a.flag(false, "remote_src") {
		return nil, errors.New("it copies a file of the host")
	}
	raw, err := a.converter.vars().source("files", src)
	if err != nil {
		return nil, err
	}
	return a.content(a.destination(src), raw)
}

func template(a *arguments) ([]discover.Resource, error) {
	src, vars := a.text("src"), a.converter.vars()
	raw, err := vars.source("templates", src)
	if err != nil {
		return nil, err
	}
	if strings.HasPrefix(string(raw), "#jinja2:") {
		return nil, errors.New("its template has custom settings")
	}
	managed := cmp.Or(a.converter.play.config.managed, any("Ansible managed"))
	if _, set := vars["ansible_managed"]; set { // which one wins depends on Ansible's version
		managed = atRunTime("ansible_managed")
	}
	vars["ansible_managed"] = managed
	text, err := vars.render(string(raw), 0)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", src, err)
	}
	return a.content(a.destination(src), []byte(text))
}

func file(a *arguments) ([]discover.Resource, error) {
	name, state, follow, force := a.path("path", "dest", "name"), a.text("state"), a.flag(true, "follow"), a.flag(false, "force")
	if a.flag(false, "recurse") {
		return nil, errors.New("it changes everything below a directory; for owner and group, declare a directory with recursive: true")
	}
	switch state {
	case "directory":
		r := discover.NewResource("directory", "path", name)
		a.access(&r)
		return []discover.Resource{r}, nil
	case "link":
		r := discover.NewResource("symlink", "path", name)
		r.Set("target", a.text("src"))
		if strings.ContainsAny(a.text("src"), "~$") {
			return nil, errors.New("its src is not a literal path")
		}
		if force {
			r.Set("force", true)
		}
		if !follow {
			a.access(&r)
		} else if a.get(accessFields...) != nil {
			a.partly("the mode and ownership, which Ansible sets on the target of the link")
		}
		return []discover.Resource{r}, nil
	case "absent":
		a.ignore("src", "mode", "owner", "group")
		r := discover.NewResource("file", "path", name)
		r.Set("state", "absent")
		return []discover.Resource{r}, nil
	case "touch":
		r := discover.NewResource("file", "path", name)
		r.Set("content", "")
		r.Set("once", true)
		a.access(&r)
		return []discover.Resource{r}, nil
	case "", "file":
		r := discover.NewResource("file", "path", name)
		a.access(&r)
		if len(r.Fields()) == 1 {
			return nil, errors.New("it only asserts that the file exists")
		}
		return []discover.Resource{r}, nil
	}
	return nil, fmt.Errorf("its state is %s", state)
}

// intoDirectory reports whether dest names a directory, which it can do without a trailing slash.
func (a *arguments) intoDirectory() bool {
	dest := a.path("dest")
	return strings.HasSuffix(a.text("dest"), "/") || isDirectory(dest) || path.Ext(dest) == ".d" ||
		slices.ContainsFunc(a.converter.play.written, func(w write) bool { return w.makesParents && (w.path == dest || subpath.Below(w.path, dest)) })
}

// destination returns the path that a source file is copied to.
func (a *arguments) destination(src string) string {
	if a.intoDirectory() {
		return path.Join(a.path("dest"), path.Base(src))
	}
	return a.path("dest")
}

func (a *arguments) validate(r *discover.Resource) {
	setText(r, "validate", strings.ReplaceAll(a.text("validate"), "%s", r.Name()))
}
