package gyrum

import (
	"encoding/json"
	"list"
	"path"
	"regexp"
	"strconv"
	"strings"
	"text/template"
)

// All files of a catalog by their paths. Each file is validated by its definition, and the rules R1 to R13 validate the links
// between the files. Each rule is a field, such as R1, which has the mistakes by file; so the path of an error names the rule and
// the file. The rules search the files themselves, and texts made from them. Disjunctions over the data, or an index with an
// element for each resource, would take quadratic time.
#Files: {
	// The parsed YAML of hosts/ and host-roles/, by path.
	files: [string]: _
	// The parsed catalog.yaml.
	catalog: _
	// The roles in CUE, by the paths that they would have in YAML. What they declare is not known here.
	cue: [string]: true
	// Whether gyrum has validated the catalog. The rule values, which needs most of the memory, is skipped then.
	#validated: *false | bool

	host: {
		for f, v in files if f =~ "^hosts/" if v.name != _|_ {(f): #judgedHost & v}
		for f, v in files if f =~ "^hosts/" if v.name == _|_ if v != null if (v & {...}) != _|_ {(f): #judgedHost & v}
		for f, v in files if f =~ "^hosts/" if v.name == _|_ if (v & {...}) == _|_ || v == null {(f): error("wrong-type: a host record is a mapping, name: and roles: first")}
	}
	role: {
		for f, v in files if f =~ "^host-roles/" if v.role != _|_ {(f): #judgedRole & v}
		for f, v in files if f =~ "^host-roles/" if v.role == _|_ if v != null if (v & {...}) != _|_ {(f): #judgedRole & v}
		for f, v in files if f =~ "^host-roles/" if v.role == _|_ if (v & {...}) == _|_ || v == null {(f): error("wrong-type: a role manifest is a mapping, role: and version: first")}
	}
	if catalog != null if (catalog & {...}) != _|_ {"catalog.yaml": #judgedCatalog & catalog}
	if (catalog & {...}) == _|_ || catalog == null {"catalog.yaml": error("wrong-type: the catalog's record is a mapping, of roles: and defaults:")}

	// Unknown and missing fields in the three kinds of file.
	"unknown-field": {
		for f, v in files if f =~ "^hosts/" for mapping in [if v.name != _|_ {true}, if v.name == _|_ if v != null if (v & {...}) != _|_ {true}] for k, _ in v if #hasHost[k] == _|_ if k !~ "^x-" {
			(f): (k): error("unknown-field: a host record has no field \(strconv.Quote(k)); it has \(strings.Join([for n, _ in #hasHost {n}], ", ")) and x-…")
		}
		for f, v in files if f =~ "^host-roles/" for mapping in [if v.role != _|_ {true}, if v.role == _|_ if v != null if (v & {...}) != _|_ {true}] for k, _ in v if #hasRole[k] == _|_ {
			(f): (k): error("unknown-field: a role manifest has no field \(strconv.Quote(k)); it has \(strings.Join([for n, _ in #hasRole {n}], ", "))")
		}
		if catalog != null if (catalog & {...}) != _|_ for k, _ in catalog if #hasCatalog[k] == _|_ if k !~ "^x-" {
			"catalog.yaml": (k): error("unknown-field: the catalog's record has no field \(strconv.Quote(k)); it has \(strings.Join([for n, _ in #hasCatalog {n}], ", ")) and x-…")
		}
	}
	"missing-field": {
		for f, v in files if f =~ "^hosts/" for mapping in [if v.name != _|_ {true}, if v.name == _|_ if v != null if (v & {...}) != _|_ {true}] for k, _ in #mustHost if v[k] == _|_ {(f): (k): error("missing-field: \(k): a host record has one")}
		for f, v in files if f =~ "^host-roles/" for mapping in [if v.role != _|_ {true}, if v.role == _|_ if v != null if (v & {...}) != _|_ {true}] for k, _ in #mustRole if v[k] == _|_ {(f): (k): error("missing-field: \(k): a role manifest has one")}
	}

	// The closed list of role names, as file names. It is compared with the manifests one by one only if the two lists differ.
	let closed = [if catalog.roles[0] != _|_ for r in catalog.roles if (r =~ #name) != _|_ if r =~ #name {"host-roles/\(r).yaml"}]
	let differ = strings.Join(list.SortStrings(closed), "\n") != strings.Join(list.SortStrings([for f, _ in files if f =~ "^host-roles/" {f}]), "\n")
	let listed = {if differ for f in closed {(f): true}}

	// The roles that have values or a condition.
	let expanded = {for f, v in files if f =~ "^host-roles/" if v.resources[0] != _|_ if v.values != _|_ || len([for x in v.resources if x.when != _|_ {0}]) > 0 {(f): true}}

	// For each of those: the resources that are the same on every host, at their indexes. The links of the others are unknown.
	let fixed = {for f, v in files if expanded[f] != _|_ {
		(f): resources: [for x in v.resources {[if x.for_each == _|_ if x.when == _|_ if x.template == _|_ if json.Marshal(x) !~ #placeholder {x}, {}][0]}]
	}}

	// What each resource owns on a host, for each role. Each row has a key, an id, a file and an index, separated by NUL and
	// ended by two NULs; none of the values contains a NUL. The rows are one text, because lists and structs that are made by
	// comprehensions take quadratic time.
	let owned = {for n, source in [files, fixed] for f, v in source if f =~ "^host-roles/" if n == 1 || expanded[f] == _|_ if v.resources[0] != _|_ {(f): regexp.ReplaceAll("(^|\\x00\\x00)(package [^:\\x00]*):[^\\x00]*\\x00", strings.Join([
		for i, x in v.resources if x.path != _|_ if (x.path =~ "") != _|_ if (x.type =~ "") != _|_ if #ownsPart[x.type] == _|_ if x.path !~ #unclean {"\(*#ownsAs[x.type] | "path") \(x.path)\u0000=\(x.type):\(x.path)\u0000\(f)\u0000\(i)\u0000\u0000"},
		for i, x in v.resources if x.path != _|_ if (x.path =~ "") != _|_ if (x.type =~ "") != _|_ if #ownsPart[x.type] == _|_ if x.path =~ #unclean if x.path !~ "\\x00" let p = path.Clean(x.path, path.Unix) {"\(*#ownsAs[x.type] | "path") \(p)\u0000=\(x.type):\(p)\u0000\(f)\u0000\(i)\u0000\u0000"},
		for i, x in v.resources if x.user != _|_ if (x.user =~ "") != _|_ if (x.type =~ "") != _|_ if #keyedBy[x.type] != _|_ if #keyedBy[x.type] =~ "^user#" for part in [if (x.name =~ "") != _|_ {x.name}, if (x.group =~ "") != _|_ {x.group}] if "\(x.user)\(part)" !~ "\\x00" {"\(x.type) \(x.user)#\(part)\u0000=\(x.type):\(x.user)#\(part)\u0000\(f)\u0000\(i)\u0000\u0000"},
		for i, x in v.resources if x.user != _|_ if x.key != _|_ if (x.user =~ "") != _|_ if (x.type =~ "") != _|_ if x.type !~ "^x_" if (x.key =~ #key) != _|_ if x.key =~ #key if x.user !~ "\\x00" if (*x.state | "present") != "absent" {"the key of \(x.user) that ends in \(regexp.FindSubmatch(#key, x.key)[1])\u0000=\u0000\(f)\u0000\(i)\u0000\u0000"},
		for i, x in v.resources if x.name != _|_ if (x.name =~ "") != _|_ if (x.type =~ "") != _|_ if #keyedBy[x.type] != _|_ if #keyedBy[x.type] == "name" if x.name !~ "\\x00" {"\(x.type) \(x.name)\u0000=\(x.type):\(x.name)\u0000\(f)\u0000\(i)\u0000\u0000"},
		for i, x in v.resources if x.names != _|_ if x.names[0] != _|_ if (x.type & "package") != _|_ for name in x.names if (name =~ "") != _|_ if name !~ "\\x00" {"package \(name)\u0000=package:\(name)\u0000\(f)\u0000\(i)\u0000\u0000"},
		for i, x in v.resources if x.uid != _|_ || x.gid != _|_ if (x.type & ("user" | "group")) != _|_ if (*x.state | "present") != "absent" for id in [if x.uid != _|_ {"uid \(x.uid)"}, if x.gid != _|_ {"gid \(x.gid)"}] {"\(id)\u0000=\u0000\(f)\u0000\(i)\u0000\u0000"},
		for i, x in v.resources if x.key != _|_ if (x.key =~ "") != _|_ if x.path != _|_ if (x.path =~ "") != _|_ if (x.type & ("line" | "setting")) != _|_ let key = strings.Join([if (x.section & !="" & string) != _|_ {x.section}, if x.section[0] != _|_ for name in x.section if (name =~ "") != _|_ {name}, x.key], ".") if "\(key)\(x.path)" !~ "\\x00" let p = path.Clean(x.path, path.Unix) for row in [
			"path \(p)\u0000=", "\(x.type) \(p)#\(key)\u0000=\(x.type):\(p)#\(key)",
		] {"\(row)\u0000\(f)\u0000\(i)\u0000\u0000"},
		if len(#makes) > 0 for i, x in v.resources if (x.type =~ "") != _|_ if #makes[x.type] != _|_ let p = (#makes[x.type] & {#x: x}).path if (p =~ "") != _|_ if p !~ "\\x00" {"path \(path.Clean(p, path.Unix))\u0000=\u0000\(f)\u0000\(i)\u0000\u0000"},
		for i, x in v.resources if x.id != _|_ if (x.id =~ "") != _|_ if x.id =~ "^command:[^\\x00]*$" {"\(x.id)\u0000=\(x.id)\u0000\(f)\u0000\(i)\u0000\u0000"},
	], ""), "$1$2\u0000")}}
	// The keys with several owners, each between NULs, and for each role those of them that it owns.
	let keys = regexp.ReplaceAll("\\x00=[^\\x00]*\\x00[^\\x00]+\\x00[0-9]+\\x00", strings.Join([for _, t in owned {"\(t)"}], ""), "")
	let several = template.Execute(#twice, list.SortStrings(strings.Split(keys, "\u0000")))
	let shared = {if several != "" for f, text in owned let mine = [for row in strings.Split(text, "\u0000\u0000") let key = strings.SplitN(row, "\u0000", 2)[0] if key != "" if strings.Contains(several, "\u0000\(key)\u0000") {key}] if len(mine) > 0 {
		(f): strings.Join(mine, "\u0000")
	}}

	// For each role: a regular expression for the ids that its resources could have. It is slow, so
	// R9 uses it only for a reference that the rows lack.
	let possible = {
		for f, v in files if owned[f] != _|_ {(f): (#possibleIDs & {#resources: v.resources}).pattern}
	}

	// For each role: the ids in its restart_on, reload_on and run_on that are not its own resources. Patterns may match nothing.
	// A resource in a loop or under a condition may not exist, so its references do not count.
	let foreign = {
		for f, v in files if f =~ "^host-roles/" if v.resources[0] != _|_ for x in v.resources if x.restart_on != _|_ || x.reload_on != _|_ || x.run_on != _|_ if (x.type & =~"^x_") == _|_
		if x.for_each == _|_ if x.when == _|_
		for refs in [if x.restart_on[0] != _|_ {x.restart_on}, if x.reload_on[0] != _|_ {x.reload_on}, if x.run_on[0] != _|_ {x.run_on}] for ref in refs
		if (ref =~ "") != _|_ if ref !~ "[*]" if ref !~ #placeholder if !strings.Contains(owned[f], "\u0000=\(ref)\u0000") let clean = [
			if ref =~ "^[a-z0-9_]+:/" {"\(strings.SplitN(ref, ":", 2)[0]):\(path.Clean(strings.SplitN(ref, ":", 2)[1], path.Unix))"},
			ref,
		][0] if !strings.Contains(owned[f], "\u0000=\(clean)\u0000")
		if [if expanded[f] != _|_ {clean !~ possible[f]}, true][0] {(f): (clean): true}
	}

	// For each role: the users, groups and memberships that it declares absent, and the directories that it removes with everything in them.
	let removed = {for n, source in [files, fixed] for f, v in source if f =~ "^host-roles/" if n == 1 || expanded[f] == _|_ if v.resources[0] != _|_ for x in v.resources if x.state != _|_ if (x.state & "absent") != _|_ for account in [
		if (x.type & ("user" | "group")) != _|_ if (x.name =~ "") != _|_ {"\(x.type) \(x.name)"}, if (x.type & "membership") != _|_ if (x.user =~ "") != _|_ if (x.group =~ "") != _|_ {"membership \(x.user)#\(x.group)"},
		if (x.type & "directory") != _|_ if x.force != _|_ if (x.force & true) != _|_ if (x.path =~ "") != _|_ if x.path !~ "\\x00" {"directory \(path.Clean(x.path, path.Unix))"},
	] {(f): (account): true}}
	let lost = {for _, set in removed {set}}
	// For each role: those of them that its resources name.
	let belongs = {if len(lost) > 0 for n, source in [files, fixed] for f, v in source if f =~ "^host-roles/" if n == 1 || expanded[f] == _|_ if v.resources[0] != _|_ for x in v.resources if (*x.state | "present") != "absent" if (x.type =~ "") != _|_ if x.type !~ "^x_" for account in [
		if x.owner != _|_ {"user \(x.owner)"}, if x.user != _|_ {"user \(x.user)"}, if x.group != _|_ {"group \(x.group)"}, if x.groups[0] != _|_ for g in x.groups {"group \(g)"}, if x.type == "user" if x.groups[0] != _|_ for g in x.groups {"membership \(x.name)#\(g)"},
		if x.path != _|_ if (x.path =~ "") != _|_ if x.path !~ "\\x00" for dir, _ in lost if strings.HasPrefix("directory \(path.Clean(x.path, path.Unix))", "\(dir)/") {dir},
	] if lost[account] != _|_ {(f): (account): true}}

	// For each role: the files of the roles that it requires, directly or through other roles.
	_reach: {for f, v in files if f =~ "^host-roles/" if v.requires[0] != _|_ {(f): {for q in v.requires if (q =~ #name) != _|_ if q =~ #name let g = "host-roles/\(q).yaml" {(g): true, if files[g].requires[0] != _|_ {_reach[g]}}}}}
	// For each role that excludes others: the names of those.
	let excluded = {for f, v in files if f =~ "^host-roles/" if v.mutually_exclusive[0] != _|_ {(f): v.mutually_exclusive}}

	// For each host: the files of its effective roles.
	let carries = {for f, v in files if f =~ "^hosts/" {(f): {
		let off = {if v.deactivate[0] != _|_ for r in v.deactivate if (r =~ #name) != _|_ if r =~ #name {"host-roles/\(r).yaml": true}}
		if files["host-roles/host.yaml"] != _|_ {"host-roles/host.yaml": true}
		for named in [if catalog.defaults[0] != _|_ {catalog.defaults}, if v.roles[0] != _|_ {v.roles}, if v.activate[0] != _|_ {v.activate}] for r in named if (r =~ #name) != _|_ if r =~ #name let g = "host-roles/\(r).yaml" if off[g] == _|_ if files[g] != _|_ {(g): true}
	}}}

	// The values that hosts and groups set for YAML roles.
	if !#validated if len([for f, v in files if v.values != _|_ {f}]) > 0 || catalog.groups != _|_ {
		values: (#catalogValues & {#files: files, #catalog: catalog, #cue: cue, #carries: carries}).wrong
	}

	R1: {
		for f, v in files if f =~ "^hosts/" if v.roles[0] != _|_ for r in v.roles if (r =~ #name) != _|_ if r =~ #name let g = "host-roles/\(r).yaml" if carries[f][g] == _|_ if files[g] == _|_ {
			(f): "\(r)": error("R1: there is no role \(r); write host-roles/\(r).yaml, or take the name out")
		}
		if catalog.defaults[0] != _|_ for r in catalog.defaults if (r =~ #name) != _|_ if r =~ #name if files["host-roles/\(r).yaml"] == _|_ {
			"catalog.yaml": "\(r)": error("R1: there is no role \(r) for every host to carry")
		}
		if catalog.enforce[0] != _|_ for r in catalog.enforce if (r =~ #name) != _|_ if r =~ #name if files["host-roles/\(r).yaml"] == _|_ {
			"catalog.yaml": "\(r)": error("R1: there is no role \(r) to enforce")
		}
	}
	R2: {
		if catalog.roles[0] != _|_ if differ for r in catalog.roles if (r =~ #name) != _|_ if r =~ #name if files["host-roles/\(r).yaml"] == _|_ {
			"catalog.yaml": "\(r)": error("R2: the role \(r) has no manifest; write host-roles/\(r).yaml, or take the name out")
		}
		if catalog.roles != _|_ if differ for f, _ in files if f =~ "^host-roles/" if listed[f] == _|_ {
			(f): error("R2: the role \((#named & {#file: f}).name) is not in the closed list of catalog.yaml; add it there")
		}
	}
	R3: {
		for f, v in files if f =~ "^hosts/" if v.name != _|_ if (v.name =~ #name) != _|_ if v.name =~ #name if f != "hosts/\(v.name).yaml" {(f): error("R3: name and the file's name differ; make the two the same, ending in .yaml")}
		for f, v in files if f =~ "^host-roles/" if v.role != _|_ if (v.role =~ #name) != _|_ if v.role =~ #name if f != "host-roles/\(v.role).yaml" {(f): error("R3: role and the file's name differ; make the two the same, ending in .yaml")}
	}
	R4: {
		for f, v in files if f =~ "^host-roles/" if v.requires[0] != _|_ for q in v.requires if (q =~ #name) != _|_ if q =~ #name if files["host-roles/\(q).yaml"] == _|_ {
			(f): "\(q)": error("R4: there is no role \(q) to require")
		}
		for q, _ in *_reach["host-roles/host.yaml"] | {} {
			"host-roles/host.yaml": "\((#named & {#file: q}).name)": error("R4: the base role requires nothing")
		}
		for f, set in carries for r, _ in set if files[r].requires[0] != _|_ for q in files[r].requires if (q =~ #name) != _|_ if q =~ #name let g = "host-roles/\(q).yaml" if set[g] == _|_ if files[g] != _|_ let role = (#named & {#file: r}).name {
			(f): (role): "\(q)": error("R4: the role \(role) requires \(q), which this host does not carry; add it to roles")
		}
	}
	R5: {
		for f, list in excluded for q in list if (q =~ #name) != _|_ if q =~ #name let g = "host-roles/\(q).yaml" {
			if files[g] == _|_ {(f): "\(q)": error("R5: there is no role \(q) to exclude")}
			if g == f {(f): "\(q)": error("R5: a role cannot exclude itself")}
			if g != f if q == "host" || f == "host-roles/host.yaml" {(f): "\(q)": error("R5: the base role is on every host and cannot be excluded")}
			if _reach[f][g] != _|_ {(f): "\(q)": error("R5: the role \(q) is required and excluded")}
		}
		for f, set in carries for r, _ in set if excluded[r] != _|_ for q in excluded[r] if (q =~ #name) != _|_ if q =~ #name let g = "host-roles/\(q).yaml" if g != r if set[g] != _|_ let role = (#named & {#file: r}).name {
			(f): (role): "\(q)": error("R5: the roles \(role) and \(q) exclude each other; take one of them off this host")
		}
	}
	R6: {for f, set in _reach if set[f] != _|_ {(f): error("R6: the role \((#named & {#file: f}).name) requires itself, through \(strings.Join([for q in files[f].requires if (q =~ #name) != _|_ if q =~ #name {q}], ", "))")}}
	R7: {
		for f, mine in shared for key in strings.Split(template.Execute(#twice, list.SortStrings(strings.Split(mine, "\u0000"))), "\u0000") if key != "" let owners = (#owners & {#key: key, #owned: (f): owned[f]}).list {
			for a in owners let x = files[f].resources[a[1]] if x.names[1] != _|_ if len([for n in x.names if "package \(n)" == key {n}]) > 0 if len([for b in owners if b[1] == a[1] {b}]) > 1 {
				(f): (key): error("R7: \(key) is declared twice in the names of \(f) resources[\(a[1])]")
			}
			for a in owners for b in owners if a[1] != b[1] for text in (#clash & {#key: key, #a: a, #x: files[f].resources[a[1]], #b: b, #y: files[f].resources[b[1]]}).texts {
				(f): (key): error("R7: \(text)")
			}
		}
		for f, set in carries if several != "" let here = strings.Join([for g, _ in set if shared[g] != _|_ {"\(shared[g])"}], "\u0000") for key in strings.Split(template.Execute(#twice, list.SortStrings(strings.Split(here, "\u0000"))), "\u0000") if key != "" let owners = (#owners & {#key: key, #owned: {for g, _ in set if owned[g] != _|_ {(g): owned[g]}}}).list {
			for a in owners for b in owners if a[0] != b[0] for text in (#clash & {#key: key, #a: a, #x: files[a[0]].resources[a[1]], #b: b, #y: files[b[0]].resources[b[1]]}).texts {
				(f): (key): error("R7: \(text)")
			}
		}
		for f, set in carries for g, _ in set if removed[g] != _|_ for r, _ in set if belongs[r] != _|_ for account, _ in belongs[r] if removed[g][account] != _|_ let role = (#named & {#file: r}).name {
			(f): (role): (account): error("R7: the \(account) is declared absent, and the role \(role) has resources that belong to it")
		}
		for f, text in owned if text =~ "(^|\\x00)path /(var/lib|var/cache|etc)/gyrum[/\\x00]" {
			for row in strings.Split(text, "\u0000\u0000") if row =~ "^path /(var/lib|var/cache|etc)/gyrum[/\\x00]" if row !~ "^path /etc/gyrum(/prober\\.[^/\\x00]*)?\\x00" {
				(f): (strings.Split(row, "\u0000")[0]): error("R7: this path is in gyrum's own directory")
			}
		}
	}
	R8: {
		for f, v in files if f =~ "^host-roles/" if expanded[f] == _|_ if v.resources[0] != _|_ for i, x in v.resources if x.unit_file != _|_ if (x.unit_file =~ "") != _|_ if (x.type & =~"^x_") == _|_ {
			let file = path.Clean(x.unit_file, path.Unix)
			let packaged = path.Dir(file, path.Unix) =~ "^(/usr)?/lib/systemd/system$"
			let required = [if v.requires[0] != _|_ for q in v.requires if (q =~ #name) != _|_ if q =~ #name if files["host-roles/\(q).yaml"].resources[0] != _|_ {"host-roles/\(q).yaml"}]
			let found = [for g in [f, for g in required {g}] for y in files[g].resources if y.type != _|_ if y.type == "file" if (*y.state | "present") != "absent" if (y.path =~ "") != _|_ if path.Clean(y.path, path.Unix) == file {g},
				if packaged for g in required for y in files[g].resources if y.type != _|_ if y.type == "package" if (*y.state | "present") != "absent" {g},
				if packaged for j, y in v.resources if j < i if y.type != _|_ if y.type == "package" if (*y.state | "present") != "absent" {f},
			]
			let unknown = [if v.requires[0] != _|_ for q in v.requires if (q =~ #name) != _|_ if cue["host-roles/\(q).yaml"] != _|_ || fixed["host-roles/\(q).yaml"] != _|_ {q}]
			if len(found)+len(unknown) == 0 {
				(f): "resources[\(i)]": error("R8: unit_file is declared by no file resource of this role or of one it requires, and no package before the unit brings it")
			}
		}
	}
	R9: {
		for f, set in carries
		let rolesInCUE = [for g, _ in set if cue[g] != _|_ {g}]
		if len(rolesInCUE) == 0
		for r, _ in set if foreign[r] != _|_ for ref, _ in foreign[r]
		let declaring = [for g, _ in set if owned[g] != _|_ if strings.Contains(owned[g], "\u0000=\(ref)\u0000") {g}]
		if len(declaring) == 0
		let possiblyDeclaring = [for g, _ in set if owned[g] != _|_ if ref =~ possible[g] {g}]
		if len(possiblyDeclaring) == 0
		let role = (#named & {#file: r}).name {
			(f): (role): (ref): error("R9: the role \(role) names \([if ref =~ #name {ref}, strconv.Quote(ref)][0]) in restart_on, reload_on or run_on, and no role of this host declares it")
		}
	}
	R13: {
		for f, v in files if f =~ "^hosts/" for named in [if v.activate[0] != _|_ {v.activate}, if v.deactivate[0] != _|_ {v.deactivate}] for r in named if (r =~ #name) != _|_ if r =~ #name {
			if r == "host" {(f): "\(r)": error("R13: the base role is always active; take it out of activate and deactivate")}
			if r != "host" if files["host-roles/\(r).yaml"] == _|_ {(f): "\(r)": error("R13: there is no role \(r) to activate or deactivate")}
		}
	}
}

// A regular expression for the ids that a role's resources could have on any host. Of an id with a
// placeholder, only the text before the first one is known.
#possibleIDs: {
	#resources: _

	// Groups nest at most three levels deep.
	let second = [for x in #resources if x.resources[0] != _|_ for y in x.resources {y}]
	let third = [for x in second if x.resources[0] != _|_ for y in x.resources {y}]
	let fourth = [for x in third if x.resources[0] != _|_ for y in x.resources {y}]

	// The ids as they are written, with their placeholders.
	let written = [
		for level in [#resources, second, third, fourth] for x in level if #keyedBy[x.type] != _|_
		let keys = strings.Split(#keyedBy[x.type], "#")
		for text in [if x[keys[0]] != _|_ {x[keys[0]]}, if x.names != _|_ for n in list.FlattenN([x.names], 1) {n}]
		if (text =~ "") != _|_
		let name = [if text =~ "^/" {path.Clean(text, path.Unix)}, text][0]
		let parts = list.FlattenN([for key in keys[1:] if x[key] != _|_ {x[key]}], 1)
		for id in [
			if len(keys) == 1 {"\(x.type):\(name)"},
			if len(keys) > 1 {"\(x.type):\(name)#\(strings.Join([for p in parts if (p & !="" & string) != _|_ {p}], "."))"},

			// A file's id stands for its lines and settings too.
			if #ownsPart[x.type] != _|_ {"file:\(name)"},

			// CUE does not see the files in a directory's source.
			if x.type == "directory" if x.source != _|_ for type in ["file", "directory", "symlink"] {"\(type):\(name)/${"},
		] {id},
		for level in [#resources, second, third, fourth] for x in level if (x.id =~ "") != _|_ {x.id},
	]

	// A placeholder can be empty, and a path then loses its last slash.
	let quoted = regexp.QuoteMeta(strings.Join(written, "\u0000"))
	let fromPlaceholder = #"(\\\$)+\\\{[^\x00]*"#
	let openDirectories = regexp.ReplaceAll("/\(fromPlaceholder)", quoted, "(/.*)?")
	let openEnds = regexp.ReplaceAll(fromPlaceholder, openDirectories, ".*")
	pattern: "(?s)^(\(strings.Replace(openEnds, "\u0000", "|", -1)))$"
}

// The fields that make up the id of each type. judged.cue adds the types.
#keyedBy: [string]: string

// Text that the rules accept as the name of a role or a host. Other text breaks the rule for names, and no further rule uses it.
#name: "^[^\\x00-\\x1f\\x7f]+$"

// The name of the role that a file describes.
#named: {
	#file: string
	let stem = strings.TrimSuffix(path.Base(#file, path.Unix), ".yaml")
	name: [if stem =~ #name {stem}, strconv.Quote(stem)][0]
}

// The end of the key in a line of authorized_keys, or the whole of a security key's. engine/catalog has the same expression.
#key: "(?:sk-[a-z0-9@.-]+ |(?:ssh-|ecdsa-)[a-z0-9@.-]+ [A-Za-z0-9+/]{20,})([A-Za-z0-9+/]{20,})=*"

// The types whose resources own only a part of the file at their path.
#ownsPart: {for t, k in #keyedBy if k =~ "^path#" {(t): true}}

// These types do not own the directory or the file at their path.
#ownsAs: {acl: "acl", compose: "compose", mount: "mount"}

// A path that must be cleaned before it is compared, or that is invalid.
#unclean: "//|/\\.?(/|$)|\\x00"

// A template that prints the words that occur more than once in a sorted list, each between NULs.
#twice: """
	{{$last := ""}}{{$told := ""}}{{range .}}{{if and . (eq . $last) (ne . $told)}}{{"\\x00"}}{{.}}{{"\\x00"}}{{$told = .}}{{end}}{{$last = .}}{{end}}
	"""

// The owners of a key in the rows of some roles: the file and the index of each resource.
#owners: {
	#key: string
	#owned: [string]: string
	list: [for f, text in #owned for row in strings.Split(text, "\u0000\u0000") if strings.HasPrefix(row, "\(#key)\u0000") {[f, strconv.Atoi(strings.Split(row, "\u0000")[3])]}]
}

// The declaration of a resource with its defaults, in one spelling. That of a package lacks the name, which may be one of several.
#record: {
	#of: _
	fields: {
		let all = {for k, v in #of if k != "id" if #of.type != "package" || k !~ "^names?$" {(k): v}, for k, v in #default[#of.type] if #of[k] == _|_ {(k): v}}
		for k, v in all {(k): [
			if k == "mode" if (v =~ "") != _|_ {regexp.ReplaceAll("^0*([0-7]{3,4})$", v, "$1")},
			if k == "path" || k == "unit_file" if (v =~ "") != _|_ {path.Clean(v, path.Unix)},
			if k == "restart_on" || k == "reload_on" || k == "run_on" if v[0] != _|_ {[for id in v {path.Clean("\(id)", path.Unix)}]},
			v,
		][0]}
	}
}

// The messages for two resources that own the same key. Each resource is given by its file, its index and its declaration.
#clash: {
	#key: string
	#a: [string, int]
	#x: _
	#b: [string, int]
	#y: _
	let a = "\(#a[0]) resources[\(#a[1])]"
	let b = "\(#b[0]) resources[\(#b[1])]"
	// Two roles may declare the same resource. Else these are the fields that differ.
	let p = (#record & {#of: #x}).fields
	let q = (#record & {#of: #y}).fields
	// The names of packages, with their architectures.
	let named = [if #key =~ "^package " for r in [#x, #y] {[if r.name != _|_ {r.name}, if r.names[0] != _|_ for n in r.names if strings.HasPrefix("package \(n):", "\(#key):") {n}][0]}]
	// A role that leaves out recommends accepts the choice of another.
	let open = [if #key =~ "^package " if p.recommends == _|_ || q.recommends == _|_ {"recommends"}, ""][0]
	let same = [if #a[0] != #b[0] if {for k, v in p if k != open {(k): v}} == {for k, v in q if k != open {(k): v}} if [if len(named) == 2 {named[0] == named[1]}, true][0] {"same"}]
	let differ = strings.Join([if #a[0] != #b[0] if #x.type == #y.type for k, _ in {p, q} if p[k] == _|_ || q[k] == _|_ || [if p[k] != _|_ if q[k] != _|_ {p[k] != q[k]}, false][0] {k}], ", ")
	// Two architectures of one package.
	let apart = [if len(named) == 2 if named[0] != named[1] if strings.Contains(named[0], ":") if strings.Contains(named[1], ":") {"apart"}]
	let lines = [if #key =~ "^path " if #x.type =~ "^(line|setting)$" {"a"}, if #key =~ "^path " if #y.type =~ "^(line|setting)$" {"b"}]
	let gone = {x: [if #x.state != _|_ {#x.state == "absent"}, false][0], y: [if #y.state != _|_ {#y.state == "absent"}, false][0]}
	// A file of which only mode and owner are managed, or whose content is written only once.
	let access = [if #y.type == "file" if !gone.y if [if #y.once != _|_ {#y.once}, false][0] || (#y.content == _|_ && #y.source == _|_) {"access"}]
	texts: [
		if len(lines) == 0 if a < b if len(apart) == 0 if len(same) == 0 {"\([if #key =~ "[\\x00-\\x1f]" {strconv.Quote(#key)}, #key][0]) is declared twice, by \(a) and \(b)\([if differ != "" {", which differ in \(differ)"}, ""][0])"},
		if len(lines) == 1 if lines[0] == "a" if len(access) == 0 {"\(a) is a \(#x.type) of a file that \(b) owns whole"},
		if len(lines) == 2 if a < b if len(same) == 0 if #x.line != _|_ if #y.line != _|_ if #x.line == #y.line {"\(a) and \(b) are the same line"},
		if len(lines) == 2 if (#x.match & !="") != _|_ if #x.line != _|_ if #y.line != _|_ if #x.line != #y.line if (#y.line =~ #x.match) != _|_ if #y.line =~ #x.match {"match of \(a) meets the line of \(b)"},
		if len(lines) == 2 if #x.line != _|_ if #y.block != _|_ if !gone.y if len([for l in strings.Split(strings.TrimSuffix(#y.block, "\n"), "\n") if [if l == #x.line {gone.x}, if #x.match != _|_ if (l =~ #x.match) != _|_ {l =~ #x.match}, false][0] {l}]) > 0 {"\(a) matches a line of the block \(b)"},
	]
}
