// Command viewschema writes schemas/fleet.v1.json, which describes the JSON of a hub's pages, from the types in package view.
// It also writes the hub's OpenAPI description and its reference page.
//
//	go run ./tools/viewschema
//
// With -check it writes nothing. It then fails if the file is out of date.
package main

import (
	"encoding/json"
	"maps"
	"path"
	"reflect"
	"strings"
	"time"

	"github.com/invopop/jsonschema"

	"gyrum.ai/tools/internal/generated"
)

func main() { generated.Main("viewschema", generate) }

// definitionName returns the name of a view in the schema, such as infra-hosts-HOST.
func definitionName(v route) string {
	address, _, _ := strings.Cut(strings.TrimPrefix(v.pattern, "GET /"), "?")
	return strings.NewReplacer("/", "-", "{", "", "}", "").Replace(pathParameter.ReplaceAllStringFunc(address, strings.ToUpper))
}

func generate(root string) (map[string][]byte, error) {
	r := &jsonschema.Reflector{Anonymous: true, AllowAdditionalProperties: true, Namer: name, Mapper: func(t reflect.Type) *jsonschema.Schema {
		switch t {
		case reflect.TypeFor[time.Time]():
			return &jsonschema.Schema{Type: "string", Format: "date-time"}
		case reflect.TypeFor[json.RawMessage]():
			return &jsonschema.Schema{}
		}
		if t.Kind() == reflect.Array && t.Implements(reflect.TypeFor[json.Marshaler]()) { // a hash
			return &jsonschema.Schema{Type: "string"}
		}
		return nil
	}}
	for _, dir := range []string{"app/protocol", "app/fleet/member", "app/rollout/filter", "engine", "internal/drift"} {
		if err := r.AddGoComments("gyrum.ai", path.Join(root, dir)); err != nil {
			return nil, err
		}
	}
	all := &jsonschema.Schema{Version: jsonschema.Version, ID: "https://gyrum.ai/schemas/fleet.v1.json", Title: "fleet",
		Description: "The JSON of a hub's pages. Each page has a definition with its URL.", Definitions: jsonschema.Definitions{}}
	for _, v := range views {
		s := r.Reflect(v.out)
		maps.Copy(all.Definitions, s.Definitions)
		s.Definitions, s.Version, s.ID = nil, "", ""
		all.Definitions[definitionName(v)] = s
	}
	raw, err := json.MarshalIndent(all, "", "  ")
	if err != nil {
		return nil, err
	}
	raw = append(raw, '\n')
	api, err := openAPI(r)
	return map[string][]byte{"schemas/fleet.v1.json": raw, "cue/embedded/schemas/fleet.v1.json": raw,
		"docs/reference/openapi.json": api, "docs/hub/api.md": apiPage()}, err
}

// name returns the name of a definition. Two packages can have types with the same name.
func name(t reflect.Type) string {
	if t.Name() == "" {
		return ""
	}
	return strings.ReplaceAll(t.String(), ".", "-")
}
