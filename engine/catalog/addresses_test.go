package catalog_test

import (
	"fmt"
	"maps"
	"path/filepath"
	"strings"
	"testing"

	"gyrum.ai/engine/catalog/testdata/fixture"
	"gyrum.ai/internal/record/manualedit"
)

const (
	ofMail        = "{addresses_of: {role: mail}}"
	mailAddresses = `["192.0.2.1","2001:db8::2"]`
)

// mailHosts returns a catalog with two mail hosts, and a host t whose role prints its value a.
func mailHosts(usual, constraints string, more map[string]string) map[string]string {
	files := map[string]string{
		"host-roles/mail.yaml": "role: mail\nversion: 1\nresources: []\n",
		"host-roles/idle.yaml": "role: idle\nversion: 1\nresources: []\n",
		"host-roles/r.yaml": fmt.Sprintf("role: r\nversion: 1\nvalues: {a: %s}\nconstraints: {%s}\nresources:\n%s\n",
			usual, constraints, templated),
		"host-roles/r/files/a.tmpl": "{{toJson .values.a}}",
		"hosts/m1.yaml":             "name: m1\nroles: [mail]\naddress: 192.0.2.1\nlabels: {site: fra, rack: '1'}\n",
		"hosts/m2.yaml":             "name: m2\nroles: [mail]\naddress: '2001:db8::2'\nlabels: {site: ams}\n",
		"hosts/t.yaml":              recordOfT(""),
	}
	maps.Copy(files, more)
	return files
}

func recordOfT(values string) string {
	return "name: t\nroles: [r]\nlabels: {home: ams}\nvalues: {r: {" + values + "}}\n"
}

func groupWith(values string) string { return "groups:\n- where: {}\n  values: {" + values + "}\n" }

// inEachLayer returns the catalogs that have a value in the record, in a group, and as the default,
// by the file that has it.
func inEachLayer(usual, constraints, value string, more map[string]string) map[string]map[string]string {
	inRecord, inGroup := mailHosts(usual, constraints, more), mailHosts(usual, constraints, more)
	inRecord["hosts/t.yaml"] = recordOfT("a: " + value)
	inGroup["catalog.yaml"] = groupWith("r: {a: " + value + "}")
	return map[string]map[string]string{
		"hosts/t.yaml": inRecord, "catalog.yaml": inGroup, "host-roles/r.yaml": mailHosts(value, constraints, more),
	}
}

func TestAValueCanBeTheAddressesOfHosts(t *testing.T) {
	for _, c := range []struct{ usual, constraints, value, want string }{
		{"[]", "a: {restricts: true, min_length: 2}, a.*: {kind: network}", ofMail, mailAddresses},
		{"~", "", ofMail, mailAddresses},
		{"[]", "", "[x, " + ofMail + ", z]", `["x","192.0.2.1","2001:db8::2","z"]`},
		{"[]", "", "{addresses_of: {role: mail, labels: {site: fra}, optional: true}}", `["192.0.2.1"]`},
		{"[]", "", "{addresses_of: {labels: {rack: 1}}}", `["192.0.2.1"]`},
		{"[]", "", "{addresses_of: {labels: {site: '${host:labels.home}'}}}", `["2001:db8::2"]`},
		{`{"*": {from: []}}`, "", "{b: {from: " + ofMail + "}}", `{"b":{"from":` + mailAddresses + "}}"},
		{"{}", "", "{b: [{from: " + ofMail + "}]}", `{"b":[{"from":` + mailAddresses + "}]}"},
		{"[]", "a: {fields: {port: 25, from: []}}", "[{port: '80', from: " + ofMail + "}]",
			`[{"from":` + mailAddresses + `,"port":80}]`},
	} {
		for layer, files := range inEachLayer(c.usual, c.constraints, c.value, nil) {
			if layer == "host-roles/r.yaml" { // a default is not converted
				files[layer] = strings.Replace(files[layer], "'80'", "80", 1)
			}
			t.Run(layer+" "+c.value, func(t *testing.T) {
				plan := fixture.Plan(t, fixture.NewCatalog(t, files))
				if got := plan.Resources[0].Text("content"); got != c.want {
					t.Errorf("got %s, want %s", got, c.want)
				}

				// Over SSH and from a hub, the host gets the result, and no other record.
				sent := sentPart(t, plan)
				if fixture.Plan(t, fixture.NewCatalog(t, sent)).Digest != plan.Digest || sent["hosts/m1.yaml"] != "" {
					t.Errorf("the host is sent %v", sent)
				}
			})
		}
	}
}

// The rules that keep a list of addresses from becoming empty, or shorter than it is meant to be.
func TestAddressesAreNeverLeftOut(t *testing.T) {
	secondHost := func(address string) map[string]string {
		return map[string]string{"hosts/m2.yaml": "name: m2\nroles: [mail]\n" + address + "\n"}
	}
	for _, c := range []struct {
		value string
		more  map[string]string
		want  string
	}{
		{"{addresses_of: {role: idle}}", nil, "no host has the role idle"},
		{"{addresses_of: {role: idle, optional: true}}", nil, "no host has the role idle…it cannot be optional"},
		{"[192.0.2.9, {addresses_of: {labels: {site: fr}}}]", nil, "no host has the label site=fr"},
		{ofMail, secondHost(""), "the selected host m2 has no address…hosts/m2.yaml"},
		{"{addresses_of: {role: mial}}", nil, "there is no role mial…did you mean mail?"},
		{"{addresses_of: {labels: {site: '${host:labels.none}'}}}", nil, "no host has the label site=${host:"},
		{"{addresses_of: ~}", nil, "this takes a selection"},
		{"{addresses_of: mail}", nil, "this takes a selection…write {addresses_of: {role: NAME"},
		{"{addresses_of: {role: mail}, labels: {site: fra}}", nil, "has no field beside it"},
		{"{addresses_of: {rol: mail}}", nil, "did you mean role?"},
		{"{addresses_of: {role: ''}}", nil, "the role is empty"},
		{"{addresses_of: {role: ~}}", nil, "addresses_of.role"},
		{"{addresses_of: {role: [mail, idle]}}", nil, "addresses_of.role"},
		{"{addresses_of: {role: mail, labels: ~}}", nil, "addresses_of.labels"},
		{"{addresses_of: {labels: {site: ~}}}", nil, "addresses_of.labels.site"},
	} {
		for layer, files := range inEachLayer("[]", "a: {optional: true}", c.value, c.more) {
			t.Run(layer+" "+c.value, func(t *testing.T) {
				wantOneError(t, fixture.NewCatalog(t, files), layer+":…"+c.want)
			})
		}
	}

	for address, want := range map[string]string{
		"mail.example":      "…the address mail.example of a selected host is not allowed",
		"192.0.2.2:22":      "hosts/m2.yaml:3:…without a port",
		"root@192.0.2.2":    "hosts/m2.yaml:3:",
		"'[2001:db8::2]:2'": "hosts/m2.yaml:3:",
		"192.0.2.0/24":      "hosts/m2.yaml:3:",
	} {
		for layer, files := range inEachLayer("[]", "a.*: {kind: network}", ofMail, secondHost("address: "+address)) {
			t.Run(layer+" "+address, func(t *testing.T) {
				plan, found := fixture.Open(t, fixture.NewCatalog(t, files)).Host("t")
				if plan != nil || len(found) != 1 {
					t.Fatalf("the errors are %q", fixture.Lines(found))
				}
				for part := range strings.SplitSeq(want, "…") {
					if !strings.Contains(found[0].String(), part) {
						t.Errorf("got %s, want %s", found[0], want)
					}
				}
			})
		}
	}
}

func TestASelectionOfAddressesReplacesAWeakerOne(t *testing.T) {
	const empty = "{addresses_of: {role: idle, labels: {site: fra}}}"
	files := mailHosts(empty, "", map[string]string{
		"catalog.yaml": groupWith("r: {a: " + empty + "}"),
		"hosts/t.yaml": recordOfT("a: " + ofMail),
	})
	if got := fixture.Plan(t, fixture.NewCatalog(t, files)).Resources[0].Text("content"); got != mailAddresses {
		t.Errorf("got %s", got)
	}
}

func TestASharedValueCanBeAddresses(t *testing.T) {
	for usual, values := range map[string]string{"[]": "host: {mail: " + ofMail + "}", ofMail: ""} {
		files := mailHosts("'${host:values.mail}'", "", map[string]string{
			"host-roles/host.yaml": "role: host\nversion: 1\nvalues: {mail: " + usual + "}\nresources: []\n",
			"catalog.yaml":         groupWith(values),
		})
		if got := fixture.Plan(t, fixture.NewCatalog(t, files)).Resources[0].Text("content"); got != mailAddresses {
			t.Errorf("with the default %s: got %s", usual, got)
		}

		files["hosts/m2.yaml"] = "name: m2\nroles: [mail]\n"
		plan, found := fixture.Open(t, fixture.NewCatalog(t, files)).Host("t")
		if plan != nil || !strings.Contains(fmt.Sprint(found), "m2 has no address") {
			t.Errorf("with the default %s: the errors are %q", usual, fixture.Lines(found))
		}
	}
}

func TestARoleInCUETakesNoAddresses(t *testing.T) {
	files := mailHosts("[]", "", map[string]string{
		"host-roles/c.cue": "package c\n",
		"hosts/t.yaml":     "name: t\nroles: []\nvalues: {c: {a: " + ofMail + "}}\n",
	})
	plan, found := fixture.Open(t, fixture.NewCatalog(t, files)).Host("t")
	if plan != nil || !strings.Contains(fmt.Sprint(found), "gyrum.#Hosts") {
		t.Errorf("the errors are %q", fixture.Lines(found))
	}
}

func TestANewSelectedHostChangesTheDigestAndTheRevision(t *testing.T) {
	for layer, files := range inEachLayer("[]", "", ofMail, nil) {
		c := checkout{t, fixture.NewCatalog(t, files)}
		c.git("init", "-q")
		c.git("add", ".")
		c.git("commit", "-qm", "x")
		head, before := c.git("rev-parse", "HEAD"), fixture.Plan(t, c.dir).Digest
		c.want(layer, head, -1)

		fixture.Write(t, filepath.Join(c.dir, "hosts/m3.yaml"), "name: m3\nroles: [mail]\naddress: 192.0.2.3\n")
		c.want(layer, head+"+dirty", -1)
		if fixture.Plan(t, c.dir).Digest == before {
			t.Errorf("%s: the digest has not changed", layer)
		}
	}
}

func TestAnEditOfSelectedAddressesIsRefused(t *testing.T) {
	template := map[string]string{"host-roles/r/files/a.tmpl": "{{range .values.a}}allow {{.}}\n{{end}}"}
	for layer, files := range inEachLayer("[]", "", ofMail, template) {
		for _, edited := range []string{
			"allow 192.0.2.9\nallow 2001:db8::2\n",
			"allow 192.0.2.1\n",
		} {
			patch, err := fixture.Open(t, fixture.NewCatalog(t, files)).Keep(manualedit.Request{Host: "t",
				Edits: []manualedit.Edit{contentEdit("/a", edited)}, HasSecret: func([]byte) bool { return false }})
			must(t, err)
			if len(patch.Refused) != 1 || len(patch.Files) > 0 {
				t.Errorf("%s, %q: the patch is %s", layer, edited, patch.Files)
			}
		}
	}
}
