package overrides

import (
	"slices"
	"strings"
	"testing"

	"gyrum.ai/internal/format/envfile"
	"gyrum.ai/internal/format/unitfile"
)

// The expectations for Compose are what its versions 1.29.2, 2.26.1 and 5.5.1 have answered.
func TestWhichValuesAreMisread(t *testing.T) {
	content, err := envfile.Write(map[string]string{
		"PLAIN": "a/b:c", "EMPTY": "", "BASE64": "c2VjcmV0IQ==", "MIXED": "é \"a\" 'b' \\n #c", "LINES": "a\nb",
		"TICK": "a`b", "DOLLAR": "a$b", "RETURN": "a\rb", "LAST": `a\`,
	})
	if err != nil {
		t.Fatal(err)
	}

	for s, want := range map[syntax]string{
		literal:   "BASE64 DOLLAR LAST LINES MIXED RETURN TICK",
		dotenv:    "TICK",
		oldDotenv: "DOLLAR LAST RETURN TICK",
	} {
		got := strings.Join(s.misread(content, nil), " ")
		if got != want {
			t.Errorf("syntax %d misreads %s, want %s", s, got, want)
		}

		asNew := s.misread(content, content)
		if len(asNew) > 0 {
			t.Errorf("syntax %d: %v count as new", s, asNew)
		}
	}
}

func TestAHandwrittenFileIsJudgedByItsOwnQuotes(t *testing.T) {
	byHand := []byte("A=two words\nB='a`b'\nC=\"a`b\"\n")
	got := literal.misread(byHand, nil)
	if !slices.Equal(got, []string{"B", "C"}) {
		t.Errorf("literal: %v", got)
	}

	got = dotenv.misread(byHand, nil)
	if len(got) > 0 {
		t.Errorf("dotenv: %v", got)
	}

	got = literal.misread([]byte("A=\"two words\"\n"), byHand)
	if len(got) != 1 {
		t.Errorf("new quotes around the same value: %v", got)
	}
}

func TestWhichSettingsGiveAFileToAContainer(t *testing.T) {
	const start = "[Service]\nExecStart="
	for text, want := range map[string][]reading{
		"[Container]\nEnvironmentFile=/e":                        {{"/e", literal}},
		"[Container]\nEnvironmentFile=web.env":                   {{"/q/web.env", literal}},
		"[Container]\nPodmanArgs=--init --env-file /e":           {{"/e", literal}},
		"[Container]\nEnvironmentFile=/e\nEnvironmentFile=":      nil,
		"[Container]\nImage=a\n[Service]\nEnvironmentFile=/e":    nil,
		start + "/usr/bin/podman run --name a --env-file=/e app": {{"/e", literal}},
		start + "-docker container run $OPTS --env-file /e app":  {{"/e", literal}},
		start + `docker run -e "A=b c" --env-file /e app`:        {{"/e", literal}},
		start + "/bin/sh -c 'exec docker run --env-file /e app'": {{"/e", literal}},
		start + "docker compose --env-file /e up":                {{"/e", dotenv}},
		start + "docker run -v /e:/e --rm app --env-file /e":     nil,
		start + "/usr/bin/node --env-file /e app.js":             nil,
	} {
		got := ofSettings(nil, unitfile.Parse("/q/web.container", []byte(text)))
		if !slices.Equal(got, want) {
			t.Errorf("%q: got %v, want %v", text, got, want)
		}
	}
}
