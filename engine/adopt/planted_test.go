package adopt

import (
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"gyrum.ai/internal/seed"
)

func drawn(r *rand.Rand, alphabet string, length int) string {
	text := make([]byte, length)
	for i := range text {
		text[i] = alphabet[r.IntN(len(alphabet))]
	}
	return string(text)
}

// plantedSecrets returns one secret of each kind.
func plantedSecrets(r *rand.Rand) map[string]string {
	const lettersAndDigits = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"
	words := strings.Fields("amber bridge candle desert engine forest garden harbour island jacket kettle ladder meadow needle orange pencil river")
	r.Shuffle(len(words), func(i, j int) { words[i], words[j] = words[j], words[i] })
	sum := sha256.Sum256([]byte(drawn(r, lettersAndDigits, 20)))
	return map[string]string{
		"password":   drawn(r, lettersAndDigits, 6) + drawn(r, "!+-_.", 1) + drawn(r, lettersAndDigits, 7),
		"token":      []string{fmt.Sprintf("%x", sum[:16]), base64.StdEncoding.EncodeToString(sum[:]), drawn(r, lettersAndDigits, 32)}[r.IntN(3)],
		"hash":       "$6$" + drawn(r, lettersAndDigits, 16) + "$" + drawn(r, lettersAndDigits+"./", 86),
		"PIN":        drawn(r, "123456789", 8),
		"passphrase": strings.Join(words[:4], " "),
	}
}

// plantedSyntaxes has the text of a file by its extension. NAME is the name of a setting, and VALUE the secret.
var plantedSyntaxes = map[string]string{
	"ini": "[main]\nNAME = VALUE\n", "yaml": "main:\n  NAME: 'VALUE'\n", "json": `{"port": 1, "NAME": "VALUE"}`, "toml": "NAME = \"VALUE\"\n",
	"env": "PORT=1\nNAME='VALUE'\n", "xml": "<main><NAME>VALUE</NAME></main>\n", "conf": "main {\n  NAME \"VALUE\";\n}\n",
	"php": "<?php\n$config['NAME'] = 'VALUE';\n", "py": "connect(host='db', NAME='VALUE')\n", "sh": "#!/bin/sh\nupload --NAME 'VALUE' /srv\n",
	"yml": "command: [upload, \"--NAME\", \"VALUE\"]\n", "lua": "NAME = \"VALUE\"\n", "txt": "ann:VALUE\n", "cfg": "port = 1\n# the NAME was VALUE\n",
}

// TestAPlantedSecretIsAbsentOrItsFileIsListed plants each kind in private files, with and without a telling name. In world-readable
// files, it plants those that adopt promises to find there: tokens and hashes.
func TestAPlantedSecretIsAbsentOrItsFileIsListed(t *testing.T) {
	type planted struct {
		path, kind, value string
		isPrivate         bool
	}
	r := seed.Rand(t)
	var all []planted
	files := map[string]string{}
	for _, extension := range slices.Sorted(maps.Keys(plantedSyntaxes)) {
		for i, name := range []string{"password", "upstream", "upstream"} {
			secrets := plantedSecrets(r)
			for _, kind := range slices.Sorted(maps.Keys(secrets)) {
				p := planted{path: fmt.Sprintf("/etc/planted/%d.%s", len(all), extension), kind: kind, value: secrets[kind], isPrivate: i < 2}
				if p.isPrivate || kind == "token" || kind == "hash" {
					files[p.path] = strings.NewReplacer("NAME", name, "VALUE", p.value).Replace(plantedSyntaxes[extension])
					all = append(all, p)
				}
			}
		}
	}
	h := machine(t, files)
	for _, p := range all {
		if p.isPrivate {
			makePrivate(t, h, p.path)
		}
	}
	roles := adoptAll(t, readMachine(t, h), Declared{}).Roles
	var listed []string
	for _, role := range roles {
		for _, f := range role.ReadableFiles() {
			listed = append(listed, f.Path)
		}
	}
	text, notes, _ := catalogOf(roles)
	absent, onlyListed := map[string]int{}, map[string]int{}
	for _, p := range all {
		isRandom := p.kind == "token" || p.kind == "hash"
		switch half := len(p.value) / 2; {
		case isRandom && (strings.Contains(text, p.value[:half]) || strings.Contains(text, p.value[half:])), strings.Contains(notes, p.value):
			t.Errorf("the %s in %q is readable", p.kind, files[p.path])
		case !strings.Contains(text, p.value):
			absent[p.kind]++
		case slices.Contains(listed, p.path):
			onlyListed[p.kind]++
		default:
			t.Errorf("the %s in %q is readable, and its file is not listed", p.kind, files[p.path])
		}
	}
	for _, kind := range slices.Sorted(maps.Keys(absent)) {
		t.Logf("%s: %d absent, %d in a listed file", kind, absent[kind], onlyListed[kind])
	}
}

func TestTheTemplatesOfAnApplicationPassLint(t *testing.T) {
	_, roles := proposed(t, machine(t, map[string]string{
		"/etc/site/page.html": "<h1>{{ title }}</h1>\n", "/etc/site/chart.yaml": "name: {{ .values.name }}\n", "/etc/site/other": "${value:port}\n",
		"/etc/cron.d/greet": "0 1 * * * root date '{{ title }}'\n",
	}), Declared{})
	text, _, _ := catalogOf(roles)
	expectAll(t, text, "source: page.html", "<h1>{{ title }}</h1>\n")
}
