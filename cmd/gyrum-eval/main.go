// Command gyrum-eval evaluates roles that are written in CUE, and exports the definitions of a catalog's own types. gyrum starts it and sends a request on standard input; the
// answers go to standard output, one JSON document a line. It needs no file and no network, and cannot use them.
package main

import (
	"encoding/json"
	"fmt"
	"os"
	"path"

	"gyrum.ai/app/evaluator/cuerole"
	"gyrum.ai/app/evaluator/definitions"
	"gyrum.ai/engine/catalog/evaluate"
)

// version is set like the version of gyrum.
var version = "0.12.0"

func main() {
	if len(os.Args) == 2 && os.Args[1] == "--version" {
		fmt.Println("gyrum-eval", version)
		return
	}
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, "gyrum-eval:", err)
		os.Exit(1)
	}
}

func run() error {
	if err := limit(); err != nil {
		return fmt.Errorf("this process cannot be limited: %w", err)
	}
	var q evaluate.Request
	if err := json.NewDecoder(os.Stdin).Decode(&q); err != nil {
		return fmt.Errorf("standard input has no request: %w; gyrum starts this program itself", err)
	}
	if q.Digests != nil {
		files, err := definitions.Export(q.Files, q.Digests)
		if err != nil {
			return json.NewEncoder(os.Stdout).Encode(evaluate.Exported{Problem: err.Error()})
		}
		return json.NewEncoder(os.Stdout).Encode(evaluate.Exported{Files: files})
	}
	if q.Convert != "" {
		text, err := cuerole.Convert(q.Convert, q.Files[q.Convert])
		if err != nil {
			return fmt.Errorf("%s: %w", path.Base(q.Convert), err)
		}
		_, err = os.Stdout.WriteString(text)
		return err
	}
	var failed error
	out := json.NewEncoder(os.Stdout)
	out.SetEscapeHTML(false)
	next := watch()
	cuerole.Evaluate(q, func(r evaluate.Result) {
		next()
		if failed == nil {
			failed = out.Encode(r)
		}
	})
	return failed
}
