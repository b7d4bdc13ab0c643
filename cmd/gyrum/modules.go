package main

import (
	"errors"
	"io/fs"

	"gyrum.ai/plugins"
)

var errNoTypes = errors.New("this binary was built without its resource types, which go build alone does not compile: run make build in the " +
	"source directory and use bin/gyrum")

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
