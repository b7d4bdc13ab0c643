package compose

import (
	"path"
	"slices"
	"strings"
	"testing"
)

func load(t testing.TB, o Options, files map[string]string) *Definition {
	t.Helper()
	d, err := Load("/opt/My Shop", o, func(p string) ([]byte, error) {
		text, exists := files[strings.TrimPrefix(p, "/opt/My Shop/")]
		if !exists {
			return nil, nil
		}
		return []byte(text), nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return d
}

func relative(paths []string) string {
	return strings.ReplaceAll(strings.Join(paths, " "), "/opt/My Shop/", "")
}

func TestFilesAndNamesAreThoseOfCompose(t *testing.T) {
	for _, c := range []struct {
		options              Options
		files                map[string]string
		used, name, isAbsent string
	}{
		{Options{}, nil, "compose.yaml", "myshop", "compose.yaml"},
		{Options{}, map[string]string{"docker-compose.yml": "", "docker-compose.override.yml": "name: b"}, "docker-compose.yml docker-compose.override.yml", "b", ""},
		{Options{}, map[string]string{"compose.yaml": "name: a-${STAGE:-test}", "docker-compose.yml": "name: b"}, "compose.yaml", "a-test", ""},
		{Options{}, map[string]string{".env": "COMPOSE_FILE=a.yml:/b.yml\nCOMPOSE_PROJECT_NAME=c", "a.yml": "name: a"}, "a.yml /b.yml", "c", "/b.yml"},
		{Options{Files: []string{"x/a.yml"}, EnvFile: "/e"}, map[string]string{"x/a.yml": "name: $N", "/e": "N=e", ".env": "N=n", "compose.override.yml": ""}, "x/a.yml", "e", ""},
		{Options{Exports: "/e"}, map[string]string{"compose.yaml": "name: $N-$M", "/e": "N=e", ".env": "M=m$N\nN=n"}, "compose.yaml", "e-me", ""},
	} {
		d := load(t, c.options, c.files)
		if relative(d.Files) != c.used || d.DefaultName != c.name || relative([]string{d.Missing}) != c.isAbsent {
			t.Errorf("%v: %+v", c.files, d)
		}
	}
}

const richFile = `
x-common: &common {env_file: common.env, restart: "no"}
include: [lib/cache.yml]
services:
  web:
    <<: *common
    ports: !override [80]
    volumes: ["./a.conf:/a:ro", "data:/data", /anonymous, {type: bind, source: "${CONF}/b.conf", target: /b}]
    depends_on: {db: {condition: service_healthy}, migrate: {condition: service_completed_successfully}}
  db:
    env_file: [db.env, {path: ../optional.env, required: false}]
    extends: {file: lib/base.yml, service: base}
  migrate: {build: {context: app, dockerfile: Job}, deploy: {replicas: 2}}
  shell: {profiles: [debug]}
secrets: {token: {file: ./token}, outer: {external: true}}
`

func TestEveryFileThatAProjectReadsIsFound(t *testing.T) {
	d := load(t, Options{Files: []string{"c.yml"}}, map[string]string{"c.yml": richFile, ".env": "CONF=/etc/shop",
		"lib/cache.yml": "services: {cache: {env_file: cache.env}}", "lib/base.yml": "services: {base: {volumes: [./base.conf:/c]}, unused: {}}"})
	for _, c := range [][2]string{
		{relative(d.Sources), ".env c.yml common.env db.env lib/.env lib/base.yml lib/cache.env lib/cache.yml /opt/optional.env"},
		{relative(d.Mounted), "/etc/shop/b.conf a.conf lib/base.conf token"},
		{relative(d.serviceNames()), "cache db migrate shell web"},
		{relative([]string{d.Services["migrate"].Build.Context, d.Services["migrate"].Build.Dockerfile}), "app Job"},
	} {
		if c[0] != c[1] {
			t.Errorf("got %s, want %s", c[0], c[1])
		}
	}
	if d.IsPartial || d.isActive("shell") || !d.Services["db"].Serves || !d.Services["migrate"].MayEnd || !d.Services["migrate"].IsScaled {
		t.Errorf("%+v", d)
	}
}

func TestUnknownPartsAreNoted(t *testing.T) {
	for _, text := range []string{"services: [", "include: [oci://127.0.0.1:5000/a]", "include: [missing.yml]", "include: [compose.yaml, compose.yaml]",
		"services: {a: {extends: a}}"} {
		if !load(t, Options{}, map[string]string{"compose.yaml": text}).IsPartial {
			t.Errorf("%s counts as complete", text)
		}
	}
}

func TestVariables(t *testing.T) {
	v := variables{}
	v.add("# A=0\nexport A=1 # note\r\nB='$A #'\nC=\"${A}\nx\"\nEMPTY=\nD = a#b\n")
	for text, want := range map[string]string{"$A${B}": "1$A #", "$C": "1\nx", "$$A $D": "$A a#b", "${EMPTY:-x}${EMPTY-y}${N-${A}}": "x1", "${A:+x}${N:+y}${A:?z}": "x1"} {
		if got := v.expand(text); got != want {
			t.Errorf("%s: got %q, want %q", text, got, want)
		}
	}
}

func FuzzLoad(f *testing.F) {
	f.Add(richFile, "CONF=${A:-/etc}\nA='x'")
	f.Fuzz(func(t *testing.T, file, env string) {
		d := load(t, Options{}, map[string]string{"compose.yaml": file, ".env": env})
		for _, p := range slices.Concat(d.Sources, d.Mounted, d.Files) {
			if !path.IsAbs(p) || p != path.Clean(p) {
				t.Errorf("%q is not a clean, absolute path", p)
			}
		}
	})
}
