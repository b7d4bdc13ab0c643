package main

import (
	"errors"
	"fmt"
	"io/fs"
	"os"

	"gyrum.ai/app/adopt"
	"gyrum.ai/engine/catalog"
	"gyrum.ai/internal/system/machine"
)

// adoptMachine writes the facts about this machine into the host's record.
func (p *program) adoptMachine() error {
	facts := machine.Read(os.DirFS("/"))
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
		return fmt.Errorf("the catalog %s has no record %s; write it, or run gyrum ssh adopt HOST --machine for another host", p.flags.catalog, name)
	}
	if err != nil {
		return err
	}
	if _, found := catalog.Document(name, raw); p.printFindings(found) > 0 {
		return fmt.Errorf("%s was not changed, because it has errors", name)
	}
	changed, err := adopt.StoreFacts(root, name, facts)
	switch {
	case err != nil:
		return err
	case !changed:
		p.say("%s is up to date", name)
	case !p.flags.quiet:
		fmt.Fprintf(p.out, "wrote into %s:\n%s", name, facts.YAML())
	}
	return nil
}
