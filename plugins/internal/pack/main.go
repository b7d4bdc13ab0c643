// Command pack writes modules in the form that package plugins embeds. tools/pluginbuild runs it:
//
//	pack DIRECTORY BASE MODULE...
package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"gyrum.ai/plugins/internal/delta"
)

func main() {
	if err := run(os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "pack:", err)
		os.Exit(1)
	}
}

func run(args []string) error {
	if len(args) < 3 {
		return errors.New("usage: pack DIRECTORY BASE MODULE [MODULE ...]")
	}
	base, err := os.ReadFile(args[1])
	if err != nil {
		return err
	}
	encoder := delta.NewEncoder(base)
	for _, name := range args[2:] {
		module, err := os.ReadFile(name)
		if err != nil {
			return err
		}
		if err := os.WriteFile(filepath.Join(args[0], filepath.Base(name)+delta.Suffix), encoder.Pack(module), 0o644); err != nil {
			return err
		}
	}
	return os.WriteFile(filepath.Join(args[0], delta.Base), base, 0o644)
}
