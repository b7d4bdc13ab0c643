// Package tooltest replaces the programs of the host in tests.
package tooltest

import (
	"os"
	"path/filepath"
	"testing"
)

// Dies is the script of a program that is killed before it answers. To its caller, that is the same as a timeout without the wait.
const Dies = "kill -KILL $$"

// Fake puts a shell script in the place of a program until the test ends. A later fake hides an earlier one.
func Fake(t testing.TB, program, script string) {
	t.Helper()
	install(t, program, "#!/bin/sh\n"+script+"\n")
}

// Remove makes a program count as missing until the test ends. The standard directories are always searched, so it hides the program
// behind a script whose interpreter is missing.
func Remove(t testing.TB, program string) {
	t.Helper()
	install(t, program, "#!/no/such/interpreter\n")
}

func install(t testing.TB, program, content string) {
	t.Helper()
	dir := t.TempDir()
	err := os.WriteFile(filepath.Join(dir, program), []byte(content), 0o755)
	if err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", dir+":"+os.Getenv("PATH"))
}
