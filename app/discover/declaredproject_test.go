package discover

import (
	"testing"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/docker/dockertest"
)

func TestAProjectWhoseFileIsDeclaredIsLeftAlone(t *testing.T) {
	files := map[string]string{"/opt/shop/compose.yaml": webOnly, "/opt/shop/.env": "MODE=production\n"}
	m := must(Read(t.Context(), dockerHost(t, files, dockertest.Service("shop", "web"))))
	checkout := drift.Resource{Type: "git", ID: "git:/opt/shop", Declared: []byte(`{"path":"/opt/shop"}`)}
	for name, known := range map[string]Declared{
		"a file":     {Paths: []string{"/opt/shop/compose.yaml"}},
		"a checkout": {Paths: []string{"/opt/shop"}, Resources: []drift.Resource{checkout}},
	} {
		t.Run(name, func(t *testing.T) {
			expectParts(t, described(adoptAll(t, m, known)), "!type: compose", "!role: shop", "!.env",
				"skipped: the Compose project shop: the catalog declares /opt/shop/compose.yaml already", "[compose:/opt/shop]")
		})
	}
}
