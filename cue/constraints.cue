package gyrum

// What a role allows for one of its values.
#ConstraintFields: {
	// The kind of the value. It also gives a type to a value without a default.
	kind?: #Kind
	// The smallest number that is allowed.
	min?: _
	// The largest number that is allowed.
	max?: _
	// The smallest number of characters in a text, or of entries in a list or a mapping.
	min_length?: int & >=0 & <=1000000 | error("an integer from 0 to 1000000")
	// The largest number of characters in a text, or of entries in a list or a mapping.
	max_length?: int & >=0 & <=1000000 | error("an integer from 0 to 1000000")
	// The only values that are allowed.
	choices?: [..._]
	// Values that are not allowed.
	except?: [..._]
	// A regular expression (RE2) that the whole text must match.
	pattern?: string
	// Whether the value may be left out or be empty. The other constraints apply only if it is set.
	optional?: bool
	// Whether the default of the list allows more than any entry does. A blank value is then an error, and does not count as left out.
	restricts?: bool
	// The constraints for the keys of a mapping.
	keys?: #KeyFields
	// The fields of each entry of a list, with their defaults; ~ means required.
	fields?: {...}
	// What an error about this value tells the user.
	message?: string
}

// What a role allows for the keys of a mapping.
#KeyFields: {
	// The kind of each key; one of those that are a text.
	kind?: #Kind
	// The smallest number of characters.
	min_length?: int & >=0 & <=1000000 | error("an integer from 0 to 1000000")
	// The largest number of characters.
	max_length?: int & >=0 & <=1000000 | error("an integer from 0 to 1000000")
	// The only keys that are allowed.
	choices?: [..._]
	// Keys that are not allowed.
	except?: [..._]
	// A regular expression (RE2) that the whole key must match.
	pattern?: string
	// What an error about a key tells the user.
	message?: string
}

// The kinds of value: the types, and the names in #formats.
#Kind: "text" | "integer" | "number" | "boolean" | "list" | "mapping" | "secret" | "regexp" | "port" | "line" | "absolute_path" | "dns_name" | "ip_address" | "host" | "network" | "url" | "email" | "account_name"

// The kinds that restrict a text or an integer. gyrum, cue vet, the editors' schemas and converted roles all take them from here.
#formats: {
	port:          int & >=1 & <=65535 | error("a port from 1 to 65535")
	line:          =~"^[^\\x00-\\x1f\\x7f]+$" | error("one line of text")
	absolute_path: =~"^/[^\\x00-\\x1f\\x7f]*$" & !~"/[.][.](/|$)" | error("an absolute path without ..")
	dns_name:      =~#dnsName & =~"^.{1,253}$" & !~"^[0-9.]+$" | error("a DNS name")
	ip_address:    =~#ipAddress | error("an IP address")
	host:          =~#dnsName & =~"^.{1,253}$" & !~"^[0-9.]+$" | =~#ipAddress | error("a DNS name or an IP address")
	network:       =~#network | error("an IP address, or a network such as 192.0.2.0/24")
	url:           =~#url | error("a URL such as https://example.org/path")
	email:         =~#email | error("an email address")
	account_name:  #AccountName | error("the name of a user or a group")
}

#dnsName:   "^[A-Za-z0-9]([A-Za-z0-9-]{0,61}[A-Za-z0-9])?([.][A-Za-z0-9]([A-Za-z0-9-]{0,61}[A-Za-z0-9])?)*$"
#email:     "^[A-Za-z0-9_+-]+([.][A-Za-z0-9_+-]+)*@[A-Za-z0-9]([A-Za-z0-9-]{0,61}[A-Za-z0-9])?([.][A-Za-z0-9]([A-Za-z0-9-]{0,61}[A-Za-z0-9])?)*$"
#url:       "^[a-z][a-z0-9+.-]*://([A-Za-z0-9._~%-]+@)?([A-Za-z0-9_][A-Za-z0-9_.-]*|\\[[0-9A-Fa-f:.]+\\])(:([1-9][0-9]{0,3}|[1-5][0-9]{4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|6553[0-5]))?([/?#][A-Za-z0-9._~:/?#@!$&'()*+,;=%\\[\\]-]*)?$"
#ipAddress: "^((25[0-5]|2[0-4][0-9]|1[0-9]{2}|[1-9]?[0-9])([.](25[0-5]|2[0-4][0-9]|1[0-9]{2}|[1-9]?[0-9])){3}|(([0-9A-Fa-f]{1,4}:){7}([0-9A-Fa-f]{1,4}|:)|([0-9A-Fa-f]{1,4}:){1,6}:|([0-9A-Fa-f]{1,4}:){1,6}:[0-9A-Fa-f]{1,4}|([0-9A-Fa-f]{1,4}:){1,5}(:[0-9A-Fa-f]{1,4}){1,2}|([0-9A-Fa-f]{1,4}:){1,4}(:[0-9A-Fa-f]{1,4}){1,3}|([0-9A-Fa-f]{1,4}:){1,3}(:[0-9A-Fa-f]{1,4}){1,4}|([0-9A-Fa-f]{1,4}:){1,2}(:[0-9A-Fa-f]{1,4}){1,5}|[0-9A-Fa-f]{1,4}:(:[0-9A-Fa-f]{1,4}){1,6}|:((:[0-9A-Fa-f]{1,4}){1,7}|:)|::([Ff]{4}:)?(25[0-5]|2[0-4][0-9]|1[0-9]{2}|[1-9]?[0-9])([.](25[0-5]|2[0-4][0-9]|1[0-9]{2}|[1-9]?[0-9])){3}))$"
#network:   "^((25[0-5]|2[0-4][0-9]|1[0-9]{2}|[1-9]?[0-9])([.](25[0-5]|2[0-4][0-9]|1[0-9]{2}|[1-9]?[0-9])){3}(/(3[0-2]|[12]?[0-9]))?|(([0-9A-Fa-f]{1,4}:){7}([0-9A-Fa-f]{1,4}|:)|([0-9A-Fa-f]{1,4}:){1,6}:|([0-9A-Fa-f]{1,4}:){1,6}:[0-9A-Fa-f]{1,4}|([0-9A-Fa-f]{1,4}:){1,5}(:[0-9A-Fa-f]{1,4}){1,2}|([0-9A-Fa-f]{1,4}:){1,4}(:[0-9A-Fa-f]{1,4}){1,3}|([0-9A-Fa-f]{1,4}:){1,3}(:[0-9A-Fa-f]{1,4}){1,4}|([0-9A-Fa-f]{1,4}:){1,2}(:[0-9A-Fa-f]{1,4}){1,5}|[0-9A-Fa-f]{1,4}:(:[0-9A-Fa-f]{1,4}){1,6}|:((:[0-9A-Fa-f]{1,4}){1,7}|:)|::([Ff]{4}:)?(25[0-5]|2[0-4][0-9]|1[0-9]{2}|[1-9]?[0-9])([.](25[0-5]|2[0-4][0-9]|1[0-9]{2}|[1-9]?[0-9])){3})(/(12[0-8]|1[01][0-9]|[1-9]?[0-9]))?)$"
