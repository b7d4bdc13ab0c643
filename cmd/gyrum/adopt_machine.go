package main

import (
	"errors"
	"fmt"
	"io/fs"
	"os"

	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/catalog/lint"
	"gyrum.ai/engine/host/machine"
)

// adoptMachine writes the facts about this machine into the host's record.
func (p *program) adoptMachine() error {
	host, err := p.hostName()
	if err != nil {
		return err
	}
	root, err := os.OpenRoot(p.flags.catalog)
	if err != nil {
		return err
	}
	defer root.Close()
	name := catalog.Locate(root.FS(), "hosts/"+host+".yaml")
	raw, err := root.ReadFile(name)
	if errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("the catalog %s has no record %s; write it, or name a host with --host", p.flags.catalog, name)
	}
	if err != nil {
		return err
	}
	if _, found := catalog.Document(name, raw); p.printFindings(found) > 0 {
		return fmt.Errorf("%s was not changed, because it has errors", name)
	}
	info, err := root.Stat(name)
	if err != nil {
		return err
	}
	field := machine.Read(os.DirFS("/")).YAML()
	raw = catalog.Tidy(name, raw)
	written := catalog.ReplaceField(raw, "machine", field)
	if _, found := catalog.Document(name, written); len(found) > 0 {
		return fmt.Errorf("%s was not changed, because its layout is not one field per line; add this by hand:\n%s", name, field)
	}
	if string(written) == string(raw) {
		p.say("%s is up to date", name)
		return nil
	}
	if err := lint.Replace(root, name, written, info.Mode().Perm()); err != nil {
		return err
	}
	if !p.flags.quiet {
		fmt.Fprintf(p.out, "wrote into %s:\n%s", name, field)
	}
	return nil
}
