package unitfile

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

const etc, run, lib = "/etc/systemd/system/", "/run/systemd/system/", "/usr/lib/systemd/system/"

// sourceWith returns a directory as a source. A content that begins with an arrow makes a link, and any other word is the value of Key.
func sourceWith(t *testing.T, files map[string]string) Source {
	t.Helper()
	root := t.TempDir()
	for file, content := range files {
		err := os.MkdirAll(filepath.Dir(root+file), 0o755)
		target, isLink := strings.CutPrefix(content, "->")
		switch {
		case err != nil:
		case isLink:
			err = os.Symlink(target, root+file)
		case content == "":
			err = os.WriteFile(root+file, nil, 0o644)
		default:
			err = os.WriteFile(root+file, []byte("[Service]\nKey="+content+"\n"), 0o644)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	return Source{
		Names:  func(dir string) ([]string, error) { return diskNames(root + dir) },
		Target: func(file string) string { return diskTarget(root + file) },
		Read:   func(file string) ([]byte, error) { return diskRead(root + file) },
	}
}

func keysOf(t *testing.T, u Unit) string {
	t.Helper()
	settings, err := u.Settings()
	if err != nil {
		t.Fatal(err)
	}
	return strings.Join(settings.Values("Service", "Key"), " ")
}

func TestAUnitIsMergedFromItsFiles(t *testing.T) {
	type files = map[string]string
	for _, c := range []struct {
		name, unit string
		files      files
		// own is the unit's own name if it is not unit.
		own, want string
		masked    bool
	}{
		{name: "no file", unit: "a.service"},
		{name: "the strongest file", unit: "a.service", want: "run", files: files{run + "a.service": "run", lib + "a.service": "lib"}},
		{name: "an instance beats its template", unit: "a@x.service", want: "own",
			files: files{etc + "a@.service": "template", lib + "a@x.service": "own"}},
		{name: "drop-ins are sorted by file name", unit: "a-b@x.service", want: "unit 1 2 3 4 5", files: files{
			lib + "a-b@.service": "unit", lib + "service.d/1.conf": "1", etc + "a-.service.d/2.conf": "2", run + "a-b@.service.d/3.conf": "3",
			lib + "a-b@x.service.d/4.conf": "4", etc + "a-@.service.d/5.conf": "5"}},
		{name: "other files are no drop-ins", unit: "a.service", want: "unit", files: files{lib + "a.service": "unit",
			etc + "a.service.d/.1.conf": "hidden", etc + "a.service.d/1.conf~": "backup", etc + "socket.d/1.conf": "socket",
			etc + "a-.service.d/1.conf": "prefix"}},
		{name: "the directory decides before the name", unit: "a-b.service", want: "prefix",
			files: files{etc + "a-.service.d/1.conf": "prefix", lib + "a-b.service.d/1.conf": "own"}},
		{name: "the longer name decides in one directory", unit: "a-b.service", want: "own",
			files: files{etc + "a-.service.d/1.conf": "prefix", etc + "a-b.service.d/1.conf": "own"}},
		{name: "the type loses to all", unit: "a.service", want: "own",
			files: files{etc + "service.d/1.conf": "type", lib + "a.service.d/1.conf": "own"}},
		{name: "a masked drop-in", unit: "a.service", want: "unit",
			files: files{lib + "a.service": "unit", lib + "a.service.d/1.conf": "1", etc + "a.service.d/1.conf": "->/dev/null"}},
		{name: "a mask", unit: "a.service", masked: true,
			files: files{lib + "a.service": "unit", etc + "a.service": "->/dev/null", etc + "a.service.d/1.conf": "1"}},
		{name: "an empty file", unit: "a.service", masked: true, files: files{lib + "a.service": "unit", etc + "a.service": ""}},
		{name: "a masked template", unit: "a@x.service", masked: true, files: files{etc + "a@.service": "->/dev/null"}},
		{name: "the drop-ins of an alias", unit: "a.service", want: "unit own alias prefix", files: files{
			lib + "a.service": "unit", etc + "b-c.service": "->/lib/systemd/system/a.service", lib + "a.service.d/1.conf": "own",
			etc + "b-c.service.d/1.conf": "overridden", etc + "b-c.service.d/2.conf": "alias", etc + "b-.service.d/3.conf": "prefix"}},
		{name: "an alias leads to a name, not to a file", unit: "b.service", own: "a.service", want: "local",
			files: files{lib + "a.service": "unit", lib + "b.service": "->a.service", etc + "a.service": "local"}},
		{name: "the alias of a template", unit: "b@x.service", own: "a@x.service", want: "unit alias",
			files: files{lib + "a@.service": "unit", lib + "b@.service": "->a@.service", etc + "b@x.service.d/1.conf": "alias"}},
		{name: "the alias of a template and an instance with its own file", unit: "a@x.service", want: "own", files: files{lib + "a@.service": "unit",
			lib + "a@x.service": "own", lib + "b@.service": "->a@.service", etc + "b@.service.d/1.conf": "alias"}},
		{name: "the alias of an instance", unit: "b@x.service", own: "a@x.service", want: "unit",
			files: files{lib + "a@.service": "unit", etc + "b@x.service": "->a@x.service"}},
		{name: "a link to the same name", unit: "a.service", want: "run",
			files: files{etc + "a.service": "->" + lib + "a.service", run + "a.service": "run", lib + "a.service": "lib"}},
		{name: "a link out of the search path", unit: "a.service", want: "linked",
			files: files{etc + "a.service": "->../../../opt/b.service", "/opt/b.service": "linked", etc + "b.service.d/1.conf": "other"}},
		{name: "aliases in a circle", unit: "a.service", files: files{etc + "a.service": "->b.service", etc + "b.service": "->a.service"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			u := NewFinder(sourceWith(t, c.files)).Find(c.unit)
			if c.own == "" {
				c.own = c.unit
			}
			got := keysOf(t, u)
			if got != c.want || u.Name != c.own || u.Masked != c.masked {
				t.Errorf("got %q of %+v, want %q", got, u, c.want)
			}
		})
	}
}

func TestAUnitCanBeFoundBeneathItsMask(t *testing.T) {
	source := sourceWith(t, map[string]string{lib + "a.service": "unit", etc + "a.service": "->/dev/null", etc + "a.service.d/1.conf": "1"})
	if got := keysOf(t, NewFinder(source).FindUnmasked("a.service")); got != "unit 1" {
		t.Errorf("got %q", got)
	}
}

func TestDeclaredFilesComeAndGo(t *testing.T) {
	source := sourceWith(t, map[string]string{etc + "a.service": "removed", lib + "a.service": "unit",
		etc + "a.service.d/1.conf": "removed", lib + "a.service.d/1.conf": "uncovered"})
	planned := map[string][]byte{etc + "a.service": nil, etc + "a.service.d/1.conf": nil, run + "service.d/2.conf": []byte("[Service]\nKey=new")}
	onDisk := source.Read
	source.Read = func(file string) ([]byte, error) {
		if text, isPlanned := planned[file]; isPlanned {
			return text, nil
		}
		return onDisk(file)
	}
	source.Declared = []string{run + "service.d/2.conf", etc + "a.service"}
	if got := keysOf(t, NewFinder(source).Find("a.service")); got != "unit uncovered new" {
		t.Errorf("got %q", got)
	}
}

func TestWhatCannotBeReadIsAnError(t *testing.T) {
	for _, denied := range []string{etc + "a.service", etc + "a.service.d", etc + "a.service.d/1.conf", "/run/systemd/system"} {
		open := sourceWith(t, map[string]string{etc + "a.service": "unit", etc + "a.service.d/1.conf": "1"})
		source := open
		source.Names = func(dir string) ([]string, error) {
			if dir == denied {
				return nil, fs.ErrPermission
			}
			return open.Names(dir)
		}
		source.Read = func(file string) ([]byte, error) {
			if file == denied {
				return nil, fs.ErrPermission
			}
			return open.Read(file)
		}
		u := NewFinder(source).Find("a.service")
		_, err := u.Settings()
		if !errors.Is(err, fs.ErrPermission) || u.File != etc+"a.service" {
			t.Errorf("without %s: %+v, %v", denied, u, err)
		}
	}
}

func TestOnlyTheFilesOfTheUnitAreRead(t *testing.T) {
	source := sourceWith(t, map[string]string{lib + "a.service": "unit", lib + "b.service": "other", lib + "c.service": "->b.service",
		lib + "d.service": "other", etc + "d.service.d/1.conf": "other"})
	onDisk := source.Read
	var read []string
	source.Read = func(file string) ([]byte, error) {
		read = append(read, file)
		return onDisk(file)
	}
	NewFinder(source).Find("a.service")
	if !slices.Equal(read, []string{lib + "a.service"}) {
		t.Errorf("read %q", read)
	}
}
