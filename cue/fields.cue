package gyrum

import "list"

// An absolute path without `..` elements. gyrum cleans it before comparing it. Names may have all characters that a file system
// allows, even a newline.
#Path: =~"^/[^\\x00]*$" & !~"(^|/)\\.\\.(/|$)" & =~"[^/.]|\\.\\.\\."

// An absolute path that may be / itself.
#Directory: =~"^/[^\\x00]*$" & !~"(^|/)\\.\\.(/|$)"

// A path within the role's files folder.
#Source: =~"^[^/\\x00-\\x1f\\x7f][^\\x00-\\x1f\\x7f]*$" & !~"(^|/)\\.\\.?(/|$)" & !~"//|/$"

// Permission bits as a quoted octal string of three or four digits; a fifth, leading 0 is accepted.
#Mode: =~"^([0-7]{3,4}|0[0-7]{4})$"

// A user or group: a name, which may contain spaces, or a numeric id as a quoted string.
#Account: =~"^([0-9]{1,9}|[1-3][0-9]{9}|4[01][0-9]{8}|42[0-8][0-9]{7}|429[0-3][0-9]{6}|4294[0-8][0-9]{5}|429490[0-9]{4}|42949[1-5][0-9]{4}|429496[0-6][0-9]{3}|4294967[01][0-9]{2}|42949672[0-8][0-9]|429496729[0-4])$|^([0-9]+ ?)?[^\\x00-\\x20\\x7f:/,0-9+~-]( ?[^\\x00-\\x20\\x7f:/,])*$"

// The name of a new user or group, as useradd(8) accepts it on all systems.
#AccountName: =~"^[a-z_][a-z0-9_.-]{0,31}$"

// The name of a user or group that may exist already. Others may have chosen it, such as Debian-exim.
#ExistingAccount: #Account & !~"^[0-9]+$"

// Where a secret's value is kept: `file:/absolute/path`, `credential:NAME`, `age:path/in/catalog` or `exec:NAME`.
#SecretRef: {
	// provider:name. The value is fetched on the host and never appears in the catalog, a report or a log.
	secret_ref!: #Reference | error("R11: file:/absolute/path, credential:NAME, age:path/in/catalog or exec:NAME")
}

// A reference to a secret, provider:name.
#Reference: =~"^(file:/[^\\x00-\\x1f\\x7f]+|age:[^/\\x00-\\x1f\\x7f][^\\x00-\\x1f\\x7f]*|(credential|exec):[A-Za-z0-9_][A-Za-z0-9_.-]*)$" & !~"(:|/)\\.\\.(/|$)"

// Environment variables by name. A value is a string, or a reference to a secret.
#Vars: {
	[!~#names]:                                                               error("a variable name: letters, digits and underscores, not beginning with a digit")
	[(=~#names & !~#secretNames & !~#keyNames) | (=~#names & =~#plainNames)]: #Value | #SecretRef | error("a string in quotes without NUL, noncharacters and literal secrets (R11), or {secret_ref: \"provider:name\"}")
	[=~#names & =~#secretNames & !~#plainNames]:                              =~#plainValues | #SecretRef | error("R11: a literal secret (by its name); write {secret_ref: \"provider:name\"}")
	[=~#names & =~#keyNames & !~#secretNames & !~#plainNames]:                (#Value & !~#opaqueValues) | #SecretRef | error("R11: a literal secret (by its name and shape); write {secret_ref: \"provider:name\"}")
}

// Environment variables of a command. They must not have secrets, because reports keep what a command prints.
#Plain: {
	[!~#names]:                                                               error("a variable name: letters, digits and underscores, not beginning with a digit")
	[(=~#names & !~#secretNames & !~#keyNames) | (=~#names & =~#plainNames)]: #Value | error("a string in quotes without NUL, noncharacters and literal secrets (R11)")
	[=~#names & =~#secretNames & !~#plainNames]:                              =~#plainValues | error("R11: a literal secret (by its name); have the command read it from a file that a file or env resource writes")
	[=~#names & =~#keyNames & !~#secretNames & !~#plainNames]:                (#Value & !~#opaqueValues) | error("R11: a literal secret (by its name and shape); have the command read it from a file that a file or env resource writes")
}

// Names that systemd accepts for variables.
#names: "^[A-Za-z_][A-Za-z0-9_]*$"

// The value of a variable: any text that systemd reads unchanged. That excludes NUL and the code points that Unicode reserves as
// noncharacters.
#Value: !~#unreadable & !~#secretShapes & !~#passwordURLs

// Characters that make systemd refuse the whole file. Those above U+FFFF are listed one by one, because editors that validate with
// JSON schemas see each of them as two UTF-16 units.
#unreadable: "[\\x00\uFDD0-\uFDEF\uFFFE\uFFFF]|\U0001FFFE|\U0001FFFF|\U0002FFFE|\U0002FFFF|\U0003FFFE|\U0003FFFF|\U0004FFFE|\U0004FFFF|\U0005FFFE|\U0005FFFF|\U0006FFFE|\U0006FFFF|\U0007FFFE|\U0007FFFF|\U0008FFFE|\U0008FFFF|\U0009FFFE|\U0009FFFF|\U000AFFFE|\U000AFFFF|\U000BFFFE|\U000BFFFF|\U000CFFFE|\U000CFFFF|\U000DFFFE|\U000DFFFF|\U000EFFFE|\U000EFFFF|\U000FFFFE|\U000FFFFF|\U0010FFFE|\U0010FFFF"

// Text in a manifest, without secrets.
#Text: !~#secretShapes

// A command: a string, by /bin/sh -c, or a list of program and arguments, without a shell.
#Run: (#Text & =~"[^ \\t\\r\\n]" & !~"\\x00") | (list.MinItems(1) & [...(#Text & !~"\\x00") | error("a string without NUL; no literal secret (R11)")])

// A text for people, which messages quote.
#Sentence: #Text & =~"[^ \\t\\r\\n]"

// Names whose values are secrets.
#secretNames: "(?i)PASSWORD|PASSWD|PASSPHRASE|SECRET|CREDENTIAL|API_?KEY|(ACCESS|PRIVATE|ENCRYPTION|SIGNING|MASTER|AUTH|LICENSE)_?KEY|TOKEN(_|[0-9]|$)|(^|_)(PASS|PWD|PIN)(_|[0-9]|$)|^REDISCLI_AUTH$"

// Names of variables that only describe a secret, such as its file or its lifetime.
#plainNames: "(?i)_(FILE|FILENAME|PATH|DIR|DIRECTORY|FOLDER|URL|URI|ENDPOINT|HOST|PORT|NAME|NAMES|ID|TTL|TIMEOUT|EXPIRY|EXPIRES|EXPIRATION|LIFETIME|AGE|INTERVAL|LENGTH|LEN|SIZE|COUNT|LIMIT|MIN|MAX|ENABLED|DISABLED|REQUIRED|ALGORITHM|ALG|TYPE|KIND|HEADER|POLICY|PROVIDER|BACKEND|STORE|ISSUER|AUDIENCE|SCOPE|VERSION|REF|COMMAND|CMD|PREFIX|SUFFIX|FORMAT|AUTHENTICATION|HELPER|ROTATION|DAYS|HOURS|MINUTES|SECONDS|MS|DURATION|VALIDITY|METHOD|MODE|SCHEME|COST|ROUNDS|ITERATIONS|RETRIES|ATTEMPTS|HISTORY|COMPLEXITY|STRENGTH|PRIORITY|LOCATION|REGION|NAMESPACE|ENGINE|DRIVER|MAPS|QUERY|FIELD|ATTRIBUTE|PROMPT|REGEX|RATE|THRESHOLD)$|(PASSWORD|SECRET|CREDENTIAL|KEY)S?_?(MIN|MAX)?(FILE|PATH|DIR|NAME|LEN|LENGTH|AGE|POLICY|AUTHENTICATION)$|(^|_)(PUBLIC|CACHE|ROUTING|PARTITION|SORT)_KEY$|(^|_)(GPIO|CPU|LED)_PIN$|(FASTCGI|UWSGI|SCGI)_PASS$|^(OLD)?PWD$"

// Values that are never secrets: empty text, switches, hash algorithms, system paths, and URLs of a server without login or path.
#plainValues: "(?i)^(|true|false|yes|no|on|off|none|0|1|null|auto|enabled|disabled|required|optional|md5|sha-?(256|512)|scram-sha-256|bcrypt|yescrypt|argon2(id)?|(unix:)?/(etc|run|var|usr|opt|srv|home|root)/[a-z0-9_./-]+|https?://[a-z0-9_.-]+(:[0-9]+)?/?)$"

// Names that may mean a key, and values that then look like one.
#keyNames:     "(?i)(^|_)(KEY|SALT|AUTH|PEPPER|SEED)[0-9]*$"
#opaqueValues: "^[A-Za-z0-9+/_=-]{20,}$"

// Values that are always secrets: private keys, tokens of clouds and of git servers, signed tokens.
#secretShapes: "-----BEGIN ([A-Z0-9]+ )*PRIVATE KEY( BLOCK)?-----|\\b(AKIA|ASIA)[0-9A-Z]{16}\\b|\\bgh[pousr]_[A-Za-z0-9]{36,}|\\bgithub_pat_[A-Za-z0-9_]{22,}|\\bglpat-[A-Za-z0-9_-]{20,}|\\bxox[abposr]-[A-Za-z0-9-]{10,}|\\b[rs]k_live_[A-Za-z0-9]{16,}|\\bsk-[A-Za-z0-9_-]{32,}|\\bAIza[0-9A-Za-z_-]{35}|\\bnpm_[A-Za-z0-9]{36}|\\beyJ[A-Za-z0-9_-]{10,}\\.eyJ[A-Za-z0-9_-]{10,}\\.[A-Za-z0-9_-]{10,}|\\bAGE-SECRET-KEY-1[0-9A-Z]{50,}"

// URLs with a password. A placeholder instead of the password is allowed.
#passwordURLs: "[A-Za-z][A-Za-z0-9+.-]*://[^/\\s:@]*:[^/\\s:@${<*%][^/\\s@]*@"
