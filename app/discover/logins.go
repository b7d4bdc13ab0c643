package discover

import (
	"context"
	"crypto/md5" // PostgreSQL stored passwords by it
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"gyrum.ai/internal/backend/postgres"
	"gyrum.ai/internal/backend/program"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/inventory"
)

// maxGuesses limits the values that are tried as passwords although nothing reveals them as such. Each costs a hash for each account.
const maxGuesses = 500

// login is an account of a database.
type login struct {
	id string
	// hint names its secret, and field is where its resource has it.
	hint, field string
	// find returns the candidate that is its password, or "".
	find func(candidates []string) (string, error)
	// verifier is what it can declare in place of its password, or "".
	verifier string
	// isOutdated is set if a check takes its hash for a difference.
	isOutdated bool
}

// addLogins gives each account the password that matches its hash, and lists those that remain without one.
func (p *proposal) addLogins(v *vault, files []*adoptedFile) {
	logins := slices.Concat(p.m.postgresLogins(), p.m.listedLogins())
	if len(logins) == 0 {
		return
	}
	candidates := slices.Sorted(maps.Keys(v.byValue))
	var guesses, unlikely []string
	for _, f := range files {
		for _, place := range f.text.Places() {
			candidates = append(candidates, place.Value, place.Meant)
		}
		likely, others := f.text.Guesses()
		guesses, unlikely = append(guesses, likely...), append(unlikely, others...)
	}
	guesses = append(sortedSet(guesses), sortedSet(unlikely)...)
	candidates = append(candidates, guesses[:min(len(guesses), maxGuesses)]...)
	candidates = slices.DeleteFunc(sortedSet(candidates), func(value string) bool { return value == "" })

	for _, l := range logins {
		if r := p.declarer(l.id); r != nil {
			at := slices.IndexFunc(r.Resources, func(x Resource) bool { return x.Type != "" && x.ID() == l.id })
			l.declare(r, &r.Resources[at], v, candidates)
		} else if p.isSurvey {
			p.noteDeclaredLogin(l, v, candidates)
		}
	}
}

func sortedSet(values []string) []string { return slices.Compact(slices.Sorted(slices.Values(values))) }

const refusedLogin = "a rebuilt host refuses this login until you add the password to the role as a secret"

func (l login) declare(r *Role, x *Resource, v *vault, candidates []string) {
	value, err := l.find(candidates)
	x.Comment = ""
	switch {
	case value != "":
		pw := v.add(value, l.hint)
		pw.servers = append(pw.servers, r)
		x.Set(l.field, pw.use(r))
		if l.isOutdated {
			r.Notes = append(r.Notes, l.id+" has an MD5 hash, which the first apply replaces by a SCRAM verifier of the same password")
		}
	case l.verifier != "": // clients keep their password
		x.Set(l.field, r.secret(l.hint, []byte(l.verifier)))
	case err != nil:
		r.omit("the password of "+l.id, Unsupported, "it could not be compared with those in the files ("+err.Error()+"); "+refusedLogin)
	default:
		x.Comment = "No adopted file has this account's password. Add it as a secret, or a new host refuses the login."
		r.omit("the password of "+l.id, Skipped, "no adopted file has it; "+refusedLogin)
	}
}

// noteDeclaredLogin lists an account that the catalog declares without its password.
func (p *proposal) noteDeclaredLogin(l login, v *vault, candidates []string) {
	at := slices.IndexFunc(p.known.Resources, func(res drift.Resource) bool { return res.ID == l.id })
	if at < 0 || len(p.known.Resources[at].Secrets) > 0 {
		return
	}
	detail := refusedLogin
	value, err := l.find(candidates)
	if pw := v.byValue[value]; err == nil && pw != nil && pw.ref.Ref != "" {
		detail = fmt.Sprintf("a rebuilt host refuses this login until you add %s: {secret_ref: %q} to it in the role %s", l.field, pw.ref.Ref, p.known.Resources[at].Role)
	}
	p.role(roleSystem, systemText).omit("the password of "+l.id, Skipped, detail)
}

// postgresLogins returns the roles that have a password.
func (m *Machine) postgresLogins() (all []login) {
	for _, c := range m.clusters {
		for _, role := range c.Roles {
			id := "postgres_role:" + role.Name
			if role.Role == nil || role.Verifier == "" || slices.ContainsFunc(all, func(l login) bool { return l.id == id }) {
				continue
			}
			l := login{id: id, hint: "postgresql-role-" + secretName(role.Name), field: "password"}
			l.isOutdated = !strings.HasPrefix(role.Verifier, "SCRAM-SHA-256$")
			if !l.isOutdated {
				l.verifier = role.Verifier
			}
			l.find = func(candidates []string) (string, error) {
				for _, value := range candidates {
					isOldHash := role.Verifier == fmt.Sprintf("md5%x", md5.Sum([]byte(value+role.Name)))
					if postgres.CheckPassword(value) == nil && (isOldHash || role.HasPassword(value)) {
						return value, nil
					}
				}
				return "", nil
			}
			all = append(all, l)
		}
	}
	return all
}

// listedLogins returns the instances of the live types that compare a credential.
func (m *Machine) listedLogins() (all []login) {
	for _, instance := range m.facts.Instances {
		query, field := m.host.credentialQuery(instance)
		if field == "" {
			continue
		}
		kind, _, _ := strings.Cut(instance.Type, "_")
		name, _, _ := strings.Cut(instance.Name, "#")
		all = append(all, login{id: instance.ID(), hint: kind + "-" + name + "-" + field, field: field, find: func(candidates []string) (string, error) {
			return m.host.findCredential(query, resourceOf(instance, field), candidates)
		}})
	}
	return all
}

// credentialQuery returns the query with which the type of an instance compares a credential, and the field that has it. The field is
// empty if there is none, or if the instance logs in through a socket.
func (h Host) credentialQuery(instance inventory.Instance) (query program.Template, field string) {
	usesSocket := slices.ContainsFunc(instance.Properties, func(p inventory.Property) bool {
		return p.Name == "socket" && slices.Contains(p.Values, "true")
	})
	if usesSocket {
		return program.Template{}, ""
	}
	queries := h.manifestOf(instance).Programs.Queries
	for _, name := range slices.Sorted(maps.Keys(queries)) {
		compared := (&program.Set{Queries: map[string]program.Template{name: {Match: queries[name].Match}}}).Fields()
		unlisted := slices.DeleteFunc(compared, func(field string) bool {
			return slices.ContainsFunc(instance.Properties, func(p inventory.Property) bool { return p.Name == field })
		})
		if len(slices.Compact(unlisted)) == 1 {
			return queries[name], unlisted[0]
		}
	}
	return program.Template{}, ""
}

// resourceOf returns an instance as a resource that has a secret in a field.
func resourceOf(instance inventory.Instance, field string) *drift.Resource {
	fields := map[string]string{"id": instance.ID()}
	for _, p := range instance.Properties {
		fields[p.Name] = strings.Join(p.Values, "")
	}
	declared, _ := json.Marshal(fields) // strings cannot fail
	return &drift.Resource{ID: instance.ID(), Declared: declared, Secrets: map[string]drift.SecretRef{field: {}}}
}

// findCredential asks a server which of some values is the credential of a resource.
func (h Host) findCredential(query program.Template, res *drift.Resource, candidates []string) (string, error) {
	command, err := query.Fill(program.Values{Resource: res})
	if err != nil {
		return "", err
	}
	var asked []string
	for _, value := range candidates {
		values := program.Values{Resource: res, Secret: func(drift.SecretRef) (string, error) { return value, nil }}
		if query.AppendMatch(&command, values) == nil { // the type may refuse some characters
			asked = append(asked, value)
		}
	}
	if len(asked) == 0 {
		return "", nil
	}
	answers, err := h.askWords(context.Background(), command, query.Socket, len(asked))
	if at := slices.Index(answers, "1"); at >= 0 {
		return asked[at], nil
	}
	return "", err
}

// askWords runs a query that prints a number of words. Its error has nothing that the program printed.
func (h Host) askWords(ctx context.Context, command program.Command, socket string, count int) ([]string, error) {
	result, err := h.query(ctx, command, socket)
	words := strings.Fields(result.Output)
	if err != nil || result.State != program.Answered || result.Exit != 0 || len(words) != count {
		return nil, errors.New(command.Argv[0] + " did not answer")
	}
	return words, nil
}

// Credential returns a word that changes with the stored credential of an instance, or "" if its type has none. It exists for gyrum's
// own comparison of two hosts.
func (h Host) Credential(ctx context.Context, instance inventory.Instance) (string, error) {
	query, field := h.credentialQuery(instance)
	if query.Verifier == "" || h.programs == nil {
		return "", nil
	}
	values := program.Values{Resource: resourceOf(instance, field)}
	command, err := query.Fill(values)
	err = errors.Join(err, query.AppendVerifier(&command, values))
	if err != nil {
		return "", err
	}
	words, err := h.askWords(ctx, command, query.Socket, 1)
	return strings.Join(words, ""), err
}
