package expand

import (
	"math/rand/v2"
	"os/exec"
	"reflect"
	"strings"
	"testing"

	"gyrum.ai/internal/manifest/placeholder"
	"gyrum.ai/internal/util/seed"
	"gyrum.ai/internal/util/tool"
)

// Whatever parses can be written again and means the same, and no text stops the shell scanner.
func FuzzParseText(f *testing.F) {
	for _, seed := range []string{"${value:a.b}", "$${value:a} $$${host:labels.a.b/c}", "${each:parent.key}${HOME}", "${host:-x} ${value:0:1}", "${value:", "${values.a}",
		`echo "$(a '${value:a}')" \`, "${value:a | upper}", "${value:a | sql}", "${value:a...}", "$${value:${value:a}"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, s string) {
		got, err := parseText(s)
		if err != nil {
			return
		}
		if len(got.literals) != len(got.refs)+1 || !strings.Contains(s, "${") && got.literals[0] != s {
			t.Fatalf("%q is %+v", s, got)
		}
		var again string
		for i, literal := range got.literals {
			if i == len(got.refs) {
				again += escaped(literal)
				break
			}
			r := got.refs[i]
			inside := "{" + r.scope + ":" + strings.Repeat("parent.", r.up) + strings.Join(r.path, ".")
			if r.splice {
				inside += spliceMark
			}
			inside += prefixed("|", r.filter) + "}"
			again += strings.TrimSuffix(escaped(literal+"$"+inside), "$"+inside) + inside
		}
		if second, err := parseText(again); err != nil || !reflect.DeepEqual(got, second) {
			t.Fatalf("%q is written as %q, which is %+v (%v), not %+v", s, again, second, err, got)
		}
		_ = quoteForShell(got)
	})
}

// escaped doubles the dollar signs before everything that looks like a placeholder.
func escaped(s string) (out string) {
	for m := opening().FindStringSubmatchIndex(s); m != nil; m = opening().FindStringSubmatchIndex(s) {
		out, s = out+s[:m[3]]+s[m[2]:m[3]], s[m[3]:]
	}
	return out + s
}

func noise(r *rand.Rand, pieces ...string) (s string) {
	for range r.IntN(6) {
		s += pieces[r.IntN(len(pieces))]
	}
	return s
}

// The shell itself confirms that a value arrives as it is, in one word.
func TestAValueStaysOneWord(t *testing.T) {
	r := seed.Rand(t)
	var script, want string
	for command, result := range map[string]string{
		`p ${value:a}`: "<V>",
		`sh -c 'printf "<%s>" "$1"' sh "x${value:a}"`:       "<xV>",
		`sh -c :; eval "$(: ${value:a})"; p -c x${value:a}`: "<-c><xV>",
		`p x${value:a}y ${value:a}${value:a}`:               "<xVy><VV>",
		`p "$(case a in a) p ${value:a};; esac)"`:           "<<V>>",
		": <<E\nit's\nE\np ${value:a}":                      "<V>",
		`(v=${value:a}; trap 'p "$v"' EXIT)`:                "<V>",
		`if true; then LC_ALL=C p eval ${value:a}; fi`:      "<eval><V>",
		`for i in ${value:a}; do p "$i" \\${value:a}; done`: "<V><\\V>",
		`p "x ${value:a} y"`:                                "<x V y>",
		`p 'x ${value:a} y'`:                                "<x V y>",
		`v=1; p "$v${value:a}" $v${value:a}`:                "<1V><1V>",
		`p "$(p ${value:a})" "$(p "${value:a}")"`:           "<<V>><<V>>",
		`p "it's ${value:a}" \" ${value:a} a#b`:             `<it's V><"><V><a#b>`,
		"# it's\np ${no:-x} $((1+1)) ${value:a}":            "<x><2><V>",
		"p \\\n  `echo a` ${value:a}#${value:a}":            "<a><V#V>",
		`case a in a) (p "\"" ${value:a});; esac`:           `<"><V>`,
		`p $(echo a)#${value:a} "$(echo ')')${value:a}"`:    "<a#V><)V>",
	} {
		parsed, err := parseText(command)
		if err != nil || quoteForShell(parsed) != nil {
			t.Fatalf("%s is refused", command)
		}
		for range 20 {
			value := noise(r, "a", " ", "'", `"`, `\`, "$v", "`p x`", "$(p x)", "*", ";", "\n", "#", ")", "~")
			script += strings.Join(parsed.literals, tool.InSingleQuotes(value)) + "\necho\n"
			want += strings.ReplaceAll(result, "V", value) + "\n"
		}
	}
	sh := exec.Command("sh", "-c", `p() { printf '<%s>' "$@"; }; `+script)
	sh.Dir = t.TempDir()
	if got, err := sh.CombinedOutput(); err != nil || string(got) != want {
		t.Errorf("%v: got\n%s\nwant\n%s", err, got, want)
	}
}

func TestWhereAValueCannotBeQuoted(t *testing.T) {
	for _, command := range []string{"cat <<E\n${value:a}\nE", "a # ${value:a}", "a \\\n# ${value:a}", "`a ${value:a}`", `a \${value:a}`, "$$${value:a}", "$((${value:a}))",
		"${x:-${value:a}}", "$'${value:a}'", `a "${value:a}`,
		`if true; then eval echo ${value:a}; fi`, `LC_ALL=C eval a ${value:a}`, `trap "rm ${value:a}" EXIT`, `trap -- ${value:a} EXIT`, `! { command "eval" ${value:a}; }`,
		`while a; do time \eval ${value:a}; done`, `f() { >x eval ${value:a}; }`, `alias a=${value:a}`, `echo touch ${value:a} | sh -e`, `bash <<<"a ${value:a}"`,
		`[[ ${value:a} -eq 1 ]]`, `a["${value:a}"]=1`, `let "a=${value:a}"`, `(( '${value:a}' ))`, `sh -c \
 "a ${value:a}"`,
		`sh -c "a ${value:a}"`, `a && sudo /bin/bash -euo pipefail -c 'a ${value:a}'`, `su a -c "${value:a} b"`, `a "$(sh -c "$(b) ${value:a}")"`,
		`sh -c ${value:a}${value:a}`, `eval a ${value:a}`} {
		if parsed, err := parseText(command); err != nil || quoteForShell(parsed) == nil {
			t.Errorf("%q is accepted (%v)", command, err)
		}
	}
}

func TestWhichArgumentIsAScript(t *testing.T) {
	for command, want := range map[string]bool{
		"sh -c V": true, "env /bin/bash -euo pipefail -c V": true, "sh -c -- V": true, "sh -c -e V": true, "zsh -lc V": true,
		"su -c V": true, "su - a -s /bin/sh -c V": true, "runuser -l a --command=V": true, "flock -w 5 /lock -c V": true,
		"sh -c script sh V": false, "bash script -c V": false, "ssh -c V": false, "nginx -c V": false, "su a -c script V": false,
		"runuser -u a -- nginx -c V": false, "flock -s /lock nginx -c V": false, "V": false,
	} {
		words := strings.Fields(command)
		if last := len(words) - 1; isScript(words[:last], words[last]) != want {
			t.Errorf("%s: want %t", command, want)
		}
	}
}

// Wherever a value meets the author's text, the host expands exactly the author's secrets.
func TestAValueNeverBecomesASecret(t *testing.T) {
	r := seed.Rand(t)
	secrets := map[string]string{"a": "SECRET"}
	for range 2000 {
		var text, want string
		for range 3 {
			literal := noise(r, "$", "x", "${secret:a}", "$${secret:a}", "{secret:a}", "ret:a}")
			value := noise(r, "$", "${secret:a}", "{secret:a}", "${sec", "ret:a}")
			expanded, err := placeholder.Expand(literal, secrets, "")
			if err != nil {
				t.Fatal(err)
			}
			text, want = text+markSecrets(literal)+value, want+expanded+value
		}
		if got, err := placeholder.Expand(escapeSecrets(text), secrets, ""); err != nil || got != want {
			t.Fatalf("%q becomes %q (%v), not %q", text, got, err, want)
		}
	}
}

// Whatever is reported as a stray reference has its path in the text, and is one itself.
func FuzzStray(f *testing.F) {
	for _, seed := range []string{"${selection:s.0.address}", "{{range $.selections.s}}", "$${host:name}",
		"{{ $labels.host.name }}"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, s string) {
		found := Stray(s)
		if !strings.Contains(s, strings.Trim(found, "${}")) || Stray(found) != found {
			t.Fatalf("%q has the reference %q", s, found)
		}
	})
}
