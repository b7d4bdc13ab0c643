package main

import (
	"errors"
	"io/fs"

	"gyrum.ai/plugins"
)

var errNoTypes = errors.New("this binary was built without its resource types: at the top of the sources, run " +
	"go generate && CGO_ENABLED=0 go install ./cmd/..., or run make build and use bin/gyrum")

// checkModules tells the user if the program lacks its plugins. It returns an error for the top-level commands that run or pin them.
func (p *program) checkModules(command string) error {
	if found, _ := fs.Glob(plugins.Modules(), "*.wasm"); len(found) > 0 {
		return nil
	}
	switch command {
	case "agent", "apply", "check", "init", "lock", "rehearse", "replay", "ssh", "test", "undo":
		return errNoTypes
	}
	p.say("%v", errNoTypes)
	return nil
}
