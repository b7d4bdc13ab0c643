package gyrum

import "list"

// An absolute path without `..` elements. gyrum cleans it before comparing it. Names may have all characters that a file system
// allows, even a newline.
#Path: =~"^/[^\\x00]*$" & !~"(^|/)\\.\\.(/|$)" & =~"[^/.]|\\.\\.\\."

// An absolute path that may be / itself.
#Directory: =~"^/[^\\x00]*$" & !~"(^|/)\\.\\.(/|$)"

// A path within the role's files directory.
#Source: =~"^[^/\\x00-\\x1f\\x7f][^\\x00-\\x1f\\x7f]*$" & !~"(^|/)\\.\\.?(/|$)" & !~"//|/$"

// Permission bits as a quoted octal string of three or four digits; a fifth, leading 0 is accepted.
#Mode: =~"^([0-7]{3,4}|0[0-7]{4})$"

// Permission bits, or keep. A type with such a mode also accepts keep for owner and group.
#ModeOrKeep: =~"^([0-7]{3,4}|0[0-7]{4}|keep)$"

// A user or group: a name, which may contain spaces, or a numeric id as a quoted string.
#Account: =~"^([0-9]{1,9}|[1-3][0-9]{9}|4[01][0-9]{8}|42[0-8][0-9]{7}|429[0-3][0-9]{6}|4294[0-8][0-9]{5}|429490[0-9]{4}|42949[1-5][0-9]{4}|429496[0-6][0-9]{3}|4294967[01][0-9]{2}|42949672[0-8][0-9]|429496729[0-4])$|^([0-9]+ ?)?[^\\x00-\\x20\\x7f:/,0-9+~-]( ?[^\\x00-\\x20\\x7f:/,])*$"

// The name of a Debian package, optionally with an architecture.
#PackageName: =~"^[a-z0-9][a-z0-9+.-]+(:[a-z0-9][a-z0-9-]*)?$"

// The name of a new user or group, as useradd(8) accepts it on all systems.
#AccountName: =~"^[a-z_][a-z0-9_.-]{0,31}$"

// The name of a user or group that may exist already. Others may have chosen it, such as Debian-exim.
#ExistingAccount: #Account & !~"^[0-9]+$"

// Where a secret's value is kept: `file:/absolute/path`, `credential:NAME`, `age:path/in/catalog` or `exec:NAME`.
#SecretRef: {
	// provider:name. The value is fetched on the host and never appears in the catalog, a report or a log.
	secret_ref!: #Reference | error("R11: file:/absolute/path, credential:NAME, age:path/in/catalog or exec:NAME")
}

// The health probe of a unit.
#Health: {
	// A TCP port that must accept connections on address, by default on 127.0.0.1 or ::1.
	tcp?: int & >=1 & <=65535 | error("a port from 1 to 65535; an IP address belongs in the field address")
	// An IP address of this host, for tcp.
	address?: =~"^((25[0-5]|2[0-4][0-9]|1[0-9]{2}|[1-9]?[0-9])(\\.(25[0-5]|2[0-4][0-9]|1[0-9]{2}|[1-9]?[0-9])){3}|[0-9A-Fa-f]{0,4}(:[0-9A-Fa-f]{0,4}){2,7})$" | error("an IP address of this host, without a port or brackets")
	// A URL on localhost or an IP address of this host that must answer GET with the expected status.
	http?: =~"^http://(localhost|(25[0-5]|2[0-4][0-9]|1[0-9]{2}|[1-9]?[0-9])(\\.(25[0-5]|2[0-4][0-9]|1[0-9]{2}|[1-9]?[0-9])){3}|\\[[0-9A-Fa-f]{0,4}(:[0-9A-Fa-f]{0,4}){2,7}\\])(:([1-9][0-9]{0,3}|[1-5][0-9]{4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|6553[0-5]))?([/?]([!-$&-~]|%[0-9A-Fa-f]{2})*)?$" | error("an http:// URL on localhost or an IP address of this host, such as http://127.0.0.1:8080/healthz; for a TLS port, use tcp")
	// The status that http must answer with; by default any from 200 to 299.
	status?: int & >=200 & <=599 | error("an HTTP status from 200 to 599, without quotes")
	// A command that must exit with 0, written like that of the type command. Only a confirmed apply and a person's doctor run it.
	run?: #Run | error("a string for /bin/sh -c, or a list of strings run without a shell; no literal secret (R11)")
	// The user who runs the command; by default, root.
	user?: #ExistingAccount | error("the name of a user")
	// How long the unit may take to become healthy after a start, restart or reload; by default 30s.
	timeout?: (=~"^([1-9][0-9]{0,3}h)?([1-9][0-9]{0,4}m)?([1-9][0-9]{0,6}s)?([1-9][0-9]{0,8}ms)?$" & !="") | error("a duration such as \"30s\" or \"5m\"")
	// Another unit that may own the port, such as a reverse proxy or docker.service.
	listener?: =~"^[A-Za-z0-9:_.\\\\@-]{1,240}\\.(service|socket|scope|slice)$" | error("a unit name with its suffix: .service, .socket, .scope or .slice")
}

// A reference to a secret, provider:name.
#Reference: =~"^(file:/[^\\x00-\\x1f\\x7f]+|age:[^/\\x00-\\x1f\\x7f][^\\x00-\\x1f\\x7f]*|(credential|exec):[A-Za-z0-9_][A-Za-z0-9_.-]*)$" & !~"(:|/)\\.\\.(/|$)"

// The secrets that placeholders in a text name.
#Secrets: {
	[!~#placeholderNames]: error("a name of letters, digits, underscores and hyphens that begins with a letter or underscore")
	[=~#placeholderNames]: #SecretRef | error("{secret_ref: \"provider:name\"}, never the value (R11)")
}

// Names that a placeholder can have.
#placeholderNames: "^[A-Za-z_][A-Za-z0-9_-]*$"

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

// Human-readable text, which messages quote.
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

// A PostgreSQL identifier. The server would truncate one of more than 63 bytes.
#PostgresName: =~"^([ -~]{1,63}|[^\\x00-\\x1f\\x7f-\\x9f]{1,15})$"

// Mount options, separated by commas. Every user can read /etc/fstab, so a password is not among them.
#MountOptions: =~"^[!\"$-~][!-~]*$" & !~"(^|,)((password2?|pass|passwd|secret)=|(remount|move)(,|$)|user(name)?=[^,]*%)"

// Dates in the form 2027-01-31 that the calendar does not have.
#missingDays: "^0000|^[0-9]{4}-(02-3[01]|(0[469]|11)-31)|^([0-9]{2}([02468][1235679]|[13579][01345789])|([02468][1235679]|[13579][01345789])00)-02-29"

// A schedule that Debian's cron runs.
#CronSchedule: string &
	// five fields, or a nickname
	=~"^(@(reboot|yearly|annually|monthly|weekly|daily|midnight|hourly)|[^@ \\t]+([ \\t]+[^ \\t]+){4})$" &
	// lists of values and ranges
	=~"(?i)^(@[a-z]+|(((\\*|[0-9]{1,2}-[0-9]{1,2}|[a-z]{3}-[a-z]{3})(/(0?[1-9]|[1-5][0-9]|60))?|[0-9]{1,2}|[a-z]{3})(,|[ \\t]+|$))+)$" &
	// names
	=~"(?i)^(@[a-z]+|([^ \\ta-z]+[ \\t]+){3}([^ \\ta-z]|jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)+[ \\t]+([^ \\ta-z]|sun|mon|tue|wed|thu|fri|sat)+)$" &
	!~",([ \\t]|$)" &
	// minute
	!~"\\b(6[1-9]|[7-9][0-9])|(^|[^/])60" &
	// hour
	!~"^([^ \\t]+[ \\t]+){1}([^ \\t]*[,-])?(2[4-9]|[3-5][0-9])\\b" &
	// day of month
	!~"^([^ \\t]+[ \\t]+){2}([^ \\t]*[,-])?(0+|3[2-9]|[45][0-9])\\b" &
	// month
	!~"^([^ \\t]+[ \\t]+){3}([^ \\t]*[,-])?(0+|1[3-9]|[2-5][0-9])\\b" &
	// day of week
	!~"^([^ \\t]+[ \\t]+){4}([^ \\t]*[,-])?(0?[89]|[1-5][0-9])\\b" &
	// a date that does not exist
	!~"(?i)^([^ \\t]+[ \\t]+){2}(3[01][ \\t]+(0?2|feb)|31[ \\t]+(0?[469]|11|apr|jun|sep|nov))[ \\t]+\\*$" &
	// from here on: descending ranges, which cron accepts and never matches
	!~"\\b(1[0-9]-0?|2[0-9]-[01]?|3[0-9]-[0-2]?|4[0-9]-[0-3]?|5[0-9]-[0-4]?)[0-9]\\b" &
	!~"\\b(0?1-0?0|0?2-0?[0-1]|0?3-0?[0-2]|0?4-0?[0-3]|0?5-0?[0-4]|0?6-0?[0-5]|0?7-0?[0-6]|0?8-0?[0-7]|0?9-0?[0-8])\\b" &
	!~"\\b(11-10|12-1[0-1]|13-1[0-2]|14-1[0-3]|15-1[0-4]|16-1[0-5]|17-1[0-6]|18-1[0-7]|19-1[0-8])\\b" &
	!~"\\b(21-20|22-2[0-1]|23-2[0-2]|24-2[0-3]|25-2[0-4]|26-2[0-5]|27-2[0-6]|28-2[0-7]|29-2[0-8])\\b" &
	!~"\\b(31-30|32-3[0-1]|33-3[0-2]|34-3[0-3]|35-3[0-4]|36-3[0-5]|37-3[0-6]|38-3[0-7]|39-3[0-8])\\b" &
	!~"\\b(41-40|42-4[0-1]|43-4[0-2]|44-4[0-3]|45-4[0-4]|46-4[0-5]|47-4[0-6]|48-4[0-7]|49-4[0-8])\\b" &
	!~"\\b(51-50|52-5[0-1]|53-5[0-2]|54-5[0-3]|55-5[0-4]|56-5[0-5]|57-5[0-6]|58-5[0-7]|59-5[0-8])\\b" &
	!~"(?i)(mon|tue|wed|thu|fri|sat)-sun|(tue|wed|thu|fri|sat)-mon|(wed|thu|fri|sat)-tue|(thu|fri|sat)-wed|(fri|sat)-thu|(sat)-fri" &
	!~"(?i)(feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)-jan|(mar|apr|may|jun|jul|aug|sep|oct|nov|dec)-feb|(apr|may|jun|jul|aug|sep|oct|nov|dec)-mar|(may|jun|jul|aug|sep|oct|nov|dec)-apr|(jun|jul|aug|sep|oct|nov|dec)-may|(jul|aug|sep|oct|nov|dec)-jun|(aug|sep|oct|nov|dec)-jul|(sep|oct|nov|dec)-aug|(oct|nov|dec)-sep|(nov|dec)-oct|(dec)-nov"

// A hostname that the kernel accepts and that systemd does not alter at boot.
#Hostname: =~"^[A-Za-z0-9]([A-Za-z0-9-]{0,61}[A-Za-z0-9])?(\\.[A-Za-z0-9]([A-Za-z0-9-]{0,61}[A-Za-z0-9])?)*$" & =~"^.{1,64}$"

// A locale: language[_territory][.codeset][@modifier].
#Locale: =~"^[A-Za-z][A-Za-z0-9_]{0,31}(\\.[A-Za-z0-9_-]{1,32})?(@[A-Za-z0-9_-]{1,32})?$"
