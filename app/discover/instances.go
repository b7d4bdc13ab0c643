package discover

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"gyrum.ai/engine/catalog"
	"gyrum.ai/internal/backend/program"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/inventory"
	"gyrum.ai/internal/system/livestate"
)

// listOf returns how a type lists its instances, or nil if it does not.
func (h Host) listOf(typ string) *program.List {
	for _, m := range h.Types {
		if m.Type == typ && m.Programs != nil {
			return m.Programs.List
		}
	}
	return nil
}

// listInstances asks each type that has a list for comparisons.
func (h Host) listInstances(ctx context.Context) ([]inventory.Instance, []inventory.Unknown) {
	return h.listSome(ctx, false)
}

func (h Host) listSome(ctx context.Context, adoptOnly bool) (all []inventory.Instance, unknown []inventory.Unknown) {
	for _, m := range h.Types {
		if h.programs == nil || h.listOf(m.Type) == nil || m.Programs.List.AdoptOnly != adoptOnly {
			continue
		}
		instances, err := h.instancesOf(ctx, m.Type, m.Programs)
		if err != nil {
			unknown = append(unknown, inventory.Unknown{Part: inventory.Instances, Source: m.Type, Detail: m.Type + ": " + err.Error()})
		}
		all = append(all, instances...)
	}
	return all, unknown
}

func (h Host) instancesOf(ctx context.Context, typ string, set *program.Set) ([]inventory.Instance, error) {
	output, err := h.ask(ctx, set, set.List.Query)
	if err != nil || output == "" {
		return nil, err
	}
	return set.List.Parse(typ, output), nil
}

// ask returns the output of a query without slots. It is empty if the host lacks the program or the server.
func (h Host) ask(ctx context.Context, set *program.Set, query string) (string, error) {
	t := set.Queries[query]
	if _, err := os.Stat(h.path(cmp.Or(set.List.Server, t.Run[0]))); errors.Is(err, fs.ErrNotExist) {
		return "", nil
	}
	result, err := h.query(ctx, program.Command{Argv: t.Run, Input: t.Input}, t.Socket)
	switch {
	case err != nil:
		return "", err
	case result.State == program.Missing:
		return "", errors.New(cmp.Or(result.Message, t.Run[0]+" is not installed"))
	case result.State == program.Stopped:
		return "", fmt.Errorf("no server listens on %s", t.Socket)
	case result.Exit != 0:
		return "", fmt.Errorf("%s ended with status %d: %s", t.Run[0], result.Exit, result.Message)
	}
	return result.Output, nil
}

// query runs a query, with the password that the host has for the server behind a socket.
func (h Host) query(ctx context.Context, c program.Command, socket string) (program.Result, error) {
	login := program.LoginAt(socket)
	if login != nil {
		content, _ := os.ReadFile(h.path(login.File)) // a server that needs it refuses the login
		c.Env = login.Env(content)
	}

	result, err := h.programs.Query(ctx, c, socket)
	return login.Explain(result, false), err
}

// undeclarable is something that a live type has found and cannot declare.
type undeclarable struct{ what, server string }

// readUndeclarable asks each type what its list omits.
func (m *Machine) readUndeclarable(ctx context.Context) {
	for _, manifest := range m.host.Types {
		list := m.host.listOf(manifest.Type)
		isUnread := slices.ContainsFunc(m.facts.Unknown, func(u inventory.Unknown) bool { return u.Source == manifest.Type })
		if m.host.programs == nil || list == nil || list.Omitted == "" || isUnread {
			continue
		}
		output, err := m.host.ask(ctx, manifest.Programs, list.Omitted)
		if err != nil {
			m.facts.AddUnknown(inventory.Unknown{Part: inventory.Instances, Source: manifest.Type, Partial: true, Detail: manifest.Type + ": " + err.Error()})
		}
		for line := range strings.SplitSeq(output, "\n") {
			if line != "" {
				m.undeclarable = append(m.undeclarable, undeclarable{what: line, server: list.Server})
			}
		}
	}
}

// instances declares what the live types have listed, and lists what they cannot declare.
func (p *proposal) instances() {
	for _, instance := range p.m.allInstances() {
		if !p.has(instance.ID()) && !p.m.host.isAttached(instance) {
			r := p.roleOfInstance(instance)
			r.Resources = append(r.Resources, p.instanceResource(instance))
			p.needPackagesOf(r, instance)
		}
	}
	for _, u := range p.m.undeclarable {
		p.roleOfInstance(inventory.Instance{Server: u.server}).omit(u.what, Unsupported, "")
	}
}

func (p *proposal) takeInstance(id string) (*Role, []Resource, error) {
	for _, instance := range p.m.allInstances() {
		if instance.ID() == id {
			return p.roleOfInstance(instance), []Resource{p.instanceResource(instance)}, nil
		}
	}
	typ, _, _ := strings.Cut(id, ":")
	if p.m.host.listOf(typ) == nil {
		return nil, nil, fmt.Errorf("the catalog has no usable type %s with a list in its plugin.cue", typ)
	}
	for _, u := range p.m.facts.Unknown {
		if u.Source == typ {
			return nil, nil, errors.New(u.Detail)
		}
	}
	return nil, nil, fmt.Errorf("this host has no %s", id)
}

// pathsOf returns the server of an instance, and the files that it names.
func pathsOf(instance inventory.Instance) []string {
	values := []string{instance.Server}
	for _, property := range instance.Properties {
		values = append(values, property.Values...)
	}
	return slices.DeleteFunc(values, func(value string) bool { return !filepath.IsAbs(value) })
}

// needPackagesOf makes a role follow the packages that bring the files of an instance, even if another package brings them along.
func (p *proposal) needPackagesOf(r *Role, instance inventory.Instance) {
	for _, path := range pathsOf(instance) {
		for _, of := range p.m.ownersOf(path) {
			if asked := p.m.asked(of); !asked.Automatic {
				r.needs = append(r.needs, asked.Name)
			}
		}
	}
}

// roleOfInstance returns the role that has the server, or a file that the instance names, or their package. Without such a role,
// it returns the role for the system.
func (p *proposal) roleOfInstance(instance inventory.Instance) *Role {
	for _, path := range pathsOf(instance) {
		if owners := p.m.ownersOf(path); len(owners) > 0 && !owners[0].base {
			return p.ofPackage(owners[0])
		}
		if r := p.owner(path); r != nil {
			return r
		}
	}
	return p.role(roleSystem, systemText)
}

func (p *proposal) instanceResource(instance inventory.Instance) Resource {
	list := p.m.host.listOf(instance.Type)
	x := Resource{Type: instance.Type, Comment: list.Note, listedAs: instance.ID()}
	traits := &p.m.host.manifestOf(instance).Traits
	x.preparesPackage = livestate.Field(traits, drift.LivePackageInput) != ""
	x.grantsAccess = livestate.Field(traits, drift.LivePermissions) != ""
	for _, property := range instance.Properties {
		isOwnFile := slices.Contains(traits.Makes, drift.Thing{Kind: drift.File, Field: property.Name})
		switch {
		case isOwnFile && !strings.Contains(list.Name, "${"+property.Name+"|"): // the type derives it from the name
		case slices.Contains(list.Lists, property.Name):
			x.Set(property.Name, append([]string{}, property.Values...))
		case len(property.Values) == 0:
		case slices.Contains(list.Booleans, property.Name):
			x.Set(property.Name, property.Values[0] == "true")
		case slices.Contains(list.Integers, property.Name):
			number, err := strconv.Atoi(property.Values[0])
			x.Set(property.Name, number)
			if err != nil { // the validation of the role reports it
				x.Set(property.Name, property.Values[0])
			}
		default:
			x.Set(property.Name, property.Values[0])
		}
	}
	return x
}

// canTake reports whether Take may know a type. Only a catalog knows its custom types.
func (h Host) canTake(typ string) bool {
	return takes[typ] != nil || h.listOf(typ) != nil || strings.HasPrefix(typ, catalog.OwnPrefix)
}
