package remote

import (
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"gyrum.ai/engine"
	"gyrum.ai/plugins"
)

func TestAnAdoptedHostSharesOnlyWhatItHasSent(t *testing.T) {
	store, err := engine.OpenPlugins(plugins.Modules(), "", nil)
	if err != nil {
		t.Fatal(err)
	}
	defer store.Close()

	const (
		record = "name: b\nroles: []\n"
		user   = "resources: [{type: user, name: ann}]\n"
		site   = "resources: [{type: file, path: /x, source: site}]\n"
		secret = `resources: [{type: file, path: /x, mode: "0600", content: {secret_ref: "file:/root/x"}}]` + "\n"
		named  = "values: {}\nresources: [{type: hostname, name: \"${host:name}\"}]\n"
		valued = "values: {text: x}\nresources: [{type: file, path: /x, content: \"${value:text}\"}]\n"
		peers  = "values: {}\nselections: {all: {role: web}}\n" + user
	)
	type files = map[string]string
	for name, c := range map[string]struct {
		existing, sent files
		want           string
	}{
		"equal":         {files{"users": user}, files{"users-b": user}, "users"},
		"a third host":  {files{"users": "resources: []", "users-c": user}, files{"users-b": user}, "users-c"},
		"another stem":  {files{"tools": user}, files{"users-b": user}, "users-b"},
		"placeholders":  {files{"hostname": named}, files{"hostname-b": named}, "hostname"},
		"secrets":       {files{"web": secret}, files{"web-b": secret}, "web-b"},
		"values":        {files{"web": valued}, files{"web-b": valued}, "web-b"},
		"selections":    {files{"users": peers}, files{"users-b": peers, "web": user}, "users-b, web"},
		"edited":        {files{"users": strings.Replace(user, "ann", "bob", 1)}, files{"users-b": user}, "users-b"},
		"shared once":   {files{"users": user}, files{"users-b": user, "users-b-2": user}, "users, users-b-2"},
		"not shareable": {files{"users-off": user}, files{"users-b": user}, "users-b"},
		"another layout": {
			files{"users": "description: People.\nresources:\n  # Ann\n  - name: ann\n    type: user\n"},
			files{"users-b": user}, "users"},
		"a chain": {
			files{"users": user, "web": "requires: [users]\n" + site, "web/files/site": "1"},
			files{"users-b": user, "web-b": "requires: [users-b]\n" + site, "web-b/files/site": "1"}, "users, web"},
		"another file": {
			files{"users": user, "web": "requires: [users]\n" + site, "web/files/site": "1"},
			files{"users-b": user, "web-b": "requires: [users-b]\n" + site, "web-b/files/site": "2"}, "users, web-b"},
		"a further file": {
			files{"web": site, "web/files/site": "1", "web/files/more": "2"},
			files{"web-b": site, "web-b/files/site": "1"}, "web-b"},
		"other requires": {
			files{"users": "resources: []", "web": "requires: [users]\n" + user},
			files{"users-b": user, "web-b": "requires: [users-b]\n" + user}, "users-b, web-b"},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			put(t, dir+"/hosts/b.yaml", record)
			r := Request{Host: "b", Files: map[string][]byte{"hosts/b.yaml": []byte(record)}}
			r.Shareable = map[string][]string{}
			for name, text := range c.existing {
				put(t, dir+"/"+pathOf(name), headed(name, "2", text))
				r.TakenRoles = append(r.TakenRoles, name)
				r.Shareable[name] = []string{"a"}
			}
			delete(r.Shareable, "users-off")
			reply := &Reply{Written: map[string][]byte{}, RoleOrder: slices.Sorted(maps.Keys(c.sent))}
			for name, text := range c.sent {
				reply.Written[pathOf(name)] = []byte(headed(name, "1", text))
			}

			shared, err := StoreAdopted(dir, r, reply, store, nil)
			if err != nil {
				t.Fatal(err)
			}

			got, _ := os.ReadFile(dir + "/hosts/b.yaml")
			if !strings.Contains(string(got), "roles: ["+c.want+"]") {
				t.Errorf("the record is %s", got)
			}
			for name := range c.sent {
				role, _, _ := strings.Cut(name, "/")
				_, missing := os.Stat(dir + "/" + pathOf(name))
				if (missing != nil) != (shared[role] != "") {
					t.Errorf("%v are shared, but %s: %v", shared, name, missing)
				}
			}
		})
	}
}

// pathOf returns the path of a role's manifest, or of a file such as web/files/site.
func pathOf(name string) string {
	if strings.Contains(name, "/") {
		return "host-roles/" + name
	}
	return "host-roles/" + name + ".yaml"
}

// headed completes the manifest of a role, and leaves a file as it is.
func headed(name, version, text string) string {
	if strings.Contains(name, "/") {
		return text
	}
	return "role: " + name + "\nversion: " + version + "\n" + text
}
