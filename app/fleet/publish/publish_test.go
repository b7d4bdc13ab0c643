package publish

import (
	"errors"
	"os"
	"strings"
	"testing"
	"testing/fstest"

	"gyrum.ai/app/fleet/operator"
	"gyrum.ai/app/protocol/release"
	"gyrum.ai/app/protocol/signature"
	"gyrum.ai/app/protocol/signature/signaturetest"
	"gyrum.ai/engine"
	"gyrum.ai/engine/catalog"
	"gyrum.ai/plugins"
)

func TestAdviceForAnExpiredKey(t *testing.T) {
	alice := signaturetest.New("alice")
	expired, valid := `alice valid-before="20200101" `+alice.Public()+"\n", "bob "+signaturetest.New("bob").Public()+"\n"
	for policy, want := range map[release.Policy]string{
		{Signers: expired}: "--recover", {Signers: expired + valid, People: 2}: "--recover", {Signers: expired + valid, People: 1}: "cosign",
	} {
		if got := policyAdvice(policy); !strings.Contains(got, want) {
			t.Errorf("%+v: %s", policy, got)
		}
	}
	signers, _ := signature.ParseStored([]byte(expired))
	_, refusal := signers.Verify(signature.Catalog, nil, alice.Sign(signature.Catalog, nil))
	if got := operator.Unauthorized(refusal, errors.New("ask for an account")).Error(); strings.Contains(got, "account") || !strings.Contains(got, "change the date") {
		t.Error(got)
	}
}

func TestAnOutdatedPinIsNamedBeforePublishing(t *testing.T) {
	store, err := engine.OpenPlugins(plugins.Modules(), "", func(string) {})
	if err != nil {
		t.Fatal(err)
	}
	defer store.Close()
	commit := strings.Repeat("a", 40)
	resource := "{type: git, path: /srv/a, url: 'https://git.example.org/a', ref: v2, commit: " + commit + "}"

	for settings, isRefused := range map[string]bool{"strict: false": false, "strict: true": true} {
		dir := t.TempDir()
		err := os.CopyFS(dir, fstest.MapFS{
			"catalog.yaml":      {Data: []byte(settings)},
			"pins.lock":         {Data: []byte(commit + " https://git.example.org/a v1")},
			"hosts/t.yaml":      {Data: []byte("{name: t, roles: [r]}")},
			"host-roles/r.yaml": {Data: []byte("{role: r, version: 1, resources: [" + resource + "]}")},
		})
		if err != nil {
			t.Fatal(err)
		}
		var shown []catalog.Finding
		_, err = Publisher{Catalog: dir,
			Open:     func() (*engine.Catalog, error) { return engine.OpenCatalog(dir, store) },
			Findings: func(found []catalog.Finding) { shown = append(shown, found...) },
		}.Prepare()
		if (err != nil) != isRefused || len(shown) != 1 || shown[0].Rule != catalog.RulePin {
			t.Errorf("%s: the findings are %v, and the error is %v", settings, shown, err)
		}
	}
}
