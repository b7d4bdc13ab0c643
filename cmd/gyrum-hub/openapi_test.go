package main

import (
	"encoding/json"
	"errors"
	"maps"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/santhosh-tekuri/jsonschema/v6"

	"gyrum.ai/app/fleet/member"
	"gyrum.ai/app/hub/web"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/app/rollout/filter"
)

const openAPIFile = "../../docs/reference/openapi.json"

type operation struct {
	Security  []struct{ Token []view.Role }
	Responses map[string]struct{ Content map[string]any }
}

// operations returns the documented operations by method and path.
func operations(t *testing.T) map[string]operation {
	var document struct {
		Paths map[string]map[string]operation
	}
	raw, err := os.ReadFile(openAPIFile)
	noError(t, errors.Join(err, json.Unmarshal(raw, &document)))
	all := map[string]operation{}
	for path, methods := range document.Paths {
		for method, o := range methods {
			all[strings.ToUpper(method)+" "+path] = o
		}
	}
	return all
}

func TestOpenAPIMatchesTheRoutes(t *testing.T) {
	t.Parallel()
	described := operations(t)
	for _, pattern := range new(web.Server).Routes() {
		pattern = strings.TrimSuffix(pattern, "{$}")
		if _, has := described[pattern]; !has {
			t.Errorf("add %s to tools/viewschema/routes.go, and run go run ./tools/viewschema", pattern)
		}
		if delete(described, pattern); strings.HasSuffix(pattern, "}") { // the wildcard matches the suffix
			delete(described, pattern+".json")
		}
	}
	if len(described) > 0 {
		t.Errorf("the hub does not serve %v", slices.Sorted(maps.Keys(described)))
	}
}

func TestOpenAPIRolesAreEnforced(t *testing.T) {
	t.Parallel()
	f := newTestFleet(t, small)
	for _, role := range append(view.Roles(), "") {
		who := view.Session{Role: role, Until: time.Now().Add(time.Hour)}
		token, err := f.server.Begin(t.Context(), who)
		noError(t, err)
		if f.token = token; role == "" {
			f.token = ""
		}
		for pattern, o := range operations(t) {
			if o.Security == nil && role != "" {
				continue
			}
			method, path, _ := strings.Cut(strings.NewReplacer("{", "", "}", "", "GET", "HEAD", "/check", "/check?q=host:none").Replace(pattern), " ")
			status := http.StatusOK
			if refusal, is := errors.AsType[*member.Refusal](f.call(method, path, nil, nil)); is {
				status = refusal.Status
			}
			allowed, refused := true, status == http.StatusUnauthorized
			if o.Security != nil {
				needed := o.Security[0].Token[0]
				allowed, refused = needed != "uploader" && who.May(needed), refused || status == http.StatusForbidden || status == http.StatusSeeOther
			}
			if allowed == refused {
				t.Errorf("%s as %q: status %d", pattern, role, status)
			}
		}
	}
}

func TestOpenAPIDescribesTheAnswers(t *testing.T) {
	t.Parallel()
	f := newTestFleet(t, small)
	f.heartbeat = time.Hour
	f.restartWith(nil)
	f.simulate(3)
	v := f.fleet.View(filter.Filter{}, time.Now())
	host, _, _ := f.fleet.Host("web-1", time.Now())
	fill := strings.NewReplacer("hosts/{host}", "hosts/web-1", "{change}", v.Changes[0].Key, "{id}", f.approve(v, "", nil, nil), "{report}", itoa(int(host.Found.Sequence)), "{item}", "0")
	noError(t, f.hub.store.Sync(t.Context()))
	browser, compiler := f.client(t), jsonschema.NewCompiler()
	browser.signIn(view.Admin)
	for pattern, o := range operations(t) {
		path, isGet := strings.CutPrefix(pattern, "GET ")
		content := o.Responses["200"].Content
		if !isGet || content == nil || content["text/event-stream"] != nil || strings.Contains(fill.Replace(path), "{") {
			continue
		}
		r, body := browser.get(fill.Replace(path))
		if media, _, _ := strings.Cut(r.Header.Get("Content-Type"), ";"); r.StatusCode != http.StatusOK || content[media] == nil {
			t.Errorf("%s: %s, %s", path, r.Status, media)
		} else if media == "application/json" {
			schema, err := compiler.Compile(openAPIFile + "#/paths/" + url.PathEscape(strings.ReplaceAll(path, "/", "~1")) + "/get/responses/200/content/application~1json/schema")
			noError(t, err)
			value, err := jsonschema.UnmarshalJSON(strings.NewReader(body))
			noError(t, errors.Join(err, schema.Validate(value)))
		}
	}
}
