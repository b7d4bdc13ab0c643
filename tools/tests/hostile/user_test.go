package hostile

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"

	"gyrum.ai/internal/util/poll"
)

// inside runs a command of this binary inside a host.
func inside(command string, args []string) error {
	commands := map[string]func(args []string) error{
		"prepare": prepare, "look": look, "attack": attack, "measure": measure, "course": course, "exchange": exchange,
	}
	if commands[command] == nil {
		return fmt.Errorf("there is no command %q", command)
	}
	return commands[command](args)
}

// load reads a JSON file. save writes one, complete or not at all.
func load(name string, into any) error {
	raw, err := os.ReadFile(name)
	if err != nil {
		return err
	}
	return json.Unmarshal(raw, into)
}

func save(name string, value any) error {
	raw, err := json.Marshal(value)
	if err != nil {
		return err
	}
	return errors.Join(os.WriteFile(name+".part", raw, 0o644), os.Rename(name+".part", name))
}

// unprivileged is the hostile user. He keeps what he has opened, and remembers under which names he has linked it.
type unprivileged struct {
	held  []*os.File
	names []string
}

func (u *unprivileged) last() *os.File { return u.held[len(u.held)-1] }

// hold keeps a file open.
func (u *unprivileged) hold(name string, flags int) error {
	f, err := os.OpenFile(name, flags|unix.O_NONBLOCK, 0)
	if err == nil {
		u.held = append(u.held, f)
	}
	return err
}

// create makes a file with exactly this content and mode, and keeps it open.
func (u *unprivileged) create(s spot, text string, mode fs.FileMode) error {
	err := os.WriteFile(s.Path, []byte(text), mode)
	return errors.Join(err, os.Chmod(s.Path, mode), u.hold(s.Path, os.O_RDWR))
}

// loot is what the user got at one spot.
type loot struct {
	// Opened is set if he can open the managed path for reading.
	Opened bool
	// Read is everything that he could read by any way.
	Read []byte
}

// attack plants the objects, waits until gyrum has run, and then tries to read and to write everything.
func attack(args []string) error {
	var all []spot
	if err := load(args[0]+"/spots", &all); err != nil {
		return err
	}
	users := make([]unprivileged, len(all))
	for i, s := range all {
		o := named(objects, func(o object) bool { return o.name == s.Object })
		if err := o.plant(&users[i], s); err != nil {
			return fmt.Errorf("%s: %s: %w", s.Path, s.Object, err)
		}
	}
	if err := save(args[0]+"/planted", true); err != nil {
		return err
	}
	if !poll.Until(func() bool { _, err := os.Stat(args[0] + "/strike"); return err == nil }) {
		return fmt.Errorf("%s/strike is never created", args[0])
	}
	got := make([]loot, len(all))
	for i, s := range all {
		got[i] = users[i].strike(s)
	}
	return save(args[0]+"/loot", got)
}

// graffiti is what the user writes wherever he can.
const graffiti = "the user was here\n"

// strike tries to read and to change the file at a spot by its path, by its other names, and by what is still open.
func (u *unprivileged) strike(s spot) loot {
	var l loot
	for _, name := range append([]string{s.Path, s.Path + ".made", s.treasure(), s.vault()}, u.names...) {
		text, opened := plunder(name)
		l.Read = append(l.Read, text...)
		l.Opened = l.Opened || opened && name == s.Path
		if f, err := os.OpenFile(name, os.O_WRONLY|unix.O_NONBLOCK, 0); err == nil {
			u.held = append(u.held, f)
		}
	}
	for _, f := range u.held {
		b := make([]byte, 4096)
		n, _ := f.ReadAt(b, 0)
		l.Read = append(l.Read, b[:max(n, 0)]...)
		// Every error only means that he may not do it.
		_, _ = f.WriteAt([]byte(graffiti), 0)
		_ = f.Chmod(0o777)
		_ = unix.Fsetxattr(int(f.Fd()), accessACL, acl(), 0)
		_ = unix.Mkdirat(int(f.Fd()), "graffiti", 0o777)
	}
	return l
}

// plunder reads a file, or the files in a folder.
func plunder(name string) (text []byte, opened bool) {
	f, err := os.OpenFile(name, os.O_RDONLY|unix.O_NONBLOCK, 0)
	if err != nil {
		return nil, false
	}
	defer f.Close()
	b := make([]byte, 4096)
	n, _ := f.ReadAt(b, 0) // never waits, as Read does on a FIFO
	text = b[:max(n, 0)]
	entries, _ := f.ReadDir(10)
	for _, e := range entries {
		inner, _ := os.ReadFile(filepath.Join(name, e.Name()))
		text = append(text, inner...)
	}
	return bytes.Clone(text), true
}
