package postgres

import (
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
)

// passwordFiles are those of psql for the user postgres and for root.
var passwordFiles = []string{"/var/lib/postgresql/.pgpass", "/root/.pgpass"}

// savedPassword returns the superuser's password for a local server, or "".
func savedPassword(port int, database string) string {
	for _, name := range passwordFiles {
		if password := findPassword(readPasswordFile(name), port, database); password != "" {
			return password
		}
	}
	return ""
}

// readPasswordFile returns "" unless the file is private and belongs to the owner of its directory. So the user postgres cannot make
// root read another file.
func readPasswordFile(name string) string {
	file, err := os.OpenFile(name, os.O_RDONLY|syscall.O_NOFOLLOW|syscall.O_NONBLOCK, 0)
	if err != nil {
		return ""
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil || !info.Mode().IsRegular() || info.Mode().Perm()&0o077 != 0 {
		return ""
	}
	dir, err := os.Stat(filepath.Dir(name))
	if err != nil || dir.Sys().(*syscall.Stat_t).Uid != info.Sys().(*syscall.Stat_t).Uid {
		return ""
	}
	text, _ := io.ReadAll(io.LimitReader(file, 1<<20)) // a part of the file is as good as none
	return string(text)
}

// findPassword returns the password of the first line HOST:PORT:DATABASE:USER:PASSWORD that matches a login through the local socket.
func findPassword(text string, port int, database string) string {
	wanted := [][]string{{"localhost", "/run/postgresql", "/var/run/postgresql"}, {strconv.Itoa(port)}, {database}, {Superuser}}
	for line := range strings.Lines(text) {
		fields := splitPasswordLine(strings.TrimRight(line, "\r\n"))
		matches := len(fields) > len(wanted)
		for i := 0; matches && i < len(wanted); i++ {
			matches = fields[i] == "*" || slices.Contains(wanted[i], fields[i])
		}
		if matches {
			return fields[len(wanted)]
		}
	}
	return ""
}

// splitPasswordLine splits at colons. A backslash escapes the next character.
func splitPasswordLine(line string) (fields []string) {
	var field []byte
	for i := 0; i < len(line); i++ {
		switch {
		case line[i] == '\\' && i+1 < len(line):
			i++
			field = append(field, line[i])
		case line[i] == ':':
			fields = append(fields, string(field))
			field = nil
		default:
			field = append(field, line[i])
		}
	}
	return append(fields, string(field))
}
