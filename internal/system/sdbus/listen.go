package sdbus

import (
	"context"
	"sync/atomic"

	"github.com/godbus/dbus/v5"

	"gyrum.ai/internal/record/fault"
)

const busInterface = "org.freedesktop.DBus"

// Listener receives what systemd says about units.
type Listener struct {
	conn    *dbus.Conn
	signals chan *dbus.Signal
	units   map[dbus.ObjectPath]bool
	closed  atomic.Bool
}

// Listen asks systemd to report changes of these units. What it reports is a hint: the bus can lose signals, and they say nothing about
// the time before Listen.
func Listen(ctx context.Context, units []string) (*Listener, error) {
	// systemd closes its private connections when it executes itself anew, so the system bus comes first.
	conn, err := dialFirst(true, dialSystem, dialPrivate)
	if err != nil {
		return nil, fault.New(fault.Unavailable, "systemd cannot be reached: %w", err)
	}
	l := &Listener{conn: conn, signals: make(chan *dbus.Signal, 1000), units: map[dbus.ObjectPath]bool{}}
	conn.Signal(l.signals)
	if err := l.subscribe(ctx, units); err != nil {
		conn.Close()
		return nil, explain("the manager", err)
	}
	return l, nil
}

func (l *Listener) subscribe(ctx context.Context, units []string) error {
	ctx, cancel := context.WithTimeout(ctx, CallTimeout)
	defer cancel()
	if len(l.conn.Names()) > 0 { // there is no bus behind a private connection, and so nothing to match
		for _, rule := range [][]dbus.MatchOption{
			{dbus.WithMatchSender(busName), dbus.WithMatchInterface(busInterface + ".Properties"), dbus.WithMatchArg(0, unitInterface)},
			{dbus.WithMatchSender(busName), dbus.WithMatchInterface(managerInterface), dbus.WithMatchMember("UnitFilesChanged")},
			{dbus.WithMatchSender(busName), dbus.WithMatchInterface(managerInterface), dbus.WithMatchMember("Reloading")},
			{dbus.WithMatchSender(busInterface), dbus.WithMatchMember("NameOwnerChanged"), dbus.WithMatchArg(0, busName)},
		} {
			if err := l.conn.AddMatchSignalContext(ctx, rule...); err != nil {
				return err
			}
		}
	}
	if err := begin(ctx, l.conn, managerPath, managerInterface+".Subscribe").end(); err != nil {
		return err
	}
	// systemd reports a unit under its own name, and not under an alias.
	ids := make([]call, len(units))
	for i, name := range units {
		l.units[unitPath(name)] = true
		ids[i] = begin(ctx, l.conn, unitPath(name), getOne, unitInterface, "Id")
	}
	for _, asked := range ids {
		var id dbus.Variant
		if asked.end(&id) == nil {
			if name, ok := id.Value().(string); ok {
				l.units[unitPath(name)] = true
			}
		}
	}
	return nil
}

// Run calls changed when a unit may have changed. It returns when the connection ends, and reports whether that was not the work of Close.
func (l *Listener) Run(changed func()) (lost bool) {
	for signal := range l.signals {
		switch signal.Name {
		case busInterface + ".Properties.PropertiesChanged":
			if l.units[signal.Path] {
				changed()
			}
		case managerInterface + ".UnitFilesChanged", managerInterface + ".Reloading":
			changed()
		case busInterface + ".NameOwnerChanged": // systemd has executed itself anew
			l.conn.Close()
		}
	}
	return !l.closed.Load()
}

// Close ends the connection.
func (l *Listener) Close() {
	l.closed.Store(true)
	l.conn.Close()
}
