package engine

import (
	"cmp"
	"context"
	"path"
	"slices"
	"sync"

	"gyrum.ai/engine/host"
	"gyrum.ai/engine/plan"
	"gyrum.ai/engine/plugin"
	"gyrum.ai/engine/plugin/tape"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/passwd"
	"gyrum.ai/internal/manifest/declares"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/util/canonical"
	"gyrum.ai/internal/util/subpath"
)

// The catalog does not know the home of a user without the field home, so the engine asks the host.

// addHomes adds the directories of the users with create_home and without home.
func (e *Engine) addHomes() {
	if !slices.ContainsFunc(e.target.Resources, declares.HasOpenHome) {
		return
	}

	reader := e.newReader(e.target.Resources)
	defer reader.Forget()
	onHost := func(user string) string { return askHome(context.Background(), reader, user) }
	e.declared.Resources = declares.CompleteImplied(e.declared.Resources, onHost)
	e.target.Resources = declares.CompleteImplied(e.target.Resources, onHost)
}

// askHome returns the home that a user has or will get, or "". Its resource reports an error.
func askHome(ctx context.Context, reader *host.Reader, user string) string {
	request, _ := canonical.Marshal(map[string]string{"name": user})
	reply, _ := reader.Ask(ctx, "user_entry", request)
	return homeIn(reply)
}

// withRecordedHomes is addHomes for a tape.
func withRecordedHomes(resources []drift.Resource, t *tape.Tape) []drift.Resource {
	return declares.CompleteImplied(resources, func(user string) string {
		for _, x := range t.Exchanges {
			if x.Capability == "user_entry" && canonical.Members(x.Request).Text("name") == user {
				return homeIn(x.Reply)
			}
		}
		return ""
	})
}

// homeIn returns the home in a reply of user_entry.
func homeIn(reply []byte) string {
	user := canonical.Members(reply)
	home := cmp.Or(user.Text("home"), user.Text("new_home"))
	if subpath.Within(home, passwd.NoHome) {
		return passwd.NoHome // its parents must not be created either
	}
	return home
}

// homeAdviser replaces a plugin's advice about a missing path that is a home. Declared as a plain
// directory, it would belong to root.
type homeAdviser struct {
	*plugin.Reading
	engine *Engine
	// users returns the users by their homes.
	users func() map[string]string
}

func (e *Engine) withHomeAdvice(ctx context.Context, r *plugin.Reading) plan.Observer {
	if e.tape != nil {
		return r
	}
	return homeAdviser{r, e, sync.OnceValue(func() map[string]string { return e.usersByHome(ctx) })}
}

func (a homeAdviser) Diff(ctx context.Context, typ string, in []drift.DiffInput) ([]*drift.Decision, error) {
	decisions, err := a.Reading.Diff(ctx, typ, in)
	for _, d := range decisions {
		if d == nil {
			continue
		}
		for i, need := range d.Needs {
			d.Needs[i].Text = cmp.Or(a.advice(need), need.Text)
		}
	}
	return decisions, err
}

// advice returns "" if a need is not a home.
func (a homeAdviser) advice(need drift.Need) string {
	switch {
	case !path.IsAbs(need.Name):
		return ""
	case need.Name == passwd.NoHome:
		return need.Name + " must not exist, because system accounts share it; " +
			"give the user another home, and create_home: true"
	case a.users()[need.Name] == "":
		return ""
	}

	fact := "the home directory " + need.Name + " does not exist; "
	dir, isDeclared := a.engine.Resource(string(drift.Directory) + ":" + need.Name)
	if isDeclared && dir.ImpliedBy == nil && dir.Text("state") != "absent" {
		return fact + "declare " + dir.ID + " before this" // create_home leaves the path to it
	}
	return fact + "declare the user " + a.users()[need.Name] + " with create_home: true before this"
}

// usersByHome returns the people and the users with a declared home. It omits other system
// accounts, whose homes are often directories of a package, such as /var/www.
func (e *Engine) usersByHome(ctx context.Context) map[string]string {
	users := map[string]string{}
	text, _ := files.Own(e.machine.Reading().FS).Read(passwd.UsersFile, passwd.MaxFile) // it only improves advice
	local, _ := passwd.ParseUsers(string(text))
	for _, u := range local {
		if u.UID >= passwd.FirstPerson && u.UID <= passwd.LastPerson {
			users[path.Clean(u.Home)] = u.Name
		}
	}

	for i := range e.target.Resources {
		r := &e.target.Resources[i]
		kind, name := r.Owned()
		if kind != drift.User || r.Text("state") == "absent" {
			continue
		}
		if home := r.Text("home"); home != "" {
			users[path.Clean(home)] = name
		} else if _, exists := passwd.FindUser(string(text), name); !exists {
			users[askHome(ctx, e.reader, name)] = name
		}
	}
	return users
}
