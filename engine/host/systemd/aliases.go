package systemd

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"
)

// systemd keeps an inactive unit for every name that another unit mentions and that has no file. If such a name becomes an alias, the
// next daemon-reload restores the saved states of both into the one unit, in a random order. In half of all cases a running service then
// counts as stopped, and its next start or restart adds a second process. On Debian 13 that happens when ssh.service is enabled while it
// runs, because sshd-keygen.service mentions sshd.service (https://github.com/systemd/systemd/issues/14141).
//
// So an additional daemon-reload first makes such names aliases of a placeholder, which takes their state.
const (
	// aliasDir is where systemd creates the aliases of a unit that is enabled.
	aliasDir = "/etc/systemd/system"
	// placeholderDir outranks aliasDir, and is empty after a boot.
	placeholderDir = "/run/systemd/system.control"
)

// unreadAliases returns the aliases in aliasDir that the manager still takes for units without a file.
func (b *Bus) unreadAliases(ctx context.Context) ([]string, error) {
	missing, err := b.InState(ctx, "not-found", "*")
	return slices.DeleteFunc(missing, func(name string) bool { return !isAlias(name) }), err
}

// isAlias reports whether aliasDir has a link with a name that leads to a unit file with another name.
func isAlias(name string) bool {
	link := path.Join(aliasDir, name)
	target, err := os.Readlink(link)
	if err != nil || path.Base(target) == name {
		return false
	}
	info, err := os.Stat(link)
	return err == nil && info.Mode().IsRegular()
}

// forgetUnreadAliases makes the manager drop the states that it keeps under the names of new aliases. A daemon-reload has to follow.
func (b *Bus) forgetUnreadAliases(ctx context.Context) (err error) {
	aliases, err := b.unreadAliases(ctx)
	if err != nil || len(aliases) == 0 {
		return err
	}
	var created []string
	defer func() {
		for _, file := range created {
			if removal := os.Remove(file); !errors.Is(removal, fs.ErrNotExist) {
				err = errors.Join(err, removal)
			}
		}
	}()
	for _, alias := range aliases {
		link, placeholder := path.Join(placeholderDir, alias), path.Join(placeholderDir, placeholderName(alias))
		created = append(created, placeholder)
		if err := linkToPlaceholder(link, placeholder); err != nil {
			return fmt.Errorf("preparing systemd for the new alias %s: %w", alias, err)
		}
		created = append(created, link)
	}
	return b.reload(ctx)
}

// placeholderName returns the name of a unit file that can have an alias. An instance can only be an alias of a template.
func placeholderName(alias string) string {
	if strings.Contains(alias, "@") {
		return "gyrum-placeholder@" + path.Ext(alias)
	}
	return "gyrum-placeholder" + path.Ext(alias)
}

// linkToPlaceholder writes the file of a unit that never runs, and a link to it. The link may be left from an apply that was killed.
func linkToPlaceholder(link, placeholder string) error {
	text := "[Unit]\nDescription=Placeholder while gyrum adds an alias\nConditionPathExists=!/\n"
	if path.Ext(placeholder) == ".service" {
		text += "[Service]\nExecStart=/bin/true\n"
	}
	if err := os.MkdirAll(placeholderDir, 0o755); err != nil {
		return err
	}
	if err := os.WriteFile(placeholder, []byte(text), 0o644); err != nil {
		return err
	}
	if target, _ := os.Readlink(link); target == placeholder {
		return nil
	}
	return os.Symlink(placeholder, link)
}
