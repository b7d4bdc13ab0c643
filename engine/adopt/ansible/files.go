package ansible

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"gyrum.ai/engine/adopt"
)

// content declares a file with a content. Secrets become references.
func (a *arguments) content(dest string, raw []byte) ([]adopt.Resource, error) {
	a.ignore("backup", "follow", "unsafe_writes", "decrypt", "newline_sequence", "trim_blocks", "lstrip_blocks")
	if !strings.HasPrefix(dest, "/") {
		return nil, errors.New("it has no absolute path")
	}
	for _, name := range []string{"trim_blocks", "lstrip_blocks"} {
		if value := a.all[name]; value != nil && truth(value) == (name == "lstrip_blocks") {
			return nil, fmt.Errorf("gyrum does not convert its option %s", name)
		}
	}
	r := adopt.NewResource("file", "path", dest)
	a.setContent(&r, raw)
	if force := a.get("force"); force != nil && !truth(force) {
		r.Set("once", true)
	}
	a.access(&r)
	if check := a.text("validate"); check != "" {
		r.Set("validate", strings.ReplaceAll(check, "%s", dest))
	}
	return []adopt.Resource{r}, nil
}

// errSecret is why a text with a secret is not converted where only a file can refer to one.
var errSecret = errors.New("its text seems to have a secret; declare a file whose content is a secret_ref")

// setContent gives a file its content. If that seems to have a secret, the file refers to it, and a comment says so.
func (a *arguments) setContent(r *adopt.Resource, raw []byte) {
	if secret := a.converter.role.SetContent(r, raw); secret != "" {
		r.Comment = strings.TrimPrefix(r.Comment+"\nIts content seems to have a secret. Store it on the host in "+secret+".", "\n")
	}
}

// addContent adds a text to what earlier tasks have written into a file.
func (a *arguments) addContent(r *adopt.Resource, text string) error {
	role := a.converter.role
	if at := a.converter.earlier(*r); at >= 0 && role.Resources[at].Text("state") != "absent" {
		known := role.Resources[at]
		before := cmp.Or(known.Text("content"), string(role.Files[known.Text("source")]))
		if before == "" {
			return fmt.Errorf("%s is declared above; add the text there", r.Name())
		}
		if strings.Contains(before, text) {
			text = ""
		}
		text = before + text
	}
	a.setContent(r, []byte(text))
	return nil
}

// inFolder returns the path of a file that is copied. dest can name a folder, also without a slash at its end.
func (a *arguments) inFolder(dest, name string) string {
	if info, err := os.Stat(dest); strings.HasSuffix(dest, "/") || err == nil && info.IsDir() || slices.Contains(a.converter.declared(), "directory:"+dest) {
		return path.Join(dest, name)
	}
	return dest
}

// source reads a file of the role.
func (a *arguments) source(folder, name string) ([]byte, error) {
	at := name
	if !filepath.IsAbs(at) {
		at = filepath.Join(a.converter.dir, folder, name)
		if raw, err := contentOf(at); err == nil {
			return raw, nil
		}
		at = filepath.Join(a.converter.dir, name)
	}
	raw, err := contentOf(at)
	if err != nil {
		return nil, fmt.Errorf("its source %s cannot be read", name)
	}
	return raw, nil
}

func copied(a *arguments) ([]adopt.Resource, error) {
	dest, src, content := a.text("dest"), a.text("src"), a.get("content")
	if content != nil {
		text, err := textOf(content)
		if err != nil {
			return nil, err
		}
		return a.content(dest, []byte(text))
	}
	if truth(a.get("remote_src")) {
		return nil, errors.New("it copies a file of the host")
	}
	raw, err := a.source("files", src)
	if err != nil {
		return nil, err
	}
	return a.content(a.inFolder(dest, path.Base(src)), raw)
}

func template(a *arguments) ([]adopt.Resource, error) {
	dest, src := a.text("dest"), a.text("src")
	raw, err := a.source("templates", src)
	if err != nil {
		return nil, err
	}
	if strings.HasPrefix(string(raw), "#jinja2:") {
		return nil, errors.New("its template has custom settings")
	}
	text, err := a.converter.vars.with(map[string]any{"ansible_managed": "Ansible managed"}).render(string(raw), 0)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", src, err)
	}
	return a.content(a.inFolder(dest, strings.TrimSuffix(path.Base(src), ".j2")), []byte(text))
}

func file(a *arguments) ([]adopt.Resource, error) {
	a.ignore("follow", "force")
	name, state := strings.TrimRight(a.text("path", "dest", "name"), "/"), a.text("state")
	if !strings.HasPrefix(name, "/") {
		return nil, errors.New("it has no absolute path")
	}
	if truth(a.get("recurse")) {
		return nil, errors.New("it changes everything below a directory")
	}
	switch state {
	case "directory":
		r := adopt.NewResource("directory", "path", name)
		a.access(&r)
		return []adopt.Resource{r}, nil
	case "link":
		r := adopt.NewResource("symlink", "path", name)
		r.Set("target", a.text("src"))
		a.ignore("mode", "owner", "group")
		return []adopt.Resource{r}, nil
	case "absent":
		r := adopt.NewResource("file", "path", name)
		r.Set("state", "absent")
		return []adopt.Resource{r}, nil
	case "touch":
		r := adopt.NewResource("file", "path", name)
		r.Set("content", "")
		r.Set("once", true)
		a.access(&r)
		return []adopt.Resource{r}, nil
	case "", "file":
		r := adopt.NewResource("file", "path", name)
		a.access(&r)
		if len(r.Fields()) == 1 {
			return nil, errors.New("it only asserts that the file exists")
		}
		return []adopt.Resource{r}, nil
	}
	return nil, fmt.Errorf("its state is %s", state)
}

func line(a *arguments) ([]adopt.Resource, error) {
	a.ignore("backup")
	text, match := a.text("line"), a.text("regexp", "regex")
	if strings.Contains(strings.TrimSuffix(text, "\n"), "\n") {
		return nil, errors.New("it has several lines; declare them as a block")
	}
	text = strings.TrimSuffix(text, "\n")
	r := adopt.NewResource("line", "path", a.text("path", "dest", "name"))
	r.Set("key", slug(cmp.Or(text, match)))
	setText(&r, "line", text)
	for field, expression := range map[string]string{"match": match, "after": a.text("insertafter"), "before": a.text("insertbefore")} {
		if _, err := regexp.Compile(expression); err != nil {
			return nil, fmt.Errorf("gyrum cannot use the regular expression %s", expression)
		}
		if expression == "BOF" {
			return nil, errors.New("it adds the line at the beginning of the file")
		}
		if expression != "" && expression != "EOF" {
			r.Set(field, expression)
		}
	}
	if truth(a.get("create")) {
		mode := a.mode("mode")
		if mode == "" {
			mode = "0644"
		}
		r.Set("create", mode)
	}
	if a.text("state") == "absent" { // the expression is enough
		text += match
	}
	return finishLine(a, r, text)
}

func block(a *arguments) ([]adopt.Resource, error) {
	a.ignore("backup", "marker", "marker_begin", "marker_end")
	text := a.text("block", "content")
	r := adopt.NewResource("line", "path", a.text("path", "dest", "name"))
	r.Comment = "gyrum writes different markers around the block. Remove the block that Ansible wrote."
	r.Set("key", "block-"+slug(strings.SplitN(text, "\n", 2)[0]))
	r.Set("block", strings.TrimSuffix(text, "\n")+"\n")
	if after := a.text("insertafter"); after != "" && after != "EOF" {
		r.Set("after", after)
	}
	return finishLine(a, r, text)
}

// finishLine adds what lines and blocks have in common.
func finishLine(a *arguments, r adopt.Resource, text string) ([]adopt.Resource, error) {
	access, noted := adopt.Resource{}, "access of "+r.Name()
	a.access(&access)
	access = access.Without(func(_ string, value any) bool { return value == "root" })
	if len(access.Fields()) > 0 && !a.converter.ids[noted] {
		a.converter.ids[noted] = true
		r.Comment = strings.TrimPrefix(r.Comment+"\nAnsible also set "+strings.Join(access.Fields(), " and ")+" of this file. A line leaves it as it is.", "\n")
	}
	if check := a.text("validate"); check != "" {
		r.Set("validate", strings.ReplaceAll(check, "%s", r.Name()))
	}
	if a.text("state") == "absent" {
		r.Set("state", "absent")
	}
	if text == "" {
		return nil, errors.New("it has no text, only a regular expression")
	}
	if adopt.HasSecret([]byte(text)) {
		return nil, errSecret
	}
	return []adopt.Resource{r}, nil
}
