package undo

import (
	"bytes"
	"encoding/json"
	"fmt"
	"path"
	"slices"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/services"
	"gyrum.ai/internal/util/canonical"
)

// An undo runs no commands again, because it does not know what they change. The exception is a command that only compiles a lookup
// table. Without it, the service would go on using the table that was undone.

// compileStep is a command that compiles one table of a service.
type compileStep struct {
	source  string
	service services.Service
}

// compileStepOf returns the table that a command in run_on compiles, if it does nothing else.
func compileStepOf(t *thing) (step compileStep, found bool) {
	declared := canonical.Members(t.Declared)
	var inputs []string
	if json.Unmarshal(declared.Get("run_on"), &inputs) != nil || bytes.Contains(t.Declared, []byte("secret_ref")) {
		return step, false
	}
	var words []string
	if json.Unmarshal(declared.Get("run"), &words) != nil {
		script := strings.TrimSpace(declared.Text("run"))
		if strings.ContainsAny(script, ";&|<>`$\n") {
			return step, false
		}
		words = strings.Fields(script)
	}
	files := serviceFiles{t.on}
	for _, s := range services.Installed(files) {
		if !s.HasTables {
			continue
		}
		for _, table := range s.Configuration(files).Tables {
			isInput := slices.ContainsFunc(inputs, func(id string) bool { return pathOf(id) == table.Source })
			if isInput && compiles(words, table) {
				return compileStep{table.Source, s}, true
			}
		}
	}
	return step, false
}

// compiles reports whether a command line is the table's own command, with or without the type before the path.
func compiles(words []string, table services.Table) bool {
	if len(words) != len(table.Command) || path.Base(words[0]) != table.Command[0] {
		return false
	}
	return len(words) == 1 || words[1] == table.Command[1] || words[1] == table.Source
}

// changesTable reports whether an item changes the step's table, so that an undo has something to restore.
func (step compileStep) changesTable(it drift.Item) bool {
	return pathOf(it.Resource.ID) == step.source && string(it.Observed) != "null"
}

// compileAgain returns the resource that repeats a compile step after the resources have restored its table, or nil if they do not.
// It keeps the command's id, so that the host's record of that command describes the restored table.
func (t *thing) compileAgain(step compileStep, resources []map[string]any) map[string]any {
	var inputs []string
	for _, r := range resources {
		isRemoved := r["state"] == "absent"
		if r["name"] == step.service.Package && isRemoved { // the program goes with its package
			return nil
		}
		if r["path"] == step.source && !isRemoved {
			inputs = append(inputs, fmt.Sprintf("%s:%s", r["type"], step.source))
		}
	}
	if len(inputs) == 0 {
		return nil
	}
	command := fieldsOf(t.Declared)
	command["id"] = t.id
	command["run_on"] = inputs
	return command
}
