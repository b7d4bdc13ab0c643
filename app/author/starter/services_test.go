package starter

import (
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"gopkg.in/yaml.v3"

	"gyrum.ai/engine/catalog"
	"gyrum.ai/internal/system/services"
)

// writtenResource is a resource or a group of resources as a role writes it.
type writtenResource struct {
	Type, Name, Path string
	Validate         any
	RestartOn        any `yaml:"restart_on"`
	ReloadOn         any `yaml:"reload_on"`
	RunOn            any `yaml:"run_on"`
	Resources        []writtenResource
}

func (r writtenResource) flattened() []writtenResource {
	all := []writtenResource{r}
	for _, inner := range r.Resources {
		all = append(all, inner.flattened()...)
	}
	return all
}

// reactsTo reports whether one of the lists of inputs has a file or a part of it.
func (r writtenResource) reactsTo(file writtenResource) bool {
	return slices.ContainsFunc([]any{r.RestartOn, r.ReloadOn, r.RunOn}, func(list any) bool {
		ids, _ := list.([]any)
		return slices.ContainsFunc(ids, func(id any) bool {
			text, _ := id.(string)
			return strings.Contains(text, ":"+file.Path) || catalog.Meets(catalog.Pattern(text), "file:"+file.Path) ||
				catalog.Meets(catalog.Pattern(text), file.Type+":"+file.Path)
		})
	})
}

func TestTheLibraryAgreesWithTheTableOfServices(t *testing.T) {
	roles, _ := filepath.Glob("library/host-roles/*.yaml")
	compared := 0
	for _, file := range roles {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		var role writtenResource
		if err := yaml.Unmarshal(text, &role); err != nil {
			t.Fatalf("%s: %v", file, err)
		}
		all := role.flattened()
		for _, r := range all {
			for _, s := range services.Readers(r.Path) {
				if r.Type == "directory" || s.LoadOf(r.Path) == services.AtEachUse {
					continue
				}
				compared++
				loads := func(other writtenResource) bool {
					return (s.RunsIn(other.Name) || other.Type == "command") && other.reactsTo(r)
				}
				if !slices.ContainsFunc(all, loads) {
					t.Errorf("%s: nothing makes %s load %s", file, s.Unit, r.Path)
				}
			}
			for _, s := range services.All() {
				validator, _ := r.Validate.(string)
				if validator != "" && s.Test != "" && s.RunsIn(r.Name) && !strings.Contains(validator, path.Base(s.Program)) {
					t.Errorf("%s: %s is not tested with %s", file, r.Name, s.Test)
				}
			}
		}
	}
	if compared == 0 {
		t.Error("no file of the library belongs to a service of the table")
	}
}
