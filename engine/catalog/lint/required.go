package lint

import (
	"bytes"
	"encoding/json"
	"path"
	"slices"
	"strings"

	"gopkg.in/yaml.v3"

	"gyrum.ai/engine/catalog"
	"gyrum.ai/internal/lazy"
)

// requiredRoles returns, for each host record that lacks required roles, the names of these roles.
func requiredRoles(c *catalog.Catalog) map[string][]string {
	missing := map[string][]string{}
	for _, host := range c.HostNames() {
		if roles := c.MissingRoles(host); len(roles) > 0 {
			missing[path.Join("hosts", host+".yaml")] = roles
		}
	}
	return missing
}

var (
	rolesInLine = lazy.Regexp(`(?m)(?:^roles|"roles"):[ \t]*\[([^\]#]*)\]`)
	rolesInList = lazy.Regexp(`(?m)^roles:[ \t]*(?:#.*)?\n(?:[ \t]*(?:#.*)?\n)*([ \t]*-[ \t]+).*\n(?:(?:[ \t]*(?:#.*)?\n)*[ \t]*-.*\n)*`)
)

// AddRoles adds names to the roles of a host record or of catalog.yaml, unless they are there. A catalog.yaml without the field stays as it
// is. The result is false if the field is written in a way that AddRoles cannot change.
func AddRoles(raw []byte, names []string) (changed []byte, ok bool) {
	var now struct{ Roles *[]string }
	if yaml.Unmarshal(raw, &now) != nil {
		return raw, false
	}
	if now.Roles == nil {
		return raw, true
	}
	missing := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return slices.Contains(*now.Roles, name) })
	changed = addRoles(raw, missing)
	return changed, len(missing) == 0 || string(changed) != string(raw)
}

// addRoles adds names to the roles of a host record, in the style of the list that is there. It returns the record unchanged if it is
// written in another way.
func addRoles(raw []byte, names []string) []byte {
	if len(names) == 0 {
		return raw
	}
	if lf, crlf := []byte("\n"), []byte("\r\n"); bytes.Contains(raw, crlf) && bytes.Count(raw, crlf) == bytes.Count(raw, lf) {
		return bytes.ReplaceAll(addRoles(bytes.ReplaceAll(raw, crlf, lf), names), lf, crlf)
	}
	var fixed []byte
	if at := rolesInLine().FindSubmatchIndex(raw); at != nil {
		list := strings.TrimRight(string(raw[at[2]:at[3]]), ", \t\n")
		if list != "" {
			list += ", "
		}
		added := strings.Join(names, ", ")
		if json.Valid(raw) { // other programs may read such a record, so it must stay JSON
			added = `"` + strings.Join(names, `", "`) + `"`
		}
		fixed = slices.Concat(raw[:at[2]], []byte(list+added), raw[at[3]:])
	} else if at := rolesInList().FindSubmatchIndex(raw); at != nil {
		item := string(raw[at[2]:at[3]])
		fixed = slices.Concat(raw[:at[1]], []byte(item+strings.Join(names, "\n"+item)+"\n"), raw[at[1]:])
	}
	var before, after struct{ Roles []string }
	if yaml.Unmarshal(raw, &before) != nil || yaml.Unmarshal(fixed, &after) != nil || !slices.Equal(after.Roles, append(before.Roles, names...)) {
		return raw
	}
	return fixed
}
