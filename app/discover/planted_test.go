package discover

import (
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"gyrum.ai/app/discover/role"
	"gyrum.ai/internal/manifest/placeholder"
	"gyrum.ai/internal/util/seed"
)

func drawn(r *rand.Rand, alphabet string, length int) string {
	text := make([]byte, length)
	for i := range text {
		text[i] = alphabet[r.IntN(len(alphabet))]
	}
	return string(text)
}

// randomSecrets returns a token and a password hash.
func randomSecrets(r *rand.Rand) []string {
	const lettersAndDigits = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"
	sum := sha256.Sum256([]byte(drawn(r, lettersAndDigits, 20)))
	encoded := base64.StdEncoding.EncodeToString(sum[:])
	tokens := []string{fmt.Sprintf("%x", sum[:16]), encoded, drawn(r, lettersAndDigits, 32)}
	hash := "$6$" + drawn(r, lettersAndDigits, 16) + "$" + drawn(r, lettersAndDigits+"./", 86)
	return []string{tokens[r.IntN(len(tokens))], hash}
}

// plantedSyntaxes has the text of a file by its extension. NAME is the name of a setting, and VALUE the secret.
var plantedSyntaxes = map[string]string{
	"ini": "[main]\nNAME = VALUE\n", "yaml": "main:\n  NAME: 'VALUE'\n", "json": `{"port": 1, "NAME": "VALUE"}`, "toml": "NAME = \"VALUE\"\n",
	"env": "PORT=1\nNAME='VALUE'\n", "xml": "<main><NAME>VALUE</NAME></main>\n", "conf": "main {\n  NAME \"VALUE\";\n}\n",
	"php": "<?php\n$config['NAME'] = 'VALUE';\n", "py": "connect(host='db', NAME='VALUE')\n", "sh": "#!/bin/sh\nupload --NAME 'VALUE' /srv\n",
	"yml": "command: [upload, \"--NAME\", \"VALUE\"]\n", "lua": "NAME = \"VALUE\"\n", "txt": "ann:VALUE\n", "cfg": "port = 1\n# the NAME was VALUE\n",
}

// plantedFormats has private files by path. WORDS is a secret that reads like words, and WORD a single one.
var plantedFormats = map[string]string{
	"/etc/site/repo.txt":       "WORDS\n",
	"/etc/site/phrase":         "WORD WORD WORD",
	"/etc/nut/upsmon.conf":     "MONITOR ups@localhost 1 upsmon WORD primary\n",
	"/etc/site/mail.env":       "DB_PASSWORD=Vb8Nq3Zk7Lw2Xt5R\nIMAP_LOGIN=support@example.org:WORD\n",
	"/etc/site/tokens":         "WORDS 7be01d4c554f9c2a\n",
	"/etc/site/tokens.yaml":    "clients:\n  WORDS: 4f9c2a7be01d4c55\n",
	"/etc/site/props.xml":      "<entry name=\"pw\"\n  value=\"WORD\"/>\n",
	"/etc/site/block.yaml":     "password: |\n  WORDS\n",
	"/etc/site/latin1.conf":    "caf\xe9 WORD\n",
	"/etc/site/binary.db":      "\x00\x01WORD\x00",
	"/etc/site/windows.ini":    "[a]\r\nlogin=WORD\r\n",
	"/etc/site/policy.xml":     "<policy community=\"WORD\"/>\n",
	"/etc/smtpd.conf":          "table relays { WORD }\n",
	"/etc/snmp/snmpd.conf":     "rocommunity WORD\n",
	"/etc/ppp/chap-secrets":    "ann * WORD *\n",
	"/etc/wireguard/wg0.conf":  "[Interface]\n# WORDS\nPostUp = iptables -A INPUT -j DROP\n",
	"/etc/apt/auth.conf.d/a":   "machine example.org login WORD\n",
	"/etc/cron.d/report":       "# Managed by gyrum.\n0 2 * * * root report WORD\n",
	"/etc/sysctl.d/90-a.conf":  "kernel.domainname = WORD\n",
	"/etc/fstab":               "//nas/share /mnt/share cifs user=ann,key=WORD 0 0\n",
	"/usr/local/bin/open-port": "#!/bin/sh\niptables -A INPUT -j DROP\nknock WORD\n",
	"/etc/nginx/nginx.conf":    "port 2\nrelay WORD\n" + strings.Repeat("# An option.\n", minEditedLines),
	"/srv/app/main.py":         "login('ann', 'WORD')\n",

	"/etc/systemd/system/app.service": "[Unit]\nDescription=WORD\n" +
		"[Service]\nWorkingDirectory=/srv/app\nExecStart=/bin/app WORD\n",
}

// plantWords returns the files with ordinary words in place of each WORD, WORDS and VALUE, and those words.
func plantWords(r *rand.Rand) (files map[string]string, words []string) {
	words = strings.Fields("marmalade walrus tundra pickle greenteapot wanderlust candle harbour meadow kettle")
	word := func() string { return words[r.IntN(len(words))] }

	formats := maps.Clone(plantedFormats)
	for extension, text := range plantedSyntaxes {
		for _, name := range []string{"password", "upstream"} {
			fill := strings.NewReplacer("NAME", name, "VALUE", "WORD WORDS")
			formats["/etc/planted/"+name+"."+extension] = fill.Replace(text)
		}
	}

	files = map[string]string{}
	for _, path := range slices.Sorted(maps.Keys(formats)) {
		files[path] = strings.NewReplacer("WORDS", word()+"-"+word(), "WORD", word()).Replace(formats[path])
	}
	return files, words
}

func TestNoWordOfAPrivateFileIsReadable(t *testing.T) {
	for name, hide := range map[string]func(t *testing.T, h Host, path string){
		"0600":              makePrivate,
		"0640":              func(t *testing.T, h Host, path string) { chmod(t, h, path, 0o640) },
		"all but the group": func(t *testing.T, h Host, path string) { chmod(t, h, path, 0o604) },
		"its directory":     func(t *testing.T, h Host, path string) { chmod(t, h, filepath.Dir(path), 0o750) },
		"an ACL":            denyOneUser,
	} {
		t.Run(name, func(t *testing.T) {
			files, words := plantWords(seed.Rand(t))
			h := machine(t, files)
			writeFile(t, h, "/proc/sys/kernel/domainname", "")
			for path := range files {
				hide(t, h, path)
			}
			m := readMachine(t, h)
			ship(t, m, "port 1\n"+strings.Repeat("# An option.\n", minEditedLines))

			s := adoptAll(t, m, Declared{})
			text, notes, secrets := catalogOf(s.Roles)
			readable := fmt.Sprint(text, notes, s.Omitted, slices.Collect(maps.Keys(secrets)))
			for line := range strings.Lines(readable) {
				if slices.ContainsFunc(words, func(word string) bool { return strings.Contains(line, word) }) {
					t.Errorf("readable: %s", line)
				}
			}

			for path, want := range files {
				got := writtenBy(t, s.Roles, path)
				if got != want && path != "/etc/fstab" { // adopt only lists that
					t.Errorf("%s would get %q in place of %q", path, got, want)
				}
			}
		})
	}
}

func chmod(t *testing.T, h Host, path string, mode os.FileMode) {
	t.Helper()
	if err := os.Chmod(h.path(path), mode); err != nil {
		t.Fatal(err)
	}
}

func writeFile(t *testing.T, h Host, path, text string) {
	t.Helper()
	err := errors.Join(os.MkdirAll(filepath.Dir(h.path(path)), 0o755), os.WriteFile(h.path(path), []byte(text), 0o644))
	if err != nil {
		t.Fatal(err)
	}
}

func denyOneUser(t *testing.T, h Host, path string) {
	t.Helper()
	if _, err := exec.LookPath("setfacl"); err != nil {
		t.Skip("needs setfacl")
	}
	if out, err := exec.Command("setfacl", "-m", "u:4321:---", h.path(path)).CombinedOutput(); err != nil {
		t.Skipf("this file system has no ACLs: %s", out)
	}
}

// writtenBy returns the content that some roles would give a file, with its secrets.
func writtenBy(t *testing.T, roles []*Role, path string) string {
	t.Helper()
	for _, r := range roles {
		at := slices.IndexFunc(r.Resources, func(x Resource) bool { return x.Type == "file" && x.Name() == path })
		if at < 0 {
			continue
		}
		x := r.Resources[at]
		valueOf := func(ref any) string { return string(r.Secrets[strings.TrimPrefix(ref.(role.SecretRef).Ref, "file:")]) }

		text := x.Text("content") + string(r.Files[x.Text("source")])
		if ref, isSecret := x.Value("content").(role.SecretRef); isSecret {
			text = valueOf(ref)
		}
		refs, expands := x.Value("secrets").(map[string]any)
		if !expands {
			return text
		}

		values := map[string]string{}
		for name, ref := range refs {
			values[name] = valueOf(ref)
		}
		return must(placeholder.Expand(text, values, ""))
	}
	return ""
}

func TestPrivateRulesStayText(t *testing.T) {
	files := map[string]string{
		"/etc/sudoers.d/ann":                  "ann ALL=(ALL) ALL\n",
		"/etc/ssh/sshd_config.d/10-port.conf": "Port 2222\n",
		"/etc/postgresql/15/main/pg_hba.conf": "local all all peer\n",
		"/etc/iptables/rules.v4":              "*filter\nCOMMIT\n",
		"/etc/mine.nft":                       "table inet mine {\n}\n",
		"/usr/local/bin/close":                "#!/bin/sh\niptables -F\niptables -A INPUT -j DROP\n",
		"/var/spool/cron/crontabs/root":       "0 2 * * * date\n",
	}
	h := machine(t, files)
	for path := range files {
		makePrivate(t, h, path)
	}

	roles := adoptAll(t, readMachine(t, h), Declared{}).Roles
	for _, r := range roles {
		if encrypted := r.EncryptedFiles(); len(encrypted) > 0 {
			t.Errorf("encrypted: %v", encrypted)
		}
	}
	for path, want := range files {
		if got := writtenBy(t, roles, path); got != want {
			t.Errorf("%s would get %q", path, got)
		}
	}
}

func TestAPasswordHasOneSecretInEncryptedAndPublicFiles(t *testing.T) {
	h := machine(t, map[string]string{
		"/etc/site/public.conf": "password = k3Jd8sQm\n",
		"/etc/site/private.ini": "login k3Jd8sQm\n",
		"/etc/site/block.yaml":  "password: |\n  k3Jd8sQm\n",
		"/etc/site/password":    "k3Jd8sQm\n",
	})
	makePrivate(t, h, "/etc/site/private.ini")
	makePrivate(t, h, "/etc/site/password")

	text, _, secrets := catalogOf(adoptAll(t, readMachine(t, h), Declared{}).Roles)
	for name, value := range secrets {
		if strings.Contains(value, "k3Jd8sQm") && name != "system-password" {
			t.Errorf("a rotation would miss %s: %q", name, value)
		}
	}
	expectAll(t, text, "source: password\n", "source: public.conf\n")
	expectAll(t, text, "system-password\"}\n    mode: \"0644\"\n")
}

// TestARandomSecretIsAbsent plants tokens and hashes in world-readable files.
func TestARandomSecretIsAbsent(t *testing.T) {
	r := seed.Rand(t)
	files, values := map[string]string{}, map[string]string{}
	for _, extension := range slices.Sorted(maps.Keys(plantedSyntaxes)) {
		for _, value := range randomSecrets(r) {
			path := fmt.Sprintf("/etc/planted/%d.%s", len(files), extension)
			files[path] = strings.NewReplacer("NAME", "upstream", "VALUE", value).Replace(plantedSyntaxes[extension])
			values[path] = value
		}
	}

	text, notes, _ := catalogOf(adoptAll(t, readMachine(t, machine(t, files)), Declared{}).Roles)
	for path, value := range values {
		half := len(value) / 2
		if strings.Contains(text+notes, value[:half]) || strings.Contains(text+notes, value[half:]) {
			t.Errorf("the secret in %q is readable", files[path])
		}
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
