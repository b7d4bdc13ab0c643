// Command evaluate prints the record plugin of each plugin.cue as one line of JSON:
//
//	evaluate FILE...
//
// It is separate from pluginbuild, which runs it, so that a build compiles CUE only after a plugin.cue has changed.
package main

import (
	"fmt"
	"os"

	"gyrum.ai/app/evaluator/definitions"
	"gyrum.ai/tools/internal/plugincue"
)

func main() {
	for _, file := range os.Args[1:] {
		if err := evaluate(file); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
	}
}

func evaluate(file string) error {
	source, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	if _, err := plugincue.Parse(file, source); err != nil {
		return err
	}
	record, err := definitions.Plugin(file, source)
	if err != nil {
		return err
	}
	_, err = fmt.Printf("%s\n", record)
	return err
}
