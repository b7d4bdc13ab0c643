package gyrum

// A rule across the fields of a resource type. A type lists its rules in #rules, beside its fields. From there
// tools/schemagen writes them for everything that judges a manifest: gyrum, plain cue vet and editors.
//
// A rule has one of the forms need, refuse, program and expression. Its name is part of the path that cue vet prints. It is the
// name of a field where the rule is about that field.
#Rule: {
	// At least one of these fields is given. A built-in type can name fields inside the mapping in beside, such as health.tcp.
	need?: [_, ...string]
	// This field is not given. A field that has its default counts as one that is not given.
	refuse?: string
	// This field is a list whose first string is not empty. A built-in type can name a field inside a mapping, such as health.run.
	program?: string
	// This field is a regular expression (RE2).
	expression?: string

	// The rule holds only where a field has this value, given or by default.
	when?: [string]: string | bool
	// The field is refused or needed only beside this one. With need, a built-in type can name a field inside a mapping, such as health.status.
	// With need, a field whose default is false counts only where it is true.
	beside?: string
	// The field is refused only where it matches this regular expression. The hint may use its groups, as $1.
	matching?: string

	// What is wrong.
	message!: string
	// What to write instead.
	hint!: string
	// What cue vet and editors say where that is not the message and the hint.
	brief?: string
}
