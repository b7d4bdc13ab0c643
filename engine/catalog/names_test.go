package catalog_test

import (
	"reflect"
	"testing"
	"time"

	"gyrum.ai/engine/catalog/testdata/fixture"
)

// A list of names is only a notation: hosts, also older ones, get one resource per package.
func TestPackageNamesRenderAsSinglePackages(t *testing.T) {
	const rest = "  - {type: directory, path: /srv/a}\n"
	short := fixture.Plan(t, fixture.One(t, "  - type: package\n    names:\n      - nginx\n      - curl\n    hold: true\n  - {type: package, names: []}\n"+rest))
	long := fixture.Plan(t, fixture.One(t, "  - {type: package, name: nginx, hold: true}\n  - {type: package, name: curl, hold: true}\n"+rest))
	if short.Digest != long.Digest || !reflect.DeepEqual(short.Manifests(), long.Manifests()) {
		t.Errorf("got\n%s\nwant\n%s", short.Manifests()[0].YAML, long.Manifests()[0].YAML)
	}
	if curl := short.Resources[1]; curl.ID != "package:curl" || curl.Pos.Line != 7 {
		t.Errorf("%s is at %s", curl.ID, curl.Pos)
	}
	files, err := short.Alone(time.Now(), nil)
	if got, want := string(files["host-roles/r.yaml"]), string(long.Manifests()[0].YAML); err != nil || got != want {
		t.Errorf("a host gets\n%s\nwant\n%s (%v)", got, want, err)
	}
}
