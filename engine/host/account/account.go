// Package account looks up users and groups, and changes them with Debian's tools. It reads /etc/passwd and
// /etc/group directly, and asks getent for accounts from the other sources of nsswitch.conf. A statically linked
// program cannot reach those sources in another way.
//
//	accounts := account.New(tree, account.Getent)
//	uid, exists, err := accounts.User("www-data") // 33, true, nil
//
// The package knows no resources.
package account

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strconv"
	"strings"
	"sync"

	"gyrum.ai/internal/format/passwd"
	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/files"
)

// Lookup asks other sources for one line of a database ("passwd" or "group"). The key is a name or an id in digits.
// If no source has the account, found is false and there is no error.
type Lookup func(ctx context.Context, database, key string) (line string, found bool, err error)

// maxDatabase is the largest size of /etc/passwd and /etc/group that is read.
const maxDatabase = 64 << 20

// Accounts looks up users and groups. It answers from memory until Forget is called. It is safe for concurrent use.
type Accounts struct {
	tree   files.Tree
	lookup Lookup
	// Processes reports whether a user has running processes; nil for a host without processes.
	Processes func(uid uint32) (bool, error)
	// Initgroups returns the gids of a user from all sources; nil for a host that has only /etc/group.
	Initgroups func(ctx context.Context, user string) ([]uint32, error)

	mu          sync.Mutex
	tables      map[string]*table   // by database
	pids        map[uint32][]string // by uid; nil until HeldGroups needs them
	unconfirmed map[string]bool     // by database
}

// New returns the accounts of a file system. If lookup is nil, only the two files are used.
func New(tree files.Tree, lookup Lookup) *Accounts {
	return &Accounts{tree: tree, lookup: lookup}
}

// table is a database as far as it has been read.
type table struct {
	local []*entry // the lines of the file
	// found has the answers by the name, or by the id in digits. An answer is nil if there is no such account.
	found map[string]*entry
	// damaged has the errors of the malformed lines, by the name with which they begin.
	damaged map[string]error
}

// entry is one line of a database.
type entry struct {
	name  string
	id    uint32
	local bool // it is in the file, not in another source
	// Only the field for its database is set.
	user  passwd.User
	group passwd.Group
}

// Forget drops the cached answers. Call it after an action that may have changed accounts.
func (a *Accounts) Forget() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.tables, a.pids, a.unconfirmed = nil, nil, nil
}

// User returns the id of a user.
func (a *Accounts) User(name string) (uint32, bool, error) { return a.id("passwd", name) }

// Group returns the id of a group.
func (a *Accounts) Group(name string) (uint32, bool, error) { return a.id("group", name) }

// UserName returns the name of a user id, or the id in digits if it has no name.
func (a *Accounts) UserName(id uint32) (string, error) { return a.nameOf("passwd", id) }

// GroupName returns the name of a group id, or the id in digits if it has no name.
func (a *Accounts) GroupName(id uint32) (string, error) { return a.nameOf("group", id) }

// digits reports whether a name consists of digits only, which makes it an id.
func digits(name string) bool {
	return name != "" && strings.Trim(name, "0123456789") == ""
}

func (a *Accounts) id(database, name string) (uint32, bool, error) {
	if digits(name) {
		n, err := strconv.ParseUint(name, 10, 32)
		if err != nil || n == 1<<32-1 { // chown(2) takes this id as "do not change"
			return 0, false, fault.New(fault.Invalid, "%s is not an id: ids go up to 4294967294", name)
		}
		return uint32(n), true, nil
	}
	e, err := a.named(database, name)
	if err != nil || e == nil {
		return 0, false, err
	}
	return e.id, true, nil
}

func (a *Accounts) nameOf(database string, id uint32) (string, error) {
	key := number(id)
	e, err := a.find(database, key, func(e *entry) bool { return e.id == id })
	switch {
	case err != nil:
		return "", err
	case e == nil:
		return key, nil
	}
	return e.name, nil
}

// named returns the account with a name, or nil if there is none.
func (a *Accounts) named(database, name string) (*entry, error) {
	if name == "" || digits(name) || strings.ContainsAny(name, ":\n\x00") {
		return nil, nil
	}
	return a.find(database, name, func(e *entry) bool { return e.name == name })
}

// find returns the account that fits, or nil if there is none. If two lines of the file fit, the first one counts, as
// in glibc. An answer of another source that does not fit is an error.
func (a *Accounts) find(database, key string, fits func(*entry) bool) (*entry, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	t, err := a.table(database)
	if err != nil {
		return nil, err
	}
	if e, known := t.found[key]; known {
		return e, nil
	}
	at := slices.IndexFunc(t.local, fits)
	switch {
	case at >= 0:
		t.found[key] = t.local[at]
	case a.lookup == nil:
		t.found[key] = nil
	default:
		line, exists, err := a.lookup(context.Background(), database, key)
		if err != nil {
			return nil, err
		}
		e, _ := parseLine(database, line) // the line is empty if there is no account
		if exists && (e == nil || !fits(e)) {
			return nil, fault.New(fault.IO, "getent %s %s answered with another entry", database, key)
		}
		t.found[key] = e
	}
	return t.found[key], nil
}

// local returns the accounts in a file.
func (a *Accounts) local(database string) ([]*entry, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	t, err := a.table(database)
	if err != nil {
		return nil, err
	}
	return t.local, nil
}

// table reads a file once. A missing file has no accounts.
func (a *Accounts) table(database string) (*table, error) {
	if t := a.tables[database]; t != nil {
		return t, nil
	}
	raw, err := a.tree.Read("/etc/"+database, maxDatabase)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		s, serr := a.tree.Stat("/etc/" + database)
		if serr != nil || s.Exists {
			return nil, fmt.Errorf("accounts: %w", err)
		}
	}
	t := &table{found: map[string]*entry{}, damaged: map[string]error{}}
	for line := range strings.SplitSeq(string(raw), "\n") {
		e, err := parseLine(database, line)
		if err != nil {
			name, _, _ := strings.Cut(line, ":")
			t.damaged[name] = err
			continue
		}
		e.local = true
		t.local = append(t.local, e)
	}
	if a.tables == nil {
		a.tables = map[string]*table{}
	}
	a.tables[database] = t
	return t, nil
}

// checkUndamaged returns an error if the file has a malformed line for a name. Such an account is neither usable nor absent.
func (a *Accounts) checkUndamaged(database, name string) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	t, err := a.table(database)
	if err != nil {
		return err
	}
	if damage := t.damaged[name]; damage != nil && name != "" {
		return fault.New(fault.Invalid, "the %s entry of %s is damaged: %w", database, name, damage)
	}
	return nil
}

// parseLine returns the account in a line of passwd(5) or group(5).
func parseLine(database, line string) (*entry, error) {
	if database == "group" {
		g, err := passwd.ParseGroup(line)
		if err != nil {
			return nil, err
		}
		return &entry{name: g.Name, id: g.GID, group: g}, nil
	}
	u, err := passwd.ParseUser(line)
	if err != nil {
		return nil, err
	}
	return &entry{name: u.Name, id: u.UID, user: u}, nil
}
