package ansible

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path"
	"reflect"
	"slices"
	"strings"

	"gopkg.in/yaml.v3"

	"gyrum.ai/app/discover"
	"gyrum.ai/internal/util/lazy"
	"gyrum.ai/internal/util/subpath"
)

var (
	// quoted matches a quoted part of a word, and commandWord a whole word.
	quoted      = lazy.Regexp(`'[^']*'|"[^"]*"`)
	commandWord = lazy.Regexp(`(?:'[^']*'|"[^"]*"|\S)+`)
)

// program converts the module command, which splits words like a shell but runs none.
func program(a *arguments) (discover.Resource, error) {
	text := a.text("cmd", freeForm)
	if strings.ContainsAny(text, `$~\`) || strings.ContainsAny(quoted().ReplaceAllString(text, ""), `"'`) {
		return discover.Resource{}, errors.New("it has $, ~, a backslash or an open quote; write run as a list of words")
	}
	var words []string
	for _, word := range commandWord().FindAllString(text, -1) {
		words = append(words, quoted().ReplaceAllStringFunc(word, func(part string) string { return part[1 : len(part)-1] }))
	}
	return command(a, text, words)
}

func shell(a *arguments) (discover.Resource, error) {
	text := a.text("cmd", freeForm)
	if executable := a.text("executable"); executable != "" {
		return command(a, text, []string{executable, "-c", text})
	}
	return command(a, text, text)
}

func command(a *arguments, text string, run any) (discover.Resource, error) {
	a.ignore("warn")
	r := discover.NewResource("command", "id", "command:"+slug(strings.NewReplacer("-", " ", "_", " ").Replace(text)))
	r.Set("run", run)
	for _, guard := range []string{"creates", "removes"} {
		if name := a.text(guard); name != "" {
			if name[0] != '~' {
				a.all[guard] = under(a.text("chdir"), name)
			}
			r.Set(guard, a.path(guard))
		}
	}
	if a.get("chdir") != nil {
		r.Set("cwd", a.path("chdir"))
	}
	if a.user != "root" {
		r.Set("user", a.user)
	}
	if discover.HasSecret([]byte(text)) {
		return r, errSecret
	}
	return r, nil
}

// guardOf returns the path in creates or removes.
func guardOf(r discover.Resource) string { return cmp.Or(r.Text("creates"), r.Text("removes")) }

// guarded converts a command that is a task, not a handler.
func guarded(convert func(*arguments) (discover.Resource, error)) func(*arguments) ([]discover.Resource, error) {
	return func(a *arguments) ([]discover.Resource, error) {
		switch creates, removes := a.text("creates") != "", a.text("removes") != ""; {
		case creates && removes:
			return nil, errors.New("it runs only if both creates and removes allow it; in gyrum, either is enough")
		case !creates && !removes:
			return nil, errors.New("it has no creates, so nothing shows whether it has to run")
		}
		r, err := convert(a)
		return []discover.Resource{r}, err
	}
}

// write is a path that a task creates or removes.
type write struct {
	path string
	by   *yaml.Node
	// makesParents is set if the task also creates the directories above the path, and removes if it deletes the path.
	makesParents, removes bool
}

// noteWrite records the paths that a task creates or removes.
func (c *converter) noteWrite(t task) {
	text := func(name string) string {
		if t.args[name] == nil {
			return ""
		}
		value, _ := c.text(t.args[name]) // an unknown path cannot be compared
		return value
	}
	state := text("state")
	if oneOf(t.module, readOnly, "replace slurp") || t.module == "file" && oneOf(cmp.Or(state, "file"), "file") ||
		oneOf(t.module, "lineinfile blockinfile") && t.args["create"] == nil {
		return
	}
	for _, field := range []string{"dest", "path", "name", "home", "creates", "removes"} {
		if name := text(field); path.IsAbs(name) {
			c.play.written = append(c.play.written, write{path.Clean(name), t.node, state == "directory", state == "absent" || field == "removes"})
			if src := text("src"); field == "dest" && src != "" {
				c.play.written = append(c.play.written, write{path: path.Join(name, path.Base(src)), by: t.node})
			}
		}
	}
}

// checkGuards replaces commands whose creates or removes is the work of another task. gyrum requires the command itself to satisfy its
// guard, so it would run, fail and run again at every apply.
func (c *converter) checkGuards() {
	for i, r := range c.role.Resources {
		if r.Type != "command" {
			continue
		}
		t, own := c.commands[r.ID()]
		guard := guardOf(r)
		shared := slices.ContainsFunc(c.play.written, func(w write) bool {
			return (w.path == guard || w.makesParents && subpath.Below(w.path, guard) || w.removes && subpath.Below(guard, w.path)) && !reflect.DeepEqual(w.by, t.node)
		})
		if own && shared {
			c.role.Resources[i] = t.notConverted("another task creates or removes " + guard + ", which decides whether this command runs")
		}
	}
}

// surelyFile matches paths that are files or links by convention.
var surelyFile = lazy.Regexp(`\.(conf|cfg|cnf|ini|list|sources|service|timer|socket|sh|txt|html|json|ya?ml|gz|zip|deb|gpg|asc|pem)$|^/etc/.*(-enabled|-available|\.d)/[^/.]+$`)

// convertRemovals handles state: absent, which removes a file or a whole tree. A file resource refuses a directory and vice versa, so a
// path of unknown kind needs a command.
func (c *converter) convertRemovals() {
	for i, r := range c.role.Resources {
		if r.Type != "file" || r.Text("state") != "absent" || surelyFile().MatchString(r.Name()) {
			continue
		}
		name := r.Name()
		why := ""
		if everywhere().MatchString(name) {
			why = "the system needs this directory"
		}
		if slices.ContainsFunc(c.play.written, func(w write) bool { return !w.removes && (w.path == name || subpath.Below(w.path, name)) }) {
			why = "another task writes there"
		}
		if why != "" {
			c.role.Resources[i] = notConverted("", "the removal of "+name, why)
			continue
		}
		rm := c.pathCommand("remove", name)
		rm.Set("run", []string{"rm", "-rf", "--one-file-system", name})
		rm.Set("removes", name)
		rm.Comment = "Ansible removes a file or a whole directory. If you know which it is, declare that as absent instead."
		if info, err := os.Lstat(name); err == nil && info.IsDir() { // validation protects the other system directories
			rm = discover.NewResource("directory", "path", name)
			rm.Set("state", "absent")
			rm.Set("force", true)
		}
		c.role.Resources[i] = rm
		c.renameNotifier(r.ID(), rm.ID())
	}
}

// pathCommand returns a command with a unique id: different paths can have one slug, and other roles can name the same path.
func (c *converter) pathCommand(verb, name string) discover.Resource {
	return discover.NewResource("command", "id", fmt.Sprintf("command:%s-%s-%.3x", verb, slug(name), sha256.Sum256([]byte(c.role.Name+name))))
}
