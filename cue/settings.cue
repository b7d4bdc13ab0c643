package gyrum

import (
	"encoding/json"
	"list"
	"regexp"
	"strconv"
	"strings"
)

// The errors in the values that the layers of one host set for a YAML role. It mirrors resolve in engine/catalog/internal/expand.
// CUE has no recursion, so the values are visited level by level. Each error has a file, a path and a text. The file is empty for a
// missing value, which is an error of the host.
#judgedValues: {
	#role: _
	#file: string
	#roleName: string
	// The file and the values of each layer, from the weakest to the strongest.
	#layers: _
	// The host's drop_values for the role.
	#drop: _

	let rules = [if #role.constraints != _|_ if (#role.constraints & {...}) != _|_ {#role.constraints}, {}][0]
	let context = {
		file:        #file
		constraints: rules
		// Every beginning of the path of a constraint, each between newlines.
		paths: strings.Join(["", for p, _ in rules let names = strings.Split(p, ".") for i, _ in names {strings.Join(list.Take(names, i+1), ".")}, ""], "\n")
	}
	let level0 = [(#value & {#in: context, #at: {path: "values.\(#roleName)", defaults: [#role.values], layers: #layers, drop: #drop, patterns: [""], named: true, root: true}}).out]
	let level1 = [for v in level0 for at in v.parts {(#value & {#in: context, #at: at}).out}]
	let level2 = [for v in level1 for at in v.parts {(#value & {#in: context, #at: at}).out}]
	let level3 = [for v in level2 for at in v.parts {(#value & {#in: context, #at: at}).out}]
	let level4 = [for v in level3 for at in v.parts {(#value & {#in: context, #at: at}).out}]
	let level5 = [for v in level4 for at in v.parts {(#value & {#in: context, #at: at}).out}]
	let level6 = [for v in level5 for at in v.parts {(#value & {#in: context, #at: at}).out}]
	wrong: [for level in [level0, level1, level2, level3, level4, level5, level6] for v in level for w in v.wrong {w}]
}

// The type of a value, by the first character of its JSON.
#typeByJSON: {"{": "mapping", "[": "list", "\"": "text", n: "empty", t: "boolean", f: "boolean"}

// The types of the kinds that are not a text.
#typeOfKind: {integer: "integer", port: "integer", number: "number", boolean: "boolean", list: "list", mapping: "mapping", secret: "mapping"}

// The JSON of the values that gyrum takes for a type, also after a conversion.
#accepted: {
	any:     "^[^n]"
	text:    "^[^n{\\[]"
	integer: "^(-?[0-9]+(\\.00?)?|\"-?(0|[1-9][0-9]*)\")$"
	number:  "^(-?[0-9].*|\"-?(0|[1-9][0-9]*)(\\.[0-9]+)?\")$"
	boolean: "(?i)^\"?(true|false|yes|no|y|n|on|off|0|1)\"?$"
	list:    "^(\\[|[^n{\"]|\"[, ]*[^, ]+[, ]*\"$)"
	mapping: "^[{]"
}

// The beginning of the JSON of a value that stands for the addresses of hosts.
#addresses: #"\{"addresses_of":"#

// Such a value. gyrum takes a number or a boolean for its text.
#AddressesOf: addresses_of!: {
	role?: string & !="" | number | bool
	labels?: [string]: string | number | bool
	optional?: _
}

// One value of a host: its errors, and the values in it.
#value: {
	#in: _
	// path names the value. defaults has what the role declares for it, the most specific first, and layers what sets it. patterns has
	// the paths by which constraints can name it. named is false for an entry that the role does not name.
	#at: _

	let rules = [for p in #at.patterns if #in.constraints[p] != _|_ {#in.constraints[p]}]
	let optional = len([for c in rules if c.optional != _|_ if c.optional {true}]) > 0
	let written = [for d in #at.defaults {json.Marshal(d)}, "null"][0]

	// A default that is one reference to the host has no type of its own, and one that selects addresses is a list.
	let selectsByDefault = !#at.root && written =~ "^\(#addresses)"
	let declared = [if written =~ #"^"\$\{host:[^|}]*\}"$"# {"null"}, if selectsByDefault {"[]"}, written][0]
	let type = [
		if declared =~ "^-?[0-9]+$" {"integer"},
		if declared =~ "^-?[0-9]" {"number"},
		if declared != "null" {#typeByJSON[strings.SliceRunes(declared, 0, 1)]},
		for c in rules for t in [
			if c.kind != _|_ {*#typeOfKind[c.kind] | "text"},
			if c.pattern != _|_ {"text"},
			if c.min != _|_ || c.max != _|_ {"number"},
			if c.keys != _|_ {"mapping"},
			if c.fields != _|_ {"list"},
		] {t},
		"any",
	][0]
	let mayBeUnset = optional && (declared == "null" || selectsByDefault || written =~ #"^["\[].*(\$\{host:|\#(#addresses))"#)

	let restricts = len([for c in rules if c.restricts != _|_ if c.restricts {true}]) > 0

	// An empty field counts as left out, unless it could be a text or restricts something.
	let skipsEmpty = #at.named && type != "any" && type != "text" && !mayBeUnset && !restricts
	let layers = [
		if written =~ "^[^n{]" || selectsByDefault {file: #in.file, value: #at.defaults[0]},
		for l in #at.layers if !skipsEmpty || json.Marshal(l.value) != "null" {l},
	]
	let top = [if len(layers) > 0 {layers[len(layers)-1]}, {file: "", value: null}][0]
	let given = [if len(layers) == 0 if type == "mapping" if declared != "null" {"{}"}, json.Marshal(top.value)][0]
	let isLoose = len(#at.defaults) == 0 && type == "any"
	let isUnset = given == "null" && (mayBeUnset || isLoose) && !(restricts && len(layers) > 0)

	// Only gyrum can tell what a reference to the host yields. The layers of a mapping are merged, so each counts.
	let deciding = [given, if type == "mapping" for l in layers {json.Marshal(l.value)}]
	let refers = strings.Join(deciding, "\n") =~ #"(?m)^["\[].*\$\{host:"#
	let selects = !#at.root && given =~ "^\(#addresses)"
	let fits = !refers && !selects && given =~ #accepted[type]

	// The entries of a mapping.
	let isSecret = len([for c in rules if c.kind != _|_ if c.kind == "secret" {true}]) > 0
	let shapes = [if declared == "null" if isSecret {secret_ref: null}, if declared != "null" for d in #at.defaults if json.Marshal(d) =~ "^[{]" {d}]
	let others = [for shape in shapes if shape["*"] != _|_ {shape["*"]}]
	let isOpen = len(others) > 0 || [if len(shapes) > 0 {len(shapes[len(shapes)-1]) == 0 && !#at.root}, true][0]
	let dropped = [if (#at.drop & [...]) != _|_ for name in #at.drop {"\(name)"}, if (#at.drop & (string | number)) != _|_ {"\(#at.drop)"}]
	let settings = [if type == "mapping" if fits for l in layers if json.Marshal(l.value) =~ "^[{]" for k, v in l.value if l.file != "catalog.yaml" || !list.Contains(dropped, k) {key: k, file: l.file, value: v}]
	let named = {if type == "mapping" if fits for shape in shapes for k, _ in shape if k != "*" {(k): true}}
	let keys = {named, for s in settings {(s.key): true}}

	// The entries of a list. One value stands for a list of it.
	let items = [if type == "list" if fits for x in [if given =~ "^\\[" {top.value}, [top.value]][0] if top.file != "catalog.yaml" || !list.Contains(dropped, *"\(x)" | "") {x}]

	// The patterns of the entry "*", without their last element.
	let stems = [for p in #at.patterns {[if p != "" {"\(p)."}, ""][0]}]
	let itemPatterns = [for stem in stems if strings.Contains(#in.paths, "\n\(stem)*\n") {"\(stem)*"}]
	let itemDefaults = [for c in rules if c.fields != _|_ {c.fields}]

	let size = [if type == "mapping" {len(keys)}, if type == "list" {len(items)}, -1][0]
	let isExempt = optional && (given == "\"\"" || size == 0) || type == "list" && given =~ #addresses

	// Addresses stand for a list, or for several of its texts.
	let takesAddresses = type == "any" || type == "list" || type == "text" && strings.HasSuffix(#at.path, "]")

	out: {
		wrong: [
			if !isUnset if !fits if len(layers) == 0 {["", #at.path, "missing-field: \(#at.path): the role requires this value"]},
			if !isUnset if !fits if !refers if !(selects && takesAddresses) if len(layers) > 0 {[top.file, #at.path, "wrong-type: \(#at.path): the role wants a value of the type \(type)"]},
			if selects if takesAddresses if (top.value & #AddressesOf) == _|_ {
				[top.file, #at.path, "wrong-value: \(#at.path): write {addresses_of: {role: NAME, labels: {NAME: VALUE}}}, with role, labels or both"]
			},
			if restricts if fits if size == 0 if given != "[]" {[top.file, #at.path, "wrong-value: \(#at.path): drop_values removes the last entry, which would allow more"]},
			if !isOpen for s in settings if named[s.key] == _|_ let path = "\(#at.path).\((#printable & {#key: s.key}).text)" {
				[s.file, path, "unknown-field: \(path): the role has no such value; it has \(strings.Join([for k, _ in named {k}], ", "))"]
			},
			if fits if !isExempt for c in rules for field in (#violated & {#c: c, #json: given, #type: type, #size: size}).fields {
				[top.file, #at.path, "wrong-value: \(#at.path): the role's constraint \(field) does not allow it\((#ownMessage & {#c: c}).text)"]
			},
			if isSecret if fits if !isExempt if strings.Join([for k, _ in keys {k}], ",") != "secret_ref" {
				[top.file, #at.path, "wrong-value: \(#at.path): the role wants a secret reference"]
			},
			for c in rules if c.keys != _|_ for s in settings if named[s.key] == _|_ for field in (#violated & {#c: c.keys, #json: json.Marshal(s.key), #type: "text", #size: -1}).fields
			let path = "\(#at.path).\((#printable & {#key: s.key}).text)" {
				[s.file, path, "wrong-value: \(path): the role's constraint \(field) does not allow this key\((#ownMessage & {#c: c.keys}).text)"]
			},
		]
		parts: [
			for k, _ in keys if isOpen || named[k] != _|_ let isNamed = named[k] != _|_ let set = [for s in settings if s.key == k {s}] {
				path: "\(#at.path).\((#printable & {#key: k}).text)"
				defaults: [for shape in shapes if k != "*" if shape[k] != _|_ {shape[k]}, if len(others) > 0 {others[0]}]
				"layers": set
				drop: [if #at.drop[k] != _|_ {#at.drop[k]}, null][0]
				patterns: [for p in itemPatterns {p}, for stem in stems if strings.Contains(#in.paths, "\n\(stem)\(k)\n") {"\(stem)\(k)"}]
				"named": isNamed
				root:    false
			},
			if len(itemPatterns)+len(itemDefaults) > 0 || given =~ #addresses for i, x in items {
				path:     "\(#at.path)[\(i)]"
				defaults: itemDefaults
				"layers": [{file: top.file, value: x}]
				drop:     null
				patterns: itemPatterns
				"named":  false
				root:     false
			},
		]
	}
}

// The first field of a constraint that a value violates, if there is one. size is the number of entries, or -1 for a single value.
#violated: {
	#c:    _
	#json: string
	#type: string
	#size: int

	let isSingle = #json =~ "^[^{\\[]" && #size < 0
	let text = [if #json =~ "^\"" {json.Unmarshal(#json)}, #json][0]
	let isNumber = #type == "integer" || #type == "number"
	let amount = [if isNumber {json.Unmarshal(text)}, 0][0]
	let length = [if #size < 0 {len(strings.Runes(text))}, #size][0]
	let spelled = [if #type == "boolean" {"\(text =~ "(?i)^(true|yes|y|on|1)$")"}, text][0]
	let listed = {for field in ["choices", "except"] if isSingle if #c[field] != _|_ {
		(field): len([for x in #c[field] if [if isNumber {x == amount}, "\(x)" == spelled][0] {true}]) > 0
	}}
	fields: list.Take([
		if #c.kind != _|_ if #c.kind == "port" if (strconv.Atoi(regexp.ReplaceAll("[.].*", text, "")) & #formats.port) == _|_ {"kind: port"},
		if #c.kind != _|_ if #type == "text" if #c.kind != "text" if #c.kind != "regexp" if (text & #formats[#c.kind]) == _|_ {"kind: \(#c.kind)"},
		if #c.kind != _|_ if #c.kind == "regexp" if (text & regexp.Valid) == _|_ {"kind: regexp"},
		if #c.min != _|_ if amount < #c.min {"min: \(#c.min)"},
		if #c.max != _|_ if amount > #c.max {"max: \(#c.max)"},
		if #c.min_length != _|_ if length < #c.min_length {"min_length: \(#c.min_length)"},
		if #c.max_length != _|_ if length > #c.max_length {"max_length: \(#c.max_length)"},
		if #c.pattern != _|_ if text !~ "^(?:\(#c.pattern))$" {"pattern"},
		if listed.choices != _|_ if !listed.choices {"choices"},
		if listed.except != _|_ if listed.except {"except"},
	], 1)
}

// The end of an error with the role's own message.
#ownMessage: {
	#c: _
	text: [if #c.message != _|_ {"; " + strings.Join(strings.Fields(#c.message), " ")}, ""][0]
}

// A key in a message. One that could be a secret is not printed.
#printable: {
	#key: string
	text: [if #key =~ "^[\\w.@-]{1,64}$" if #key !~ #secretShapes {#key}, "(not printed)"][0]
}

// The errors in the values of all hosts, by file and path.
#catalogValues: {
	#files:   _
	#catalog: _
	#cue:     _
	// For each host: the files of its roles.
	#carries: _

	// A group with more labels comes later, so that it replaces the values of a broader one.
	let listed = [if #catalog.groups[0] != _|_ for g in #catalog.groups if g.values != _|_ if g.where != _|_ if len(g.where) >= 0 {g}]
	let groups = [for size in list.Range(0, list.Max([0, for g in listed {len(g.where)}])+1, 1) for g in listed if len(g.where) == size {g}]

	// For each host and each of its roles with values: what decides the values. Hosts that set none themselves share that.
	let uses = [for f, roles in #carries for g, _ in roles if #files[g].values != _|_ if json.Marshal(#files[g].values) =~ "^[{]"
		let host = #files[f]
		let role = (#named & {#file: g}).name
		let indexes = [for i, group in groups if group.values[role] != _|_ if len([for k, want in group.where if (*"=\(host.labels[k])" | "") != "=\(want)" {k}]) == 0 {i}]
		let isOwn = host.values[role] != _|_ || host.drop_values[role] != _|_ {
			file: f
			key: json.Marshal({"role": role, "groups": indexes, "host": [if isOwn {f}, ""][0]})
		}]
	let results = {for key, _ in {for use in uses {(use.key): true}} let case = json.Unmarshal(key) let file = "host-roles/\(case.role).yaml" {
		(key): (#judgedValues & {
			#role: #files[file]
			#file: file
			#roleName: case.role
			#layers: [
				for i in case.groups {"file": "catalog.yaml", value: groups[i].values[case.role]},
				if #files[case.host].values[case.role] != _|_ {"file": case.host, value: #files[case.host].values[case.role]},
			]
			#drop: [if #files[case.host].drop_values[case.role] != _|_ {#files[case.host].drop_values[case.role]}, null][0]
		}).wrong
	}}
	wrong: {
		for use in uses for w in results[use.key] {([if w[0] != "" {w[0]}, use.file][0]): (w[1]): error(w[2])}
		for setter in [for f, _ in #carries if #files[f].values != _|_ {file: f, values: #files[f].values}, for g in groups {file: "catalog.yaml", values: g.values}]
		if json.Marshal(setter.values) =~ "^[{]" for role, set in setter.values if role =~ #name if json.Marshal(set) =~ "^[{]" let g = "host-roles/\(role).yaml" if #cue[g] == _|_ {
			if #files[g] == _|_ {(setter.file): "values.\(role)": error("R1: there is no role \(role) to take these values")}
			if #files[g] != _|_ if #files[g].values == _|_ {(setter.file): "values.\(role)": error("wrong-value: values.\(role): the role takes no values")}
		}
	}
}
