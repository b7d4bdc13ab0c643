package sharing

import (
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
)

func TestOnlyEqualRolesAreSharedWithoutAQuestion(t *testing.T) {
	const (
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
		"other requires": {
			files{"users": "resources: []", "web": "requires: [users]\n" + user},
			files{"users-b": user, "web-b": "requires: [users-b]\n" + user}, "users-b, web-b"},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t)
			write := func(host, version string, written files) (roles []string) {
				for _, name := range slices.Sorted(maps.Keys(written)) {
					f.put(pathOf(name), headed(name, version, written[name]))
					if !strings.Contains(name, "/") && name != "users-off" {
						roles = append(roles, name)
					}
				}
				f.put("hosts/"+host+".yaml", "name: "+host+"\nroles: ["+strings.Join(roles, ", ")+"]\n")
				return roles
			}
			write("a", "2", c.existing)
			added := write("b", "1", c.sent)

			offer, err := f.host("b", added...).Equal()
			f.must(err)
			f.must(offer.Write())

			f.contains("hosts/b.yaml", "roles: ["+c.want+"]")
			for name := range c.sent {
				role, _, _ := strings.Cut(name, "/")
				_, missing := os.Stat(f.dir + "/" + pathOf(name))
				if isKept := slices.Contains(strings.Split(c.want, ", "), role); isKept != (missing == nil) {
					t.Errorf("%v are shared, but %s: %v", offer.Merges, name, missing)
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
