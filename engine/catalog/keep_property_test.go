package catalog_test

import (
	"bytes"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"gyrum.ai/app/discover"
	"gyrum.ai/engine/catalog"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/manifest/document"
	"gyrum.ai/internal/manifest/schema"
	"gyrum.ai/internal/record/manualedit"
	"gyrum.ai/internal/util/seed"
)

// libraryValues has values for each role of the library, with two entries in every loop.
var libraryValues = map[string]string{
	"auto_updates": `{exclude: [linux-image, postgresql]}`,
	"caddy":        `{email: ann@example.org, sites: {a.example: {aliases: [www.a.example], root: /srv/first}, b.example: {proxy: "127.0.0.1:8000", extra: "header X-Tier gold"}}}`,
	"certbot":      `{agree_to_terms: true, email: ann@example.org, certificates: {a.example: {aliases: [www.a.example]}, b.example: {}}}`,
	"chrony":       `{sources: [server ntp1.example iburst, server ntp2.example iburst]}`,
	"compose":      `{apps: {blog: {file: "services: {web: {image: nginx}}\n", health: "http://127.0.0.1:8001/"}, wiki: {file: "services: {web: {image: caddy}}\n", health: "http://127.0.0.1:8002/"}}}`,
	"fail2ban":     `{ignore: [192.0.2.0/24, 198.51.100.7]}`,
	"nginx": `{http_extra: "gzip_comp_level 5;", sites: {a.example: {aliases: [www.a.example], root: /srv/first, extra: "client_max_body_size 8m;"},
      b.example: {proxy: "http://127.0.0.1:8000", certificate: /etc/ssl/b.pem, certificate_key: /etc/ssl/b.key}}}`,
	"node_exporter": `{arguments: --collector.systemd}`,
	"notify":        `{mail_to: [ann@example.org, bob@example.org]}`,
	"postgresql": `{settings: {work_mem: 8MB, max_connections: 50}, databases: {shop: {}},
      clients: [{network: 10.1.0.0/16, database: shop, user: postgres}, {network: 10.2.0.0/16, database: shop, user: postgres}]}`,
	"python_app": `{apps: {shop: {url: "https://git.example.org/shop.git", commit: "0123456789abcdef0123456789abcdef01234567", command: "gunicorn --workers 2 shop", migrate: "alembic upgrade head"},
      blog: {url: "https://git.example.org/blog.git", commit: "0123456789abcdef0123456789abcdef01234567", command: "gunicorn --workers 3 blog"}}}`,
	"restic": `{repository: /srv/restic, password: {secret_ref: "file:/etc/gyrum/secrets/restic"}, paths: [/srv/www, /home]}`,
	"sshd":   `{port: 2222, key: "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIJfkNV4OS33ImTXvorZr72q4v5XhVEQKfvqsxOEJ/XaR ann"}`,
}

// editedCatalogs returns a copy of the examples, and a catalog with one host for each role of the library.
func editedCatalogs(t *testing.T) []string {
	examples, library := t.TempDir(), t.TempDir()
	must(t, os.CopyFS(examples, os.DirFS("../../examples")))
	must(t, os.CopyFS(library, os.DirFS("../../app/author/starter/library")))
	for _, server := range []string{"mariadb", "postgresql"} { // gyrum role add lends their scripts
		must(t, os.CopyFS(library+"/host-roles/"+server+"_dumps", os.DirFS(library+"/host-roles/"+server)))
		must(t, os.CopyFS(library+"/host-roles/container_dumps", os.DirFS(library+"/host-roles/"+server)))
	}
	must(t, os.Mkdir(library+"/hosts", 0o755))
	roles, err := filepath.Glob(library + "/host-roles/*.yaml")
	must(t, err)
	for _, file := range roles {
		role := strings.TrimSuffix(filepath.Base(file), ".yaml")
		name, list := strings.ReplaceAll(role, "_", "-"), role
		if role == "certbot" {
			list = "nginx, certbot"
		}
		record := fmt.Sprintf("name: %s\nroles: [%s]\n", name, list)
		if values := libraryValues[role]; values != "" {
			record += fmt.Sprintf("values:\n  %s: %s\n", role, values)
		}
		must(t, os.WriteFile(library+"/hosts/"+name+".yaml", []byte(record), 0o644))
	}
	c, err := catalog.Open(library)
	must(t, err)
	defer c.Close()
	if found := c.Validate(); len(found) > 0 {
		t.Fatalf("libraryValues does not fit the library: %v", found)
	}
	return []string{examples, library}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// renderedResource is a resource with its content, which is nil unless it is a file.
type renderedResource struct {
	drift.Resource
	content []byte
}

// renderAll reads a catalog from disk, and returns the resources of each valid host.
func renderAll(t *testing.T, dir string) map[string]map[string]renderedResource {
	c, err := catalog.Open(dir)
	must(t, err)
	defer c.Close()
	hosts := map[string]map[string]renderedResource{}
	for _, name := range c.HostNames() {
		roles, _ := c.Effective(name)
		if slices.ContainsFunc(roles, func(role catalog.RoleUse) bool { return c.InCUE(role.Name) }) {
			continue
		}
		plan, _ := c.Host(name)
		if plan == nil {
			continue
		}
		hosts[name] = map[string]renderedResource{}
		for _, res := range plan.Resources {
			rendered := renderedResource{Resource: res}
			if res.Type == "file" && res.Content != nil {
				rendered.content, err = res.Content.Open()
				must(t, err)
			}
			hosts[name][res.ID] = rendered
		}
	}
	return hosts
}

// sample is a catalog on disk with what it renders.
type sample struct {
	dir   string
	hosts map[string]map[string]renderedResource
}

// keep asks for a patch, and checks the promises that hold for every patch by writing it to disk for a moment.
func (s sample) keep(t *testing.T, host string, edits []manualedit.Edit, roles ...string) *manualedit.Patch {
	c, err := catalog.Open(s.dir)
	must(t, err)
	defer c.Close()
	patch, err := c.Keep(manualedit.Request{Host: host, Edits: edits, Roles: roles, HasSecret: discover.HasSecret})
	must(t, err)
	if len(patch.Kept)+len(patch.Refused) != len(edits) || len(patch.Kept) == 0 && len(patch.Files) > 0 {
		t.Fatalf("%s: %d edits yield %+v", host, len(edits), patch)
	}

	for _, file := range patch.Files {
		must(t, os.WriteFile(filepath.Join(s.dir, file.Name), file.After, 0o644))
		defer func() { must(t, os.WriteFile(filepath.Join(s.dir, file.Name), file.Before, 0o644)) }()
		if strings.HasSuffix(file.Name, ".yaml") && !slices.Equal(yamlComments(file.Before), yamlComments(file.After)) {
			t.Errorf("%s lost a comment:\n%s", file.Name, file.After)
		}
	}
	after := renderAll(t, s.dir)
	for _, edit := range edits {
		if got := after[host][edit.Resource].content; slices.Contains(patch.Kept, edit.Resource) && !bytes.Equal(got, *edit.Content) {
			t.Errorf("%s of %s was kept, but renders\n%s\nin place of\n%s", edit.Resource, host, got, *edit.Content)
		}
	}
	for name, resources := range s.hosts {
		for id, before := range resources {
			isAnnounced := slices.ContainsFunc(patch.Effects, func(e manualedit.Effect) bool { return e.Host == name && e.Resource == id })
			isKept := name == host && slices.Contains(patch.Kept, id)
			if !bytes.Equal(before.View, after[name][id].View) && !isAnnounced && !isKept {
				t.Errorf("keeping %s of %s changes %s of %s unannounced", patch.Kept, host, id, name)
			}
		}
	}
	return patch
}

var topComment = regexp.MustCompile(`(?m)^ {0,4}#.*`)

// yamlComments returns the comments that are indented too little to be in the content of a resource.
func yamlComments(raw []byte) []string { return topComment.FindAllString(string(raw), -1) }

// quota counts the edits of one kind, and those that were kept.
type quota struct{ kept, all int }

func (q *quota) count(t *testing.T, isKept bool, what string, patch *manualedit.Patch) {
	q.all++
	if isKept {
		q.kept++
	} else {
		t.Logf("not kept: %s: %+v", what, patch.Refused)
	}
}

func (q *quota) require(t *testing.T, what string, least int) {
	t.Logf("%s: kept %d of %d", what, q.kept, q.all)
	if q.all < least || q.kept*10 < q.all*9 {
		t.Errorf("%s: kept %d of %d; want 90 %% of at least %d", what, q.kept, q.all, least)
	}
}

var editableWord = regexp.MustCompile(`[a-z]{2,}|[0-9]+`)

// otherWord replaces one word or number of a text.
func otherWord(random *rand.Rand, text string) string {
	words := editableWord.FindAllStringIndex(text, -1)
	if len(words) == 0 {
		return text
	}
	at := words[random.IntN(len(words))]
	word := []string{"alpha", "beta", "green", "zone"}[random.IntN(4)]
	if number, err := strconv.Atoi(text[at[0]:at[1]]); err == nil {
		word = strconv.Itoa(number + 1 + random.IntN(3))
	}
	return text[:at[0]] + word + text[at[1]:]
}

// valuePaths returns the paths of the strings and numbers below the keys named values.
func valuePaths(n *document.Node, path []string) (paths [][]string) {
	if (n.Kind == schema.String || n.Kind == schema.Int) && slices.Contains(path, "values") {
		return [][]string{path}
	}
	for i, item := range n.Items {
		paths = append(paths, valuePaths(item, append(slices.Clone(path), strconv.Itoa(i)))...)
	}
	for _, field := range n.Fields {
		paths = append(paths, valuePaths(field.Value, append(slices.Clone(path), field.Name))...)
	}
	return paths
}

// TestEditsInsideValuesAreKept makes each edit by changing a value wherever the catalog sets it, so it does not rely on the code under
// test to know where values are printed. The edit counts as kept only if nothing but the host's record changes.
func TestEditsInsideValuesAreKept(t *testing.T) {
	t.Parallel()
	if testing.Short() {
		t.Skip("its quota needs edits of most values")
	}
	random := seed.Rand(t)
	var q quota
	for _, dir := range editedCatalogs(t) {
		s := sample{dir, renderAll(t, dir)}
		files, err := filepath.Glob(dir + "/host*/*.yaml")
		must(t, err)
		for _, file := range append(files, dir+"/catalog.yaml") {
			raw, err := os.ReadFile(file)
			if err != nil {
				continue // the library has no catalog.yaml
			}
			root := document.Parse(&document.Report{}, raw)
			for _, path := range valuePaths(root, nil) {
				if !seed.Full() && random.IntN(3) == 0 {
					continue
				}
				old := root.At(path)
				value := &document.Node{Kind: old.Kind, Text: otherWord(random, old.Text)}
				changed, err := document.Update(raw, func(root *document.Node) error { return root.Put(path, value) })
				must(t, err)
				must(t, os.WriteFile(file, changed, 0o644))
				edited := renderAll(t, dir)
				must(t, os.WriteFile(file, raw, 0o644))

				for _, host := range slices.Sorted(maps.Keys(edited)) {
					edits := contentEdits(s.hosts[host], edited[host])
					if len(edits) == 0 {
						continue
					}
					patch := s.keep(t, host, edits)
					isInRecord := len(patch.Files) == 1 && patch.Files[0].Name == "hosts/"+host+".yaml"
					q.count(t, isInRecord && len(patch.Refused) == 0, fmt.Sprint(host, path), patch)
				}
			}
		}
	}
	q.require(t, "edits inside a value", 20)
}

// contentEdits returns the files whose contents differ, or nothing if the host has other resources.
func contentEdits(before, after map[string]renderedResource) (edits []manualedit.Edit) {
	ids := slices.Sorted(maps.Keys(before))
	if !slices.Equal(ids, slices.Sorted(maps.Keys(after))) {
		return nil
	}
	for _, id := range ids {
		if content := after[id].content; !bytes.Equal(before[id].content, content) {
			edits = append(edits, manualedit.Edit{Resource: id, Content: &content})
		}
	}
	return edits
}

// typedLines has ordinary lines, and lines with the syntax of templates, placeholders and YAML.
var typedLines = []string{
	"# raised during the incident", "timeout 30", "\tretries = 5;", "", "  indented: yes", "größe \"x\" 'y' \\z",
	`format {{.values.port}} {{- end}}`, "path ${value:port} $${host:name} ${each:key", "{% if x %} {", "trailing $ ",
}

// editOneLine adds, removes, changes or comments out one line.
func editOneLine(random *rand.Rand, content string) string {
	lines := slices.Collect(strings.Lines(content))
	i := random.IntN(len(lines))
	typed := typedLines[random.IntN(len(typedLines))]
	switch random.IntN(6) {
	case 0:
		lines[i] = typed + "\n" + lines[i]
	case 1:
		lines[i] += typed + "\n"
	case 2:
		lines[i] = ""
	case 3:
		lines[i] = "#" + lines[i]
	case 4:
		lines[i] = typed + "\n"
	default:
		lines[i] = otherWord(random, lines[i])
	}
	return strings.Join(lines, "")
}

// TestEditsOfOneLineAreKept edits every rendered file. Files with loops have no quota, but must also be kept exactly or refused.
func TestEditsOfOneLineAreKept(t *testing.T) {
	t.Parallel()
	if testing.Short() {
		t.Skip("its quotas need several edits of every rendered file")
	}
	random := seed.Rand(t)
	rounds := 3
	if seed.Full() {
		rounds = 25
	}
	var copied, rendered quota
	for _, dir := range editedCatalogs(t) {
		s := sample{dir, renderAll(t, dir)}
		for _, host := range slices.Sorted(maps.Keys(s.hosts)) {
			for _, id := range slices.Sorted(maps.Keys(s.hosts[host])) {
				res := s.hosts[host][id]
				for round := 0; round < rounds && len(res.content) > 0; round++ {
					content := []byte(editOneLine(random, string(res.content)))
					if bytes.Equal(content, res.content) || res.Content.Source != "" && round > 0 {
						continue
					}
					patch := s.keep(t, host, []manualedit.Edit{{Resource: id, Content: &content}}, res.Role)
					what := fmt.Sprintf("%s %s %q", host, id, manualedit.NewLines(string(res.content), string(content)))
					switch {
					case res.Content.Source != "":
						copied.count(t, len(patch.Kept) == 1, what, patch)
					case !hasLoop(t, dir, res):
						rendered.count(t, len(patch.Kept) == 1, what, patch)
					}
				}
			}
		}
	}
	copied.require(t, "edits of one line in copied files", 10)
	rendered.require(t, "edits of one line in rendered files without loops", 40)
}

// hasLoop reports whether the template of a resource has a loop.
func hasLoop(t *testing.T, dir string, res renderedResource) bool {
	raw, err := os.ReadFile(filepath.Join(dir, res.Pos.File))
	must(t, err)
	role := document.Parse(&document.Report{}, raw)
	name := role.At(role.Paths()[[2]int{res.Pos.Line, res.Pos.Column}]).Str("template")
	if name == "" {
		return false
	}
	template, err := os.ReadFile(filepath.Join(dir, "host-roles", res.Role, "files", name))
	must(t, err)
	return regexp.MustCompile(`\{\{-? *range `).Match(template)
}
