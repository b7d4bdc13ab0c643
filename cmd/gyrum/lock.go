package main

import (
	"fmt"
	"path/filepath"

	"github.com/spf13/cobra"

	"gyrum.ai/app/author/typeset"
	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/plugin/lock"
	"gyrum.ai/internal/util/words"
)

func newLockCmd(p *program) *cobra.Command {
	var o typeset.LockRequest
	cmd := &cobra.Command{
		Use:   "lock",
		Short: "Write gyrum.lock, the list of plugins that the catalog accepts",
		Long: `lock writes the file gyrum.lock into the catalog. It has the digests of both modules of
each resource type, and the capabilities that each module may use. From then on, check
and apply refuse a plugin that has another digest or needs more capabilities. Without a
gyrum.lock, they accept only the plugins that are part of gyrum.

After an upgrade of gyrum, a built-in type replaces the released version that gyrum.lock
names, with a note. It gets only the capabilities in the lock; resources that need more
are blocked. --exact turns this off.

The custom types, in plugins/x_<type>/, can be used only after they were added to
gyrum.lock. lock refuses a type that could not be used, such as one whose module cannot be
loaded, and says why.

lock prints each change. Review the changes before you commit the file:
"gyrum plugin inspect TYPE" shows what a plugin can access.

Exit codes: 0 written or up to date, 1 --check found it out of date.`,
		Example: `  gyrum lock
  gyrum lock --add          # while some hosts still run the previous version
  gyrum lock --check        # in CI`,
		Args: noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			o.ExactGiven = cmd.Flags().Changed("exact")
			return p.lock(o)
		},
	}
	f := cmd.Flags()
	f.BoolVar(&o.Check, "check", false, "write nothing, and fail if gyrum.lock is out of date")
	f.BoolVar(&o.Add, "add", false, "keep the plugins that gyrum.lock accepts now")
	f.BoolVar(&o.Exact, "exact", false, "do not let built-in types replace the locked versions; stays until --exact=false")
	f.StringArrayVar(&o.Keys, "key", nil, "require that this minisign public `KEY` has signed the custom modules (can be repeated)")
	return cmd
}

func (p *program) lock(o typeset.LockRequest) error {
	for _, key := range o.Keys {
		if _, err := lock.ParseKey(key); err != nil {
			return usage("--key: %w", err)
		}
	}
	cat, err := catalog.Open(p.flags.catalog) // fail before anything is written if the folder is not a catalog
	if err != nil {
		return err
	}
	defer cat.Close()
	if err := catalog.CheckFormat(p.flags.catalog); err != nil {
		return err
	}
	set, err := p.types()
	if err != nil {
		return err
	}
	defer set.Close()
	file := filepath.Join(p.flags.catalog, lock.Name)
	changes, written, err := set.Lock(p.flags.catalog, o)
	for _, line := range changes {
		fmt.Fprintln(p.out, line)
	}
	if err != nil {
		return err
	}
	if written == nil {
		p.say("%s is up to date", file)
		return nil
	}
	if set.Own.LockError != nil {
		p.say("the previous %s could not be read (%v); repeat --key and --exact if it had them", lock.Name, set.Own.LockError)
	}
	p.say("wrote %s: %s", file, words.Count(len(written.Plugins), "plugin"))
	return nil
}
