package host

import (
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"maps"
	"slices"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/envfile"
	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/system/secret"
)

var envCapabilities = []Capability{
	{
		Name: "env_replace", Side: Write, Keys: []string{"path"}, Requires: declaredPresent, Handler: joint((*Writer).envReplace),
		Doc: "writes the resource's variables to its path atomically",
	},
	{
		Name: "env_file", Side: Read, Keys: []string{"id"}, DependsOn: []string{"path", "vars"}, Handler: ask(byID((*Reader).envFile)),
		Doc: "reads the resource's environment file as systemd would, and compares it with the declared variables",
	},
}

// envFileReply is an environment file: what is at the path, and the variables that systemd would read from it. It does
// not contain the values of secrets and of undeclared variables. Of a private file it contains no values at all.
type envFileReply struct {
	statReply
	// Vars maps the variables that the file sets to their values. A secret has match, differs, absent or unresolved in place of
	// a value, and a variable that is not declared has present. In a private file every declared variable has match or differs.
	Vars map[string]string `json:"vars,omitempty"`
	// Unnamed counts variables that are not declared and whose names are not shown: those of a private file that may be a
	// part of something else, and those beyond a limit.
	Unnamed int `json:"unnamed,omitempty"`
	// Digest is a keyed digest of a private file, as in MatchReply.
	Digest string `json:"digest,omitempty"`
	// Unresolved names the references to secrets that lead nowhere, "" when all of them resolve.
	Unresolved string `json:"unresolved,omitempty"`
	// Readable reports whether the content could be read.
	Readable bool `json:"readable"`
	// Damage is why systemd would not read the file, or not as it looks, "" when it would.
	Damage string `json:"damage,omitempty"`
	// Ignored counts assignments that systemd drops for their name.
	Ignored int `json:"ignored,omitempty"`
	// Same reports whether systemd would read exactly the declared variables.
	Same bool `json:"same"`
}

// variable is a declared variable: a literal or a secret. unresolved is the reason why the secret's value is not
// known.
type variable struct {
	literal    string
	secret     *secret.Value
	unresolved error
}

// matches reports whether a value is the declared one.
func (v variable) matches(value string) bool {
	switch {
	case v.unresolved != nil:
		return false
	case v.secret != nil:
		return secret.NewValue([]byte(v.secret.Variable())).Equal([]byte(value))
	}
	return v.literal == value
}

// variables returns the declared variables of an env resource. Secrets that do not resolve have their error in
// unresolved.
func (r *Reader) variables(ctx context.Context, res *drift.Resource) (map[string]variable, error) {
	var d struct {
		Vars  map[string]json.RawMessage `json:"vars"`
		State string                     `json:"state"`
	}
	if err := declaredOf(res, &d); err != nil {
		return nil, err
	}
	if d.Vars == nil && d.State != "absent" {
		return nil, misusef("%s declares no variables", res.ID)
	}
	vars := map[string]variable{}
	for name, raw := range d.Vars {
		if ref, ok := res.Secrets["vars."+name]; ok {
			place := r.withheld.InFile(res, "vars."+name)
			readFile := place.Read
			place.Read = func() string { return envfile.Read([]byte(readFile())).Vars[name] }
			value, err := r.withheld.Value(ctx, place, ref, false)
			if err == nil {
				if cerr := envfile.Check(name, value.Variable()); cerr != nil {
					err = fault.New(fault.SecretUnresolved, "secret %s: %v", ref, cerr)
				}
			}
			vars[name] = variable{secret: &value, unresolved: err}
			continue
		}
		var literal string
		if err := json.Unmarshal(raw, &literal); err != nil {
			return nil, misusef("declared record of %s: vars.%s is not a string", res.ID, name)
		}
		vars[name] = variable{literal: literal}
	}
	return vars, nil
}

func (r *Reader) envFile(ctx context.Context, res *drift.Resource) (envFileReply, error) {
	declared, err := r.variables(ctx, res)
	if err != nil {
		return envFileReply{}, err
	}
	p := pathOf(res)
	s, err := r.tree.Stat(p)
	if err != nil {
		return envFileReply{}, err
	}
	reply := envFileReply{Unresolved: unresolved(declared)}
	reply.statReply, err = r.describe(p, s)
	if err != nil {
		return reply, err
	}
	if s.Kind != fsys.KindFile {
		reply.Refused = r.containers.Refusal(ctx, liveReader{r}, res, nil)
		return reply, nil
	}
	if s.Size > envfile.MaxSize {
		reply.Readable, reply.Damage = true, envfile.TooLarge
		return reply, tooLargeToCompare(res, p, envfile.MaxSize)
	}
	raw, private, err := r.tree.ReadWithAccess(p, envfile.MaxSize)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return envFileReply{Unresolved: reply.Unresolved}, nil
	case errors.Is(err, fs.ErrPermission):
		return reply, nil // a file that will be removed need not be readable
	case errors.Is(err, files.ErrTooLarge): // it grew since the stat
		reply.Readable, reply.Damage = true, envfile.TooLarge
		return reply, tooLargeToCompare(res, p, envfile.MaxSize)
	case err != nil:
		return envFileReply{}, err
	}
	if r.hides(p, private) {
		reply.Private, reply.Size, reply.Digest = true, nil, r.keyed(raw)
	}
	compareVars(&reply, envfile.Read(raw), declared)
	if !reply.Same {
		reply.Refused = r.containers.Refusal(ctx, liveReader{r}, res, raw)
	}
	return reply, nil
}

// unresolved joins the reasons why secrets do not resolve, in the order of the variables.
func unresolved(declared map[string]variable) string {
	var texts []string
	for _, name := range slices.Sorted(maps.Keys(declared)) {
		if err := declared[name].unresolved; err != nil && !slices.Contains(texts, err.Error()) {
			texts = append(texts, err.Error())
		}
	}
	return strings.Join(texts, "; ")
}

// maxNames is how many bytes of the names of undeclared variables a reply contains, and of a value that differs. Whoever
// can write to the file chooses them.
const maxNames = 2 << 10

// compareVars compares the variables in the file with the declared ones and fills in the reply.
func compareVars(reply *envFileReply, f envfile.File, declared map[string]variable) {
	reply.Readable, reply.Damage = true, f.Damage
	if f.Newer != nil && reply.Damage == "" {
		reply.Damage = "a comment ends in a backslash, which systemd reads differently since version 254"
	}
	reply.Ignored = f.Ignored
	reply.Vars = map[string]string{}
	reply.Same = reply.Damage == "" && f.Ignored == 0 && len(f.Vars) == len(declared)
	for name, want := range declared {
		have, set := f.Vars[name]
		fits := set && want.matches(have)
		reply.Same = reply.Same && fits
		switch {
		case want.secret == nil && set && !reply.Private && (fits || len(have) <= maxNames):
			reply.Vars[name] = have
		case want.secret == nil && !set:
		case want.unresolved != nil:
			reply.Vars[name] = "unresolved"
		case set:
			reply.Vars[name] = matches(fits)
		default:
			reply.Vars[name] = absent
		}
	}
	size := 0
	for _, name := range slices.Sorted(maps.Keys(f.Vars)) {
		value := f.Vars[name]
		_, ok := declared[name]
		if !ok {
			size += len(name)
		}
		switch {
		case ok:
		case size > maxNames:
			reply.Unnamed++
		case reply.Private && strings.Trim(value, "=") == "": // perhaps the last line of a key in base64, not a variable
			reply.Unnamed++
		default:
			reply.Vars[name] = present
		}
	}
}

// renderEnv returns the content that an env resource's file should have.
func (r *Reader) renderEnv(ctx context.Context, res *drift.Resource) ([]byte, error) {
	declared, err := r.variables(ctx, res)
	if err != nil {
		return nil, err
	}
	vars := map[string]string{}
	for name, v := range declared {
		if v.unresolved != nil {
			return nil, v.unresolved
		}
		vars[name] = v.literal
		if v.secret != nil {
			vars[name] = v.secret.Variable()
		}
	}
	out, err := envfile.Write(vars)
	if err != nil {
		return nil, fault.New(fault.Invalid, "%s: %w", pathOf(res), err)
	}
	return out, nil
}

func (w *Writer) envReplace(ctx context.Context, q replaceRequest) (done, error) {
	return w.replace(ctx, "env_replace", q, w.r.renderEnv)
}
