// Package sdbus is the D-Bus client of systemd: it reads the properties of units, queues jobs, and
// outlasts a daemon-reexec.
package sdbus

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	sysd "github.com/coreos/go-systemd/v22/dbus"
	"github.com/godbus/dbus/v5"

	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/initroot"
)

// Names of systemd's D-Bus interface, org.freedesktop.systemd1(5).
const (
	busName          = "org.freedesktop.systemd1"
	managerPath      = dbus.ObjectPath("/org/freedesktop/systemd1")
	managerInterface = busName + ".Manager"
	unitInterface    = busName + ".Unit"
	getAll           = "org.freedesktop.DBus.Properties.GetAll"
	getOne           = "org.freedesktop.DBus.Properties.Get"
)

// privateSocket is systemd's own socket. Only root may use it. It also works where no system bus runs.
const privateSocket = "/run/systemd/private"

const systemSocket = "/var/run/dbus/system_bus_socket"

// CallTimeout limits one question. systemd answers within a millisecond unless it hangs.
const CallTimeout = 25 * time.Second

// dialTimeout limits how long a new connection may take.
const dialTimeout = 10 * time.Second

// Client talks to the service manager of this machine. It connects when it is first used, with a
// second connection for changes. The zero value is ready to use.
type Client struct {
	mu      sync.Mutex
	conn    *dbus.Conn
	dialErr error
	control *sysd.Conn
	// reached is set once a connection was made, and away while retry has given up.
	reached, away atomic.Bool
}

// Connect connects to the manager, so that the first question need not wait for that.
func (b *Client) Connect() { _, _ = b.queryConn() } // the first question returns the error

// Close closes the connections.
func (b *Client) Close() {
	if !b.mu.TryLock() {
		go b.closeLater() // a connection is being made, which can take long
		return
	}
	defer b.mu.Unlock()
	b.close()
}

func (b *Client) closeLater() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.close()
}

func (b *Client) close() {
	if b.conn != nil {
		b.conn.Close()
	}
	if b.control != nil {
		b.control.Close()
	}
	b.conn, b.control, b.dialErr = nil, nil, nil
}

// dialer opens a connection.
type dialer func(allSignals bool) (*dbus.Conn, error)

// dialFirst opens the first connection that works. It opens none to the systemd of another root directory.
func dialFirst(allSignals bool, dialers ...dialer) (*dbus.Conn, error) {
	if err := initroot.Check(); err != nil {
		return nil, fmt.Errorf("%w; use --image to build an image, or --skip systemd_unit to leave out the units", err)
	}
	var failed []error
	for _, d := range dialers {
		conn, err := dialWithTimeout(d, allSignals)
		if err == nil {
			return conn, nil
		}
		failed = append(failed, err)
	}
	return nil, errors.Join(failed...)
}

// dialWithTimeout gives up on a bus that accepts the connection and then does not answer.
func dialWithTimeout(d dialer, allSignals bool) (*dbus.Conn, error) {
	type result struct {
		conn *dbus.Conn
		err  error
	}
	done := make(chan result, 1)
	go func() {
		conn, err := d(allSignals)
		done <- result{conn, err}
	}()
	select {
	case r := <-done:
		return r.conn, r.err
	case <-time.After(dialTimeout):
		return nil, fmt.Errorf("no answer within %v", dialTimeout)
	}
}

func dialSocket(path string, allSignals bool) (*dbus.Conn, error) {
	socket, err := net.Dial("unix", path)
	if err != nil {
		return nil, err
	}
	return dbus.NewConn(newTrimmer(socket, allSignals))
}

func dialSystem(allSignals bool) (conn *dbus.Conn, err error) {
	if os.Getenv("DBUS_SYSTEM_BUS_ADDRESS") != "" { // only a program that embeds the engine can have it
		conn, err = dbus.SystemBusPrivate()
	} else {
		conn, err = dialSocket(systemSocket, allSignals)
	}
	return introduce("the system bus", conn, err, (*dbus.Conn).Hello)
}

func dialPrivate(allSignals bool) (*dbus.Conn, error) {
	if os.Geteuid() != 0 {
		return nil, errors.New(privateSocket + ": for root alone")
	}
	conn, err := dialSocket(privateSocket, allSignals)
	return introduce(privateSocket, conn, err, waitReady)
}

// introduce authenticates a new connection and makes it ready. It sends our uid as a number, since a static binary
// cannot look up its name.
func introduce(where string, conn *dbus.Conn, err error, ready func(*dbus.Conn) error) (*dbus.Conn, error) {
	if err != nil {
		return nil, fmt.Errorf("%s: %w", where, err)
	}
	if err = conn.Auth([]dbus.Auth{dbus.AuthExternal(strconv.Itoa(os.Geteuid()))}); err == nil {
		err = ready(conn)
	}
	if err != nil {
		conn.Close()
		return nil, fmt.Errorf("%s: %w", where, err)
	}
	return conn, nil
}

// waitReady waits until systemd answers. If the first call arrives in one piece with the end of the authentication,
// systemd leaves it in its buffer until more data arrives (seen with version 252). So waitReady sends pings until one
// is answered.
func waitReady(conn *dbus.Conn) error {
	answered := make(chan *dbus.Call, 1000)
	for wait, spent := time.Millisecond, time.Duration(0); spent < dialTimeout; spent += wait {
		conn.Object(busName, managerPath).Go("org.freedesktop.DBus.Peer.Ping", 0, answered)
		select {
		case c := <-answered:
			return c.Err
		case <-time.After(wait):
		}
		wait = min(2*wait, 100*time.Millisecond)
	}
	return errors.New("no answer")
}

// queryConn returns the connection for questions. It remembers an error for the whole run, so that not every unit
// waits for a missing systemd.
func (b *Client) queryConn() (*dbus.Conn, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.conn != nil && b.conn.Connected() {
		return b.conn, nil
	}
	if b.dialErr != nil && (!b.reached.Load() || b.away.Load()) {
		return nil, b.dialErr
	}
	// Only on the system bus a client can keep systemd from unloading a unit. Without it, root can use the private socket.
	conn, err := dialFirst(false, dialSystem, dialPrivate)
	if err != nil {
		b.dialErr = fault.New(fault.Unavailable, "systemd cannot be reached: %w", err)
		return nil, b.dialErr
	}
	b.conn, b.dialErr = conn, nil
	b.reached.Store(true)
	return conn, nil
}

// changeConn returns the connection for changes, which also receives the signals about finished jobs.
func (b *Client) changeConn() (*sysd.Conn, error) {
	if _, err := b.queryConn(); err != nil {
		return nil, err
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.control != nil && b.control.Connected() {
		return b.control, nil
	}
	if b.control != nil {
		b.control.Close()
	}
	// The private socket survives a restart of the system bus.
	conn, err := sysd.NewConnection(func() (*dbus.Conn, error) { return dialFirst(false, dialPrivate, dialSystem) })
	if err != nil {
		return nil, fault.New(fault.Unavailable, "systemd cannot be reached: %w", err)
	}
	b.control = conn
	return conn, nil
}

// call is a method call without its answer yet.
type call struct {
	*dbus.Call
	ctx context.Context
}

// begin sends a call without waiting for the answer, so that several calls take one round trip.
func begin(ctx context.Context, conn *dbus.Conn, path dbus.ObjectPath, method string, args ...any) call {
	return call{conn.Object(busName, path).GoWithContext(ctx, method, 0, make(chan *dbus.Call, 1), args...), ctx}
}

// end waits for the answer and stores it.
func (c call) end(into ...any) error {
	select {
	case <-c.Done:
	case <-c.ctx.Done():
		return c.ctx.Err()
	}
	if c.Err != nil {
		return c.Err
	}
	if len(into) == 1 && len(c.Body) == 1 {
		to, wanted := into[0].(*map[string]dbus.Variant)
		if all, is := c.Body[0].(map[string]dbus.Variant); is && wanted {
			*to = all // Store would copy it by reflection
			return nil
		}
	}
	return c.Store(into...)
}

func queryProperties(ctx context.Context, conn *dbus.Conn, name string) (Properties, error) {
	// Without the name of an interface, systemd returns the properties of all. One call for each would have it load a stopped unit
	// from its file each time.
	var all map[string]dbus.Variant
	loaded := begin(ctx, conn, managerPath, managerInterface+".GetUnit", name)
	if err := begin(ctx, conn, unitPath(name), getAll, "").end(&all); err != nil {
		return Properties{}, explain(name, err)
	}
	u := lookUp(all)
	p := decode(u)
	// Of a unit that was not loaded before, systemd has just found out the state of the file. It looks through all folders for that, which
	// takes longer than everything else.
	if state := get[string](u, "UnitFileState"); p.ID == name && (state == "enabled" || state == "disabled") && isError(loaded.end(), busName+".NoSuchUnit") {
		p.FileState = state
	}
	if job := jobPath(u); job != "" {
		var v dbus.Variant
		// The job may have ended meanwhile. Then the call fails, and Job stays empty.
		if begin(ctx, conn, job, getOne, busName+".Job", "JobType").end(&v) == nil {
			p.Job, _ = v.Value().(string)
		}
	}
	return p, nil
}

func queryActivity(ctx context.Context, conn *dbus.Conn, name string) (Properties, error) {
	u := map[string]dbus.Variant{}
	calls := map[string]call{}
	for _, property := range []string{"ActiveState", "SubState", "InvocationID", "NRestarts"} {
		of := unitInterface
		if property == "NRestarts" {
			of = busName + ".Service"
		}
		calls[property] = begin(ctx, conn, unitPath(name), getOne, of, property)
	}
	for property, c := range calls {
		var v dbus.Variant
		if err := c.end(&v); err == nil {
			u[property] = v
		} else if property != "NRestarts" || fault.Of(explain(name, err)).Code == fault.Unavailable { // only services have it
			return Properties{}, explain(name, err)
		}
	}
	return decode(lookUp(u)), nil
}

// template returns the properties of a template, for which the manager has no unit.
func template(name string) Properties {
	return Properties{ID: name, LoadState: "template", ActiveState: "inactive", SubState: "dead"}
}

func queryFileState(ctx context.Context, conn *dbus.Conn, name string) (string, error) {
	var state string
	err := begin(ctx, conn, managerPath, managerInterface+".GetUnitFileState", name).end(&state)
	var e dbus.Error
	switch {
	case err == nil:
		return state, nil
	case !errors.As(err, &e), isUnreachable(e.Name), e.Name == "org.freedesktop.DBus.Error.AccessDenied":
		return "", explain(name, err)
	case e.Name == "org.freedesktop.DBus.Error.FileNotFound", e.Name == busName+".NoSuchUnit":
		return "", nil
	}
	return "bad", nil // the file exists, but systemd cannot read it
}

func queryLoads(ctx context.Context, conn *dbus.Conn) (Loads, error) {
	first := begin(ctx, conn, managerPath, getOne, managerInterface, "UnitsLoadStartTimestamp")
	last := begin(ctx, conn, managerPath, getOne, managerInterface, "UnitsLoadTimestamp")
	var f, l dbus.Variant
	err := first.end(&f)
	if err == nil {
		err = last.end(&l)
	}
	if isError(err, "org.freedesktop.DBus.Error.UnknownProperty") {
		return estimateLoads(nanoseconds(f)), nil
	}
	if err != nil {
		return Loads{}, explain("the manager", err)
	}
	return Loads{Boot: nanoseconds(f), Last: nanoseconds(l)}, nil
}

// estimateLoads is for systemd before version 250, which does not report its last load. Each load begins by recreating the output directory
// of the generators, and removes it if it stays empty.
func estimateLoads(boot int64) Loads {
	info, err := os.Stat("/run/systemd/generator")
	if err != nil {
		return Loads{Boot: boot, Last: boot, LastUnknown: true}
	}
	return Loads{Boot: boot, Last: max(boot, info.ModTime().UnixNano())}
}

func queryInState(ctx context.Context, conn *dbus.Conn, state, pattern string) ([]string, error) {
	var units [][]any
	err := begin(ctx, conn, managerPath, managerInterface+".ListUnitsByPatterns", []string{state}, []string{pattern}).end(&units)
	if err != nil {
		return nil, explain(pattern, err)
	}
	var names []string
	for _, u := range units {
		if name, ok := u[0].(string); ok {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names, nil
}

// unitPath returns the object path of a unit. Every byte that is not a letter or digit is escaped.
func unitPath(name string) dbus.ObjectPath {
	return dbus.ObjectPath(string(managerPath) + "/unit/" + sysd.PathBusEscape(name))
}

// isUnreachable reports whether a D-Bus error means that systemd could not be asked.
func isUnreachable(name string) bool {
	switch strings.TrimPrefix(name, "org.freedesktop.DBus.Error.") {
	case "NoReply", "Disconnected", "ServiceUnknown", "NameHasNoOwner", "Timeout", "TimedOut", "NoServer", "LimitsExceeded", "Spawn.ChildExited":
		return true
	}
	return false
}

// explain turns the error of a call into a fault.
func explain(what string, err error) error {
	var e dbus.Error
	switch {
	case err == nil:
		return nil
	case errors.Is(err, context.DeadlineExceeded), errors.Is(err, context.Canceled):
		return fault.New(fault.CodeOf(err), "%s: systemd did not answer: %w", what, err)
	case !errors.As(err, &e), isUnreachable(e.Name):
		return fault.New(fault.Unavailable, "%s: systemd cannot be queried: %w", what, err)
	}
	code := fault.Failed
	switch e.Name {
	case "org.freedesktop.DBus.Error.AccessDenied", "org.freedesktop.DBus.Error.InteractiveAuthorizationRequired":
		code = fault.PermissionDenied
	case "org.freedesktop.DBus.Error.InvalidArgs", busName + ".UnitMasked", busName + ".NoSuchUnit",
		busName + ".LoadFailed", busName + ".BadUnitSetting":
		code = fault.Invalid
	}
	return &fault.Error{Code: code, Text: fmt.Sprintf("%s: systemd says: %s", what, e.Error()), Cause: err}
}

// invocation returns an InvocationID as text, or "" if there is none.
func invocation(raw []byte) string {
	if strings.Trim(string(raw), "\x00") == "" {
		return ""
	}
	return hex.EncodeToString(raw)
}

func hasProcesses(ctx context.Context, conn *dbus.Conn, name string) (bool, error) {
	var processes [][]any
	err := begin(ctx, conn, managerPath, managerInterface+".GetUnitProcesses", name).end(&processes)
	return len(processes) > 0, explain(name, err)
}
