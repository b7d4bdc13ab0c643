package format_test

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"gyrum.ai/internal/format/ini"
	"gyrum.ai/internal/util/seed"
)

// reading is what a program reads from a file: the values by "section/key". It is nil if the program rejects the file.
type reading map[string][]string

// noValue is what a reading has for a key without a value.
const noValue = "(none)"

// program is a reader of INI files, and the material of the files that it is given.
type program struct {
	name, command string
	cases         int
	paths         []string // they decide whether gyrum knows the dialect
	sections      []string
	lines         []string // besides commonLines; K stands for a key
	bare, lists   bool
	flat          bool // its readings have no sections
	unquotes      bool
	read          func(t *testing.T, texts []string) []reading
}

var (
	commonLines = []string{"K=1", "K = 2", "K = v", "K\t=\t3 ", "K =", "  K = 4", "\tK=5", "", "; K = 6", "K = \"a b\"", "K = C:\\", "K = [", "K = 7 ; c"}
	keys        = []string{"k", "k", "a_b", "a_b", "a-b", "K", "kk", "z"}
	values      = []string{"v", "v", "4", "a b", "", `"a;b#c"`, "a;b", "a#b", "a # b", "a ; b", "50%", "a=b", "a: b", "no way", "a!", "a&b", "it's", `a\sb`, "a$", "[x]", "é"}
	mysqlLines  = []string{"K", "K  # c", "K # a=b", "K=8 # c", "  K", "# K", "skip-K", "loose-K=9", "K = \"a", "K\u00a0= 1"}
	phpLines    = []string{"K", "K = \"x\nK = y\n\"", "K = \"x\n[t]\n\"", "K = 'a;b'", "K = \"a\\\"b\" ; \"", "K\u00a0= 1"}
)

var programs = []program{
	{name: "configparser", command: "python3", cases: 3000, paths: []string{"/a.conf", "/a.ini", "/etc/fail2ban/jail.local"}, sections: []string{"s", "t", "DEFAULT"}, bare: true,
		lines: []string{"K:2", "K: 2", "K:", "K:\t2", "K : a=b", "K:a=b", "K\u00a0= 1", "\u00a0K = 1", "K", "K # c", "    more", "    six==1.0", "  [t]", "  dummy[K=/t]", "# K", "K = \"a", "K v"},
		read:  inOneProcess("python3", "-I", "-S", "-c", configparser)},
	{name: "parse_ini_file", command: "php", cases: 3000, paths: []string{"/a.ini", "/etc/php-fpm.conf"}, sections: []string{"s", "t"}, unquotes: true,
		lines: phpLines, read: inOneProcess("php", "-n", "-r", parseINI)},
	{name: "php.ini", command: "php", cases: 80, paths: []string{"/etc/php/8.2/cli/php.ini"}, sections: []string{"PHP", "s", "s", "t"}, flat: true, unquotes: true,
		lines: append([]string{"K: 1", "[PATH=/x]"}, phpLines...), read: eachFile(readPHPINI)},
	{name: "my.cnf", command: "my_print_defaults", cases: 250, paths: []string{"/etc/mysql/my.cnf", "/a.cnf"}, sections: []string{"mysqld", "server", "mariadb"},
		bare: true, lists: true, flat: true, unquotes: true, lines: append([]string{"[client]", "K: 1"}, mysqlLines...),
		read: eachFile(readOptions("mysqld", "server", "mariadb"))},
	{name: "other.cnf", command: "my_print_defaults", cases: 150, paths: []string{"/a.cnf"}, sections: []string{"s"},
		bare: true, lists: true, flat: true, unquotes: true, lines: append([]string{"[t]"}, mysqlLines...), read: eachFile(readOptions("s"))},
}

const configparser = `
import configparser, json, sys
def read(text):
    p = configparser.ConfigParser(allow_no_value=True)
    try:
        p.read_string(text)
        return {s + "/" + k: ["(none)" if v is None else v] for s in p for k, v in p[s].items()}
    except (configparser.Error, AttributeError):
        return None
json.dump([read(text) for text in json.load(sys.stdin)], sys.stdout)`

const parseINI = `
echo json_encode(array_map(function ($text) {
	if (($all = @parse_ini_string($text, true)) === false) return null;
	$out = new stdClass;
	foreach ($all as $s => $in) foreach (is_array($in) ? $in : [$s => $in] as $k => $v) $out->{(is_array($in) ? $s : "") . "/$k"} = [$v];
	return $out;
}, json_decode(stream_get_contents(STDIN))));`

// inOneProcess returns a reader that gives a script all texts as JSON.
func inOneProcess(command ...string) func(*testing.T, []string) []reading {
	return func(t *testing.T, texts []string) (readings []reading) {
		in, _ := json.Marshal(texts)
		cmd := exec.Command(command[0], command[1:]...)
		cmd.Stdin, cmd.Stderr = bytes.NewReader(in), t.Output()
		out, err := cmd.Output()
		if err = cmp.Or(err, json.Unmarshal(out, &readings)); err != nil || len(readings) != len(texts) {
			t.Fatalf("%s: %v: %.200s", command[0], err, out)
		}
		return readings
	}
}

func eachFile(read func(t *testing.T, file string) reading) func(*testing.T, []string) []reading {
	return func(t *testing.T, texts []string) (readings []reading) {
		file := filepath.Join(t.TempDir(), "file")
		for _, text := range texts {
			if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
			readings = append(readings, read(t, file))
		}
		return readings
	}
}

// readPHPINI starts PHP with a file as its configuration.
func readPHPINI(t *testing.T, file string) (r reading) {
	const script = `$out = new stdClass; foreach (array_slice($argv, 1) as $k) if (get_cfg_var($k) !== false) $out->{"/$k"} = [get_cfg_var($k)]; echo json_encode($out);`
	out, err := exec.Command("php", append([]string{"-n", "-c", file, "-r", script}, keys...)...).CombinedOutput()
	if bytes.Contains(out, []byte("syntax error")) {
		return nil
	}
	if err = cmp.Or(err, json.Unmarshal(out, &r)); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	return r
}

// readOptions returns the options that my_print_defaults prints, under the names by which the server knows them.
func readOptions(groups ...string) func(*testing.T, string) reading {
	return func(_ *testing.T, file string) reading {
		args := append([]string{"--defaults-file=" + file}, groups...)
		out, err := exec.Command("my_print_defaults", args...).Output()
		if err != nil {
			return nil
		}
		r := reading{}
		for line := range strings.Lines(string(out)) {
			name, value, assigns := strings.Cut(strings.TrimSuffix(strings.TrimPrefix(line, "--"), "\n"), "=")
			name, skips := strings.CutPrefix(strings.TrimPrefix(name, "loose-"), "skip-")
			if skips {
				value = "(skipped)"
			} else if !assigns {
				value = noValue
			}
			name = "/" + strings.ReplaceAll(name, "-", "_")
			r[name] = append(r[name], value)
		}
		return r
	}
}

func pick(r *rand.Rand, from []string) string { return from[r.IntN(len(from))] }

// generate returns a file and an entry.
func (p program) generate(r *rand.Rand) (string, ini.Entry) {
	var lines []string
	for _, i := range r.Perm(len(p.sections))[:1+r.IntN(len(p.sections))] {
		if len(lines) > 0 || r.IntN(10) > 0 {
			lines = append(lines, fmt.Sprintf(pick(r, append(slices.Repeat([]string{"[%s]"}, 12), "[ %s ]", "[%s] ; c", " [%s]", "[%s] # [c]")), p.sections[i]))
		}
		for range r.IntN(4) {
			lines = append(lines, strings.ReplaceAll(pick(r, [][]string{commonLines, p.lines}[r.IntN(2)]), "K", pick(r, keys)))
		}
	}
	eol := pick(r, []string{"\n", "\n", "\n", "\r\n"})
	e := ini.Entry{Path: pick(r, p.paths), Section: pick(r, p.sections), Key: pick(r, []string{"k", "a_b"}), Values: []string{pick(r, values)}}
	switch kind := r.IntN(12); {
	case kind < 3:
		e.Absent, e.Values = true, nil
	case kind == 3 && p.bare:
		e.Values = nil
	case kind == 4 && p.lists:
		e.List, e.Values = true, []string{"1", pick(r, values)}
	case kind == 5 && len(lines) > 0 && strings.Contains(lines[0], "[") && !strings.Contains(lines[0], "="):
		e.Section = ""
	}
	return strings.Join(lines, eol) + pick(r, []string{eol, eol, ""}), e
}

// disagreement returns what is wrong with a program's readings before and after gyrum has made an entry in sync.
func (p program) disagreement(e ini.Entry, before, after reading) string {
	if after == nil {
		return "the program rejects the file"
	}
	name, want := e.Section+"/"+e.Key, slices.Clone(e.Values)
	if p.flat {
		name = "/" + e.Key
	}
	for i := range want {
		if p.unquotes {
			want[i] = strings.Trim(want[i], `"`)
		}
	}
	got := slices.DeleteFunc(slices.Clone(after[name]), func(value string) bool { return e.Absent && value == "(skipped)" })
	if len(want) == 0 && !e.Absent {
		want = []string{noValue}
	}
	if e.Absent && len(got) > 0 || !slices.Equal(got[max(0, len(got)-len(want)):], want) {
		return fmt.Sprintf("the program reads %q", got)
	}
	for _, other := range slices.Concat(slices.Collect(maps.Keys(before)), slices.Collect(maps.Keys(after))) {
		_, key, _ := strings.Cut(other, "/")
		inherits := e.Section == "DEFAULT" && key == e.Key || before[other] == nil && slices.Equal(after[other], after["DEFAULT/"+key])
		// configparser takes the comment of a key without a value for a part of its name. PHP keeps spaces at the very end of a file.
		same := slices.EqualFunc(before[other], after[other], func(a, b string) bool { return a == b || a == b+" " })
		if other != name && key != e.Key+" # c" && !inherits && !same {
			return fmt.Sprintf("%s changes from %q to %q", other, before[other], after[other])
		}
	}
	return ""
}

// TestProgramsAgree edits generated files. Unless gyrum refuses or has a note, the program must read the declared values, and all
// other keys as before. GYRUM_SOAK_ROUNDS sets the number of seeds.
func TestProgramsAgree(t *testing.T) {
	rounds, err := strconv.Atoi(cmp.Or(os.Getenv("GYRUM_SOAK_ROUNDS"), "1"))
	if err != nil {
		t.Fatal(err)
	}
	for _, p := range programs {
		t.Run(p.name, func(t *testing.T) {
			if _, err := exec.LookPath(p.command); err != nil {
				t.Skip("needs " + p.command)
			}
			for seed := range seed.Cases(rounds) {
				p.round(t, seed)
				if t.Failed() {
					return
				}
			}
		})
	}
}

func (p program) round(t *testing.T, seed uint64) {
	var texts []string
	var entries []ini.Entry
	for r, i := rand.New(rand.NewPCG(seed, 0)), 0; i < p.cases; i++ {
		text, e := p.generate(r)
		if after, note, err := converge(e, text); err == nil && note == "" {
			texts, entries = append(texts, text, after), append(entries, e)
		}
	}
	readings, judged, wrong := p.read(t, texts), 0, 0
	for i, e := range entries {
		if readings[2*i] == nil { // the file was invalid before
			continue
		}
		judged++
		if problem := p.disagreement(e, readings[2*i], readings[2*i+1]); problem != "" {
			if t.Errorf("seed %d: %+v\nbefore %q\nafter  %q\n%s", seed, e, texts[2*i], texts[2*i+1], problem); wrong == 8 {
				return
			}
			wrong++
		}
	}
	if t.Logf("seed %d: the program judged %d of %d cases", seed, judged, p.cases); judged < p.cases/10 {
		t.Error("gyrum refuses too many files")
	}
}

// TestAnErrorAboveTheKey expects a note exactly if PHP does not get as far as the key.
func TestAnErrorAboveTheKey(t *testing.T) {
	if _, err := exec.LookPath("php"); err != nil {
		t.Skip("needs php")
	}
	var texts []string
	for _, value := range []string{"a(b", "a(b)", "a)", "a=b", "a!", "a&", "&a", "a~b", `"a"(b)`, "a&b", "!a", "(a)", "E_ALL & ~(E_NOTICE | 2)", `"a=("`, "a ; b=(", "${A}/b", ""} {
		texts = append(texts, "[PHP]\nz = "+value+"\nk = 1\n")
	}
	for i, r := range inOneProcess("php", "-n", "-r", parseINI)(t, texts) {
		if _, note, err := converge(ini.Entry{Section: "PHP", Key: "k", Values: []string{"1"}}, texts[i]); err != nil || (note != "") != (r == nil) {
			t.Errorf("%q: PHP reads %q; the note is %q, %v", texts[i], r, note, err)
		}
	}
}
