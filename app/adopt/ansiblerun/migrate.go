// Package ansiblerun converts a playbook by running it. It has three stages:
//
//  1. record: Ansible runs in a rehearsal copy, which is examined around every action.
//  2. derive: the recording becomes roles. Values come from the copy's disk; ownership, order and handlers from the tasks.
//  3. prove: the roles are applied to a second copy, and the copies are compared.
//
// The program must call Serve early in main, because it runs itself inside the copies.
package ansiblerun

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"gyrum.ai/app/discover"
	"gyrum.ai/app/discover/secrettrace"
	"gyrum.ai/app/rehearse"
	"gyrum.ai/app/rehearse/copyjob"
	"gyrum.ai/app/rehearse/hostscan"
	"gyrum.ai/internal/system/inventory"
	"gyrum.ai/internal/util/lazy"
)

// Options describe a migration.
type Options struct {
	// Path is a playbook or the directory of a role.
	Path string
	// Host is the name of the host record. It is also the inventory host, unless Limit is set.
	Host string
	// These correspond to options of ansible-playbook.
	Limit, Collections, SkipTags                    string
	Inventories, ExtraVars, PasswordFiles, VaultIDs []string
	// Env is the user's environment. Its PATH finds Ansible.
	Env []string
	// Password is a vault password that the user typed.
	Password []byte
	// Taken reports whether the catalog has a role with this name.
	Taken    func(role string) bool
	Progress io.Writer

	// declared has the role of each resource that the host has already, by id.
	declared map[string]string
}

// Result has the new roles and what the comparison found.
type Result struct {
	Roles         []*discover.Role `json:"-"`
	InventoryHost string           `json:"inventory_host"`
	// Equivalent is true if Differences and NotConverted are empty.
	Equivalent   bool      `json:"equivalent"`
	Differences  []Finding `json:"differences"`
	NotConverted []Finding `json:"not_converted"`
	NotCompared  []Finding `json:"not_compared"`
}

// Finding is one line of a Result. Task and Source are empty if no task is responsible.
type Finding struct {
	Subject string `json:"subject"`
	Detail  string `json:"detail"`
	Task    string `json:"task,omitempty"`
	Source  string `json:"source,omitempty"`
	// Failed marks a failure of the apply in the second copy. Output is what its command printed.
	Failed bool   `json:"failed,omitempty"`
	Output string `json:"output,omitempty"`
}

// Migrate converts a playbook and verifies the result. It writes nothing on the machine.
func Migrate(ctx context.Context, o Options) (*Result, error) {
	play, err := newInvocation(o)
	if err != nil {
		return nil, err
	}
	if missing := rehearse.Missing(); missing != "" {
		return nil, fmt.Errorf("--run needs a copy of this machine, but %s", missing)
	}
	if err := play.gatherFacts(ctx); err != nil {
		return nil, err
	}
	units, err := copyjob.UnitsToStart(ctx)
	if err != nil {
		return nil, err
	}
	c := copies{progress: o.Progress, units: units}
	first, err := c.run(ctx, "running Ansible in a copy of this machine", request{Record: play})
	if err != nil {
		return nil, err
	}
	return c.verify(ctx, first, o)
}

// verify derives roles from a recording, applies them to another copy, and compares the copies.
func (c copies) verify(ctx context.Context, first *recording, o Options) (*Result, error) {
	d, err := derive(first, o, hostscan.ReadEntry)
	if err != nil {
		return nil, errors.New(first.Vault.Redact(err.Error()))
	}
	proof := request{Prove: newProof(d.roles, first)}
	proof.Prove.Read = keys(d.respelled)
	second, err := c.run(ctx, "applying the new roles to a second copy", proof)
	if err != nil {
		return nil, err
	}
	found := d.compare(second, nil)
	if found.maybeRandom && len(second.Failures) == 0 {
		control, err := c.run(ctx, "applying them to a third copy, to see which generated files differ at every run", proof)
		if err != nil {
			return nil, err
		}
		found = d.compare(second, control)
	}
	for _, r := range d.roles { // the proof had no other roles
		r.Requires = append(r.Requires, d.required...)
	}
	return &Result{
		Roles: d.roles, InventoryHost: first.Host, Equivalent: len(found.differences)+len(d.notConverted) == 0,
		Differences: d.publish(found.differences), NotConverted: d.publish(d.notConverted),
		NotCompared: d.publish(append(d.notCompared, found.notCompared...)),
	}, nil
}

// publish returns findings without vault values and duplicates.
func (d *deriver) publish(findings []Finding) []Finding {
	clean, seen := []Finding{}, map[Finding]bool{}
	for _, f := range findings {
		for _, field := range []*string{&f.Subject, &f.Detail, &f.Task, &f.Source, &f.Output} {
			*field = d.hidden.Redact(*field)
		}
		if !seen[f] {
			clean, seen[f] = append(clean, f), true
		}
	}
	return clean
}

// argument makes the program serve a request inside a copy.
const argument = "examine-rehearsal-copy"

// request is the job for one copy.
type request struct {
	Record *invocation
	Prove  *proof
}

// recording is the answer of a copy. Only State, Contents, Failures and Unknown are set for a proof.
type recording struct {
	State    hostscan.State
	Failures []Finding
	// Unknown has the queries that failed.
	Unknown []inventory.Unknown

	Host       string
	Initial    inventory.Facts
	Steps      []*step
	Skipped    []task
	OtherPlays []string
	Vault      vault
	// PublicWords has the words of the unencrypted playbook.
	PublicWords map[string]bool
	// Doubts are the reasons why the run may differ from a usual one.
	Doubts   []Finding
	Firewall []ufwRule
	// Contents has the final content of the files that tasks may have written.
	Contents map[string][]byte
	// Unpackaged has the parent directories of named paths that no package ships.
	Unpackaged map[string]bool
	// UnitNames maps the names in tasks to units, such as sshd to ssh.service.
	UnitNames map[string]string
	// Script is set if a command ran instead of a playbook.
	Script *scriptOutcome
}

// copies starts copies of the machine, all with the same running services.
type copies struct {
	progress io.Writer
	units    []string
}

// run answers a request in a new copy.
func (c copies) run(ctx context.Context, title string, r request) (*recording, error) {
	fmt.Fprintln(c.progress, "gyrum: "+title)
	answer, _, err := copyjob.Run[recording](ctx, copyjob.Job{Argument: argument, Units: c.units, Output: c.progress}, r)
	if err != nil {
		return nil, err
	}
	answer.State.AddHidden()
	return answer, nil
}

// Serve answers a request and exits if this package started the process in a copy. Otherwise it returns at once.
func Serve() { copyjob.Serve(argument, serve) }

func serve(r *request, tracker *hostscan.Tracker) (*recording, error) {
	answer := &recording{}
	var err error
	if r.Record != nil {
		err = record(r.Record, tracker, answer)
	} else {
		err = r.Prove.apply(tracker, answer)
	}
	if err != nil {
		return nil, errors.New(answer.Vault.Redact(err.Error()))
	}
	answer.Unknown = tracker.Unknown
	return answer, nil
}

// vault has the values that Ansible decrypted.
type vault = secrettrace.Set

var alphanumeric = lazy.Regexp(`[A-Za-z0-9]+`)

func keys[M ~map[string]V, V any](all ...M) []string { return hostscan.Keys(all...) }

// oneOf reports whether word is in a list that is separated by white space.
func oneOf(word, list string) bool { return slices.Contains(strings.Fields(list), word) }

// StoreSecrets stores the secrets of all roles on this machine.
func (m *Result) StoreSecrets() (err error) {
	for _, r := range m.Roles {
		err = cmp.Or(err, discover.StoreSecrets(discover.ThisHost(), r))
	}
	return err
}
