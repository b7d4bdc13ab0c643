package sdbus

import (
	"cmp"
	"context"
	"path"
	"slices"
	"strings"

	"github.com/godbus/dbus/v5"

	"gyrum.ai/internal/record/fault"
)

// Surveyed is a unit in the result of Client.Survey.
type Surveyed struct {
	// Properties has ID, LoadState, ActiveState, SubState, Job, Result, Restarts and MainPID.
	Properties
	// Whole is the name in Survey's list that stands for this unit, or for one that consists of it.
	Whole string
	// ActiveSince is in microseconds of the monotonic clock. It is known only if Restarts is not 0.
	ActiveSince uint64
	// KeepsProcesses is set if something still runs in a service that has exited. This and Type are
	// known only for the names in Survey's list.
	KeepsProcesses bool
}

// listed is an element of the reply to ListUnitsByPatterns.
type listed struct {
	Name, Description, Load, Active, Sub, Follows string
	Path                                          dbus.ObjectPath
	JobID                                         uint32
	Job                                           string
	JobPath                                       dbus.ObjectPath
}

// Survey returns the loaded services and the failed units of all types. It asks for few properties, since an apply calls it twice.
func (b *Client) Survey(ctx context.Context, named []string) ([]Surveyed, error) {
	conn, err := b.queryConn()
	if err != nil {
		return nil, err
	}
	var services, failed []listed
	list := func(states, patterns []string) call {
		return begin(ctx, conn, managerPath, managerInterface+".ListUnitsByPatterns", states, patterns)
	}
	second := list([]string{"failed"}, []string{})
	if err := cmp.Or(list([]string{}, []string{"*.service"}).end(&services), second.end(&failed)); err != nil {
		return nil, explain("the list of units", err)
	}
	all := append(services, slices.DeleteFunc(failed, func(u listed) bool { return path.Ext(u.Name) == ".service" })...)
	q, units := &getter{ctx: ctx, conn: conn}, make([]Surveyed, len(all))
	for i, l := range all {
		u := &units[i]
		u.Properties = Properties{ID: l.Name, LoadState: l.Load, ActiveState: l.Active, SubState: l.Sub, Job: l.Job}
		kind := path.Ext(l.Name)[1:]
		if l.Active == "failed" {
			q.get(l.Name, strings.ToUpper(kind[:1])+kind[1:], "Result", &u.Result)
		} else if l.Active != "inactive" && l.Sub != "exited" {
			q.get(l.Name, "Service", "NRestarts", &u.Restarts)
		}
		if l.Sub == "running" {
			q.get(l.Name, "Service", "MainPID", &u.MainPID)
		}
		if u.WaitsToRestart() {
			q.get(l.Name, "Service", "Result", &u.Result)
		}
	}
	ids, parts := slices.Clone(named), make([][]string, len(named))
	for i, name := range named {
		if kind := path.Ext(name); kind == ".service" || kind == ".target" {
			q.get(name, "Unit", "Id", &ids[i])
			q.get(name, "Unit", "ConsistsOf", &parts[i])
		}
	}
	q.flush()
	for i := range units {
		u := &units[i]
		if at := slices.Index(ids, u.ID); at >= 0 {
			u.Whole = named[at]
			q.getRemains(u)
		} else if at := slices.IndexFunc(parts, func(of []string) bool { return slices.Contains(of, u.ID) }); at >= 0 {
			u.Whole = named[at]
		}
		if u.Restarts > 0 {
			q.get(u.ID, "Unit", "ActiveEnterTimestampMonotonic", &u.ActiveSince)
		}
	}
	q.flush()
	return units, q.err
}

// getter reads properties in batches. The system bus allows a connection 128 open calls.
type getter struct {
	ctx  context.Context
	conn *dbus.Conn
	open []func()
	err  error
}

// get leaves into as it is if the unit lacks the property.
func (g *getter) get(unit, of, property string, into any) {
	c := begin(g.ctx, g.conn, unitPath(unit), getOne, busName+"."+of, property)
	g.open = append(g.open, func() {
		var v dbus.Variant
		err := c.end(&v)
		if err == nil {
			g.err = cmp.Or(g.err, v.Store(into))
		} else if code := fault.Of(explain(unit, err)).Code; code != fault.Failed && code != fault.Invalid {
			g.err = cmp.Or(g.err, explain(unit, err))
		}
	})
	if len(g.open) == 64 {
		g.flush()
	}
}

// getRemains asks what is left of a service that has exited and stays active.
func (g *getter) getRemains(u *Surveyed) {
	if u.SubState != "exited" {
		return
	}
	g.get(u.ID, "Service", "Type", &u.Type)

	// It may have been stopped and unloaded since. Unknown processes are not lost ones.
	has, err := hasProcesses(g.ctx, g.conn, u.ID)
	u.KeepsProcesses = has
	if err != nil {
		u.SubState = ""
	}
}

func (g *getter) flush() {
	for _, end := range g.open {
		end()
	}
	g.open = nil
}
