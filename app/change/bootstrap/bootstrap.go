// Package bootstrap is the first run of gyrum on a new machine. It has three stages: it fetches the host's catalog, validates it, and
// applies it. Each stage leaves a marker in the state folder. So a run that was cut short, by a power cut too, goes on where it was:
//
//	b := &bootstrap.Bootstrap{Source: source, Host: "web-1", StateDir: "/var/lib/gyrum", System: fsys.System("/"), …}
//	err := b.Run(ctx)
//
// The package does not know how a catalog is validated and applied. Its caller does that with engine.Open.
package bootstrap

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"time"

	"gyrum.ai/engine/journal"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/util/tool"
)

// Bootstrap is the first run on a new machine.
type Bootstrap struct {
	Source Source
	// Folder is where a catalog goes that has to be fetched.
	Folder string
	// Host is the name of the host record, Version that of the program. Both are for the markers.
	Host, Version string
	StateDir      string
	System        fsys.FS
	// Fetch puts the catalog of the source into a folder and returns what identifies it. Source.Fetch does.
	Fetch func(ctx context.Context, folder string) (drift.Catalog, error)
	// Validate judges what the host uses of the catalog in a folder, and identifies it.
	Validate func(folder string) (drift.Catalog, error)
	// Apply brings the host to the state that the catalog declares. It returns nil only if the host is in sync then.
	Apply func(folder string) error
	// Sync returns when everything that was written to the system and to this folder is on the disk.
	Sync func(ctx context.Context, folder string) error
	Now  func() time.Time
	// Say tells a person what happens.
	Say func(format string, args ...any)
}

// Run does what is left to do. The apply is always repeated, because it changes nothing on a host that is in sync.
func (b *Bootstrap) Run(ctx context.Context) error {
	if err := b.checkFormats(); err != nil {
		return err
	}
	if err := journal.Prepare(b.System, b.folder()); err != nil {
		return err
	}
	folder, err := b.fetch(ctx)
	if err != nil {
		return err
	}
	catalog, err := b.Validate(folder)
	if err == nil {
		if err = b.mark(Marker{Stage: Validate, Done: "the catalog is valid for this host", Folder: folder, Catalog: catalog}); err == nil {
			err = b.Apply(folder)
		}
	}
	if err != nil {
		// The next run fetches the catalog again, because somebody may have corrected it.
		return errors.Join(err, b.forget(Fetch))
	}
	if err := b.Sync(ctx, folder); err != nil {
		return err
	}
	return b.mark(Marker{Stage: Apply, Done: "the host was brought to the state that the catalog declares", Folder: folder, Catalog: catalog})
}

// fetch returns the folder with the catalog, and fetches the catalog if that has not been done.
func (b *Bootstrap) fetch(ctx context.Context) (string, error) {
	if b.Source.Kind == Folder {
		return b.Source.Place, b.mark(Marker{Stage: Fetch, Done: "the catalog was there already", Folder: b.Source.Place})
	}
	if done := b.marker(Fetch); done != nil && done.Source == b.Source.String() && done.Folder == b.Folder && isFolder(b.Folder) {
		b.Say("the catalog is in %s since %s", b.Folder, done.At.Format(time.DateTime))
		return b.Folder, nil
	}
	if err := b.claim(); err != nil {
		return "", err
	}
	b.Say("fetching %s", b.Source)
	next := b.Folder + ".new"
	if err := os.RemoveAll(next); err != nil {
		return "", err
	}
	catalog, err := b.Fetch(ctx, next)
	if err == nil {
		err = b.Sync(ctx, next)
	}
	if err == nil {
		err = replace(b.Folder, next)
	}
	if err == nil {
		err = b.Sync(ctx, b.Folder)
	}
	if err != nil {
		return "", errors.Join(fmt.Errorf("the catalog could not be fetched: %w", err), os.RemoveAll(next))
	}
	return b.Folder, b.mark(Marker{Stage: Fetch, Done: "the catalog was fetched", Folder: b.Folder, Catalog: catalog})
}

// claim records that the catalog's folder belongs to the bootstrap. It refuses a folder that somebody else has filled.
func (b *Bootstrap) claim() error {
	if mine := b.marker(claimed); mine != nil && mine.Folder == b.Folder {
		return unchanged(b.Folder)
	}
	entries, err := os.ReadDir(b.Folder)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if len(entries) > 0 {
		return fmt.Errorf("%s has files that no bootstrap has put there: move them away, or use them with --catalog %s",
			b.Folder, tool.ShellQuote(b.Folder))
	}
	return b.write(Marker{Stage: claimed, Done: "the directory belongs to gyrum bootstrap", Folder: b.Folder})
}

// replace puts a folder into the place of another one. A power cut can leave the place empty, but never with a part of a catalog.
func replace(folder, next string) error {
	old := folder + ".old"
	if err := os.RemoveAll(old); err != nil {
		return err
	}
	if err := os.Rename(folder, old); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err := os.Rename(next, folder); err != nil {
		return err
	}
	return os.RemoveAll(old)
}

func isFolder(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}
