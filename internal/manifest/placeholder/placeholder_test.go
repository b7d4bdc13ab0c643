package placeholder

import (
	"encoding/json"
	"net/url"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"
)

func TestExpand(t *testing.T) {
	values := map[string]string{"a": `p "&+/`, "b-2": "${secret:a}", "binary": "\xff", "large": strings.Repeat("x", MaxExpanded)}
	for text, want := range map[string]string{
		"${secret:a}${secret:b-2}.":        `p "&+/${secret:a}.`,
		"${secret:a|json}":                 `p \"&+/`,
		"${secret:a | url}":                "p%20%22%26%2B%2F",
		"$${secret:a} $$${secret:a}":       `${secret:a} $p "&+/`,
		"$$ ${HOME} {secret:a} $${secret:": "$$ ${HOME} {secret:a} ${secret:",
	} {
		if got, err := Expand(text, values, ""); got != want || err != nil {
			t.Errorf("%s: got %q, %v, want %q", text, got, err, want)
		}
	}
	for _, text := range []string{"${secret:a", "${secret:}", "${secret: a}", "${secret:a|xml}", "${secret:c}", "${secret:binary|json}", "${secret:large}."} {
		if _, err := Expand(text, values, ""); err == nil {
			t.Errorf("%s was accepted", text)
		}
	}
}

func TestRedact(t *testing.T) {
	const template, earlier = "port = 2\npw = ${secret:a}\n${secret:key}\n", "port = 1\ngone = ${secret:gone}\n"
	values := map[string]string{"a": "new", "key": "k1\nk2"}
	for content, want := range map[string]string{
		"":                             "",
		"port = 2\npw = new\nk1\nk2\n": template,
		"port = 1\npw = old\no1\no2\n": "port = 1\npw = (hidden)\n(hidden)\n",
		"port = new\n# was old\n":      "port = (hidden)\n(hidden)\n",
		"gone = old\nold = x\nk1":      "gone = (hidden)\n(hidden)",
		"pw = new old\n":               "pw = (hidden)\n",
	} {
		if got := Redact(content, values, template, earlier); got != want {
			t.Errorf("%q: got %q, want %q", content, got, want)
		}
	}
}

func TestFormer(t *testing.T) {
	for _, c := range [][3]string{
		{"x\ndsn = u:old@h\r\ndsn = u:public@h\n", "${secret:b}\ndsn = u:${secret:a}@h\ndsn = u:public@h\n", ""},
		{"[a]\npw=old\n", "${secret:a}", "pw"},
		{`{"pw": "old", "a": "b"}`, "${secret:a}", "pw"},
	} {
		if got := Former(c[0], c[1], c[2]); !slices.Equal(got, []string{"old"}) {
			t.Errorf("%q: got %q", c[0], got)
		}
	}
}

func FuzzPlaceholders(f *testing.F) {
	f.Add("a = ${secret:a}\n$${secret:a} $$${secret:a|url}", "p\"\\ @\n%")
	f.Fuzz(func(t *testing.T, text, value string) {
		if got, err := Expand(Quote(text), nil, ""); got != text || err != nil {
			t.Errorf("quoted text expands to %q, %v", got, err)
		}
		var decoded string
		if err := json.Unmarshal([]byte(`"`+Escape(value, JSON)+`"`), &decoded); err != nil || utf8.ValidString(value) && decoded != value {
			t.Errorf("JSON: %q, %v", decoded, err)
		}
		u, err := url.Parse("db://u:" + Escape(value, URL) + "@h")
		if err != nil {
			t.Fatal(err)
		}
		if got, _ := u.User.Password(); got != value {
			t.Errorf("URL: %q", got)
		}
		old, _ := Expand(text, map[string]string{"a": "Z" + value + "Z"}, "")
		if got := Redact(old, map[string]string{"a": value}, text); strings.Contains(got, "Z") && !strings.Contains(text, "Z") {
			t.Errorf("the diff shows %q", got)
		}
	})
}

func TestUnfit(t *testing.T) {
	for _, c := range []struct {
		line, value string
		isUnfit     bool
	}{
		{"mysqldump -p${secret:db}", "Tr0ub$dor&3", true},
		{"stats auth admin:${secret:db}", "N3w stats#pw", true},
		{"@daily mysqldump -p${secret:db|cron}", "a&b", true},
		{`echo "a" ${secret:db}`, "a b", true},
		{`password = "${secret:db}"`, `a"b`, true},
		{`password = "${secret:db}"`, "a$b", true},
		{"password = '${secret:db}'", "it's", true},
		{"password = ${secret:db}", "a\nb", true},
		{"@daily ping --token=${secret:db|shell}", "5%off", true},
		{`curl -H "Token: ${secret:db|shell}"`, "a$b", true},
		{"PASSWORD=${secret:db}", "~root/a", true},
		{"@daily ping --token='${secret:db|cron}'", "5% $off", false},
		{"ann:${secret:db}", "a\nb", true},
		{"password:${secret:db}", `a\b`, true},
		{"url = postgresql://app:${secret:db}@db/app", "a/b", true},
		{"url = postgresql://app:${secret:db|url}@db/app", "a/b", false},
		{"ann:${secret:db}", "a $b", false},
		{"@daily ping ${secret:db|raw}", "5% $off", false},
		{"mysqldump -p${secret:db}", "5%off", false},
		{"mysqldump -p${secret:db}", "Summer-2024!+/=", false},
		{"mysqldump -p${secret:db|shell}", "a $b", false},
		{"mysqldump -p${secret:other}", "a $b", false},
		{`password = "${secret:db}"`, "it's a #1", false},
		{"password = '${secret:db}'", `a "$b`, false},
		{"${secret:db}", "-----BEGIN KEY-----\nabc", false},
		{"password = $${secret:db}", "a b", false},
	} {
		path := "/etc/app.conf"
		if strings.HasPrefix(c.line, "@daily") {
			path = "/etc/cron.d/app"
		}
		lines := Unfit(path, "first\n"+c.line+"\n", func(name string) bool { return name == "db" }, c.value)
		if isNamed := len(lines) == 1 && lines[0] == 2; isNamed != c.isUnfit {
			t.Errorf("%s with %q: got the lines %v", c.line, c.value, lines)
		}
	}
}

func TestAHashIsUnfitOnlyWhereVariablesExpand(t *testing.T) {
	const hash = "$2a$14$abcdefghijklmnopqrstuv"
	for _, c := range []struct {
		path, text string
		isUnfit    bool
	}{
		{"/etc/caddy/Caddyfile", "basicauth {\n ann ${secret:h}\n}", false},
		{"/etc/mosquitto/passwd", "sensor1:${secret:h}", false},
		{"/etc/dovecot/users", "ann:${secret:h}:1000:1000::/home/ann", false},
		{"/etc/prometheus/web.yml", "basic_auth_users:\n  ann: ${secret:h}", false},
		{"/srv/app/.env", "HASH='${secret:h}'", false},
		{"/srv/app/.env", "hash=${secret:h}", true},
		{"/etc/app.conf", "HASH=${secret:h}", true},
		{"/etc/app.conf", `hash="${secret:h}"`, true},
		{"/root/setup", "#!/bin/sh\nchpasswd -e <<END\nann:${secret:h}\nEND", true},
		{"/usr/local/bin/setup", "usermod -p ${secret:h} ann", true},
		{"/srv/app/compose.yaml", "  HASH: ${secret:h}", true},
		{"/srv/app/stack.yml", "services:\n  a:\n    command: ${secret:h}", true},
		{"/srv/www/config.php", `$hash = "${secret:h}";`, true},
		{"/etc/cron.d/app", "@daily root app ${secret:h}", true},
	} {
		lines := Unfit(c.path, c.text, func(string) bool { return true }, hash)
		if (len(lines) > 0) != c.isUnfit {
			t.Errorf("%s with %q: got the lines %v", c.path, c.text, lines)
		}
	}
}

func TestRawChangesNothing(t *testing.T) {
	const value = `it's "5%" $\d`
	got, err := Expand("${secret:a|raw}", map[string]string{"a": value}, "")
	if got != value || err != nil {
		t.Errorf("got %q, %v", got, err)
	}
}
