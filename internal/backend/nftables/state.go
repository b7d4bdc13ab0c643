package nftables

import (
	"cmp"
	"context"
	"path"
	"slices"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/system/livestate"
)

// Host is what a query needs of engine/host.
type Host interface {
	livestate.Host
	LoadedRules(ctx context.Context, t Table) (rules string, loaded bool, err error)
	// LoadedTables returns the tables in the kernel, or none if they cannot be listed.
	LoadedTables(ctx context.Context) []Table
	// DeclaredSSHPorts returns the ports of sshd once all resources are applied.
	DeclaredSSHPorts(ctx context.Context) ([]string, error)
}

// Writer is what an effect needs.
type Writer interface {
	Host
	livestate.Writer
	RunFirewall(ctx context.Context, input string, argv ...string) error
	ChangeUnitFile(id, path string, perform func() error) error
}

// FilterTables are the tables of iptables and ufw, by address family.
var FilterTables = [2]Table{{Family: "ip", Name: "filter"}, {Family: "ip6", Name: "filter"}}

// maxEarlierRules is the size of the largest rule set that an observation carries for an undo.
const maxEarlierRules = 40 << 10

// Reply is the state of an nftables table.
type Reply struct {
	// Installed is set if nft is installed.
	Installed bool `json:"installed"`
	// Loaded is set if the kernel has the table.
	Loaded bool `json:"loaded"`
	// Matches is set if the loaded table is what the declared rules produced.
	Matches bool `json:"matches"`
	// Digest identifies the loaded rules.
	Digest string `json:"digest"`
	// Rules recreates the loaded table. It is empty if the table is too large.
	Rules string `json:"rules"`
	// Changes describes how the declared rules differ from the loaded ones.
	Changes []string `json:"changes"`
	// Files lists the files that an apply writes or removes.
	Files []string `json:"files"`
	// Obstacle says why the table may not be loaded at boot even with these files.
	Obstacle string `json:"obstacle,omitempty"`
	// Warning names declared elements that a check does not compare.
	Warning string `json:"warning,omitempty"`
	// WarningCode is the reason code of Warning, unless that is the usual one of the type.
	WarningCode string `json:"warning_code,omitempty"`
}

type declaredTable struct {
	Table
	rules   string
	present bool
}

func tableOf(res *drift.Resource) (t declaredTable, err error) {
	t = declaredTable{Table{Family: res.Text("family"), Name: res.Text("name")}, res.Text("rules"), res.Text("state") != "absent"}
	if !t.Valid() {
		return t, fault.New(fault.Invalid, "%s does not name an nftables table", res.ID)
	}
	if err := Check(t.rules); err != nil {
		return t, fault.New(fault.Invalid, "%w", err)
	}
	return t, nil
}

// tableOn is tableOf with the rules that a host gets.
func tableOn(ctx context.Context, r Host, res *drift.Resource) (declaredTable, error) {
	t, err := tableOf(res)
	if err != nil || !t.present {
		return t, err
	}
	t.rules, err = WithSSHPorts(t.rules, func() ([]string, error) { return r.DeclaredSSHPorts(ctx) })
	return t, err
}

// State compares a resource's table in the kernel, and its files, with the declared rules.
func State(ctx context.Context, r Host, res *drift.Resource) (Reply, error) {
	t, err := tableOn(ctx, r, res)
	if err != nil {
		return Reply{}, err
	}
	reply, err := tableFiles(r, t)
	var live string
	if err == nil && reply.Installed {
		live, reply.Loaded, err = r.LoadedRules(ctx, t.Table)
	}
	script, unread := r.ReadSettings(t.Path())
	saved := t.Rules(string(script))
	if t.present && saved != t.rules { // rules that are saved already can still be repaired
		reply.Obstacle = cmp.Or(reply.Obstacle, bootObstacle(t.rules, ""))
	}
	if err != nil || !reply.Loaded {
		reply.Changes = livestate.Abridged(livestate.LineChanges("", t.rules))
		return reply, err
	}
	last, err := r.Readback(t.String())
	reply.Digest, reply.Rules = livestate.Digest(live), live+"\n"
	if last == livestate.Loaded(saved, live) && HostName(saved, live) == "" { // an undo gets the addresses
		reply.Rules = cmp.Or(saved, "\n")
	}
	if last.Input == livestate.Digest(t.rules) {
		reply.Matches, reply.Changes = live == last.Output, livestate.Abridged(livestate.LineChanges(live, last.Output))
	} else {
		reply.Changes = livestate.Abridged(livestate.LineChanges(reply.Rules, t.rules))
	}
	// Only once the table is loaded and saved, so that neither a repair nor an undo is blocked.
	if t.present && reply.Matches && len(reply.Files) == 0 {
		reply.Obstacle = cmp.Or(bootObstacle(t.rules, live), reply.Obstacle)
		if set := UncomparedSet(t.rules); set != "" {
			reply.Warning = "a check does not notice if the declared elements of the dynamic set " + set + " are deleted; put them into a set of their own"
		}
		other := otherTableWarning(ctx, r, t.Table, live)
		warnings := []string{other.Text, unflushedWarning(r, res), reply.Warning}
		reply.WarningCode = other.Code
		isEmpty := func(text string) bool { return text == "" }
		reply.Warning = strings.Join(slices.DeleteFunc(warnings, isEmpty), "; also, ")
	}
	if len(reply.Rules) > maxEarlierRules {
		reply.Rules = ""
	}
	return reply, cmp.Or(err, unread)
}

// bootObstacle returns why nft cannot load a table before the network is up, or "". live is empty if the rules are not loaded.
func bootObstacle(rules, live string) string {
	const loaded = "the table is loaded, but at boot nft rejects all of it unless the interface "
	if name := HostName(rules, live); name != "" {
		return "nft rejects the whole table while the host name " + name + " does not resolve, as at boot; write its address"
	}
	if name := NeededInterface(live); name != "" {
		return loaded + name + " exists already; write iifname and oifname in place of iif and oif"
	}
	if name := NeededDevice(live); name != "" {
		return loaded + name + " exists already; load the flowtable or chain that names it from a file, with a unit that starts after the interface"
	}
	return ""
}

// tableFiles returns the part of a table's state that is in files.
func tableFiles(r Host, t declaredTable) (reply Reply, err error) {
	reply.Files = []string{}
	if reply.Installed, _, err = r.Tree().Exists(Program); err != nil {
		return reply, err
	}
	for _, f := range t.Files(t.rules) {
		s, err := r.Tree().Stat(f.Path)
		text, unread := r.ReadSettings(f.Path)
		if err := cmp.Or(err, unread); err != nil {
			return reply, err
		}
		right := s.Target == f.Target && (f.Target != "" || s.Kind == fsys.KindFile && s.UID == 0 && s.Mode&0o022 == 0 && string(text) == f.Text)
		if t.present && !right || !t.present && s.Exists {
			reply.Files = append(reply.Files, f.Path)
		}
	}
	if slices.Contains(FilterTables[:], t.Table) && slices.ContainsFunc(r.Resources(), declaresUFW) {
		reply.Obstacle = "ufw keeps its rules in " + t.String() + "; choose another name"
	}
	dropIns, err := r.Glob("/etc/systemd/system/" + t.Unit() + ".d/*.conf")
	for _, p := range dropIns {
		if t.present && r.Owner(p) == nil {
			reply.Obstacle = p + " changes the unit that loads the table at boot; declare it as a file, or remove it"
		}
	}
	return reply, err
}

func declaresUFW(res *drift.Resource) bool {
	return res.Traits().Checks(drift.ConflictUFW) && res.Text("state") != "absent"
}

// Change loads and saves a resource's table, or removes it.
func Change(ctx context.Context, w Writer, res *drift.Resource) error {
	t, err := tableOn(ctx, w, res)
	if err != nil {
		return err
	}
	return w.ChangeKernel(ctx, res, "nftables", t.String(), func(ctx context.Context) error {
		state, err := State(ctx, w, res)
		switch {
		case err != nil:
		case t.present && !state.Matches: // first, so that rejected rules are not saved
			err = loadTable(ctx, w, t)
		case !t.present && state.Loaded:
			err = w.RunFirewall(ctx, t.Removal()+"\n", Program, "-f", "-")
		}
		for _, f := range t.Files(t.rules) {
			if err == nil && slices.Contains(state.Files, f.Path) {
				err = w.ChangeUnitFile(res.ID, f.Path, func() error { return saveTableFile(w, t, f) })
			}
		}
		return err
	})
}

func loadTable(ctx context.Context, w Writer, t declaredTable) error {
	if err := w.RunFirewall(ctx, t.Script(t.rules), Program, "-f", "-"); err != nil {
		return err
	}
	live, _, err := w.LoadedRules(ctx, t.Table)
	if err != nil {
		return err
	}
	return w.RecordReadback(t.String(), t.rules, live)
}

func saveTableFile(w Writer, t declaredTable, f File) error {
	if !t.present {
		err := w.WriteTree().Remove(f.Path)
		if path.Base(f.Path) != t.Unit() {
			_ = w.WriteTree().RemoveDirectory(path.Dir(f.Path)) // it stays if it has other files
		}
		return err
	}
	if err := w.MakeParent(f.Path); err != nil {
		return err
	}
	if f.Target != "" {
		return w.WriteTree().Link(f.Path, f.Target, 0, 0, true)
	}
	return w.WriteTree().Replace(f.Path, []byte(f.Text), files.Owner{Mode: 0o644})
}
