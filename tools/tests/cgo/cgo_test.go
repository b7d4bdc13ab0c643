//go:build linux

// Package cgo tests a build with cgo, which is Go's default where a C compiler is installed. The
// Makefile and the scripts build without it.
package cgo

import (
	"bytes"
	"os"
	"os/exec"
	"strings"
	"testing"
)

// With cgo, a system call reaches all threads by another mechanism. So the tests that ask the
// kernel about the confinement run again in such a build.
func TestABuildWithCgoConfinesItself(t *testing.T) {
	_, err := exec.LookPath("gcc")
	if err != nil {
		t.Skip("needs gcc")
	}

	for dir, tests := range map[string][]string{
		"internal/system/confine": {
			"TestAConfinedProcessWritesBelowItsFolderOnly",
			"TestAConfinedRootKeepsOneCapability",
			"TestAProcessWithoutProcGoesOn",
		},
		"engine/plugin": {"TestAnIsolatedProcessReachesNoFile", "TestAProcessHasWhatItNeeds"},
	} {
		t.Run(dir, func(t *testing.T) {
			pattern := "^(" + strings.Join(tests, "|") + ")$"
			cmd := exec.Command("go", "test", "-v", "-vet=off", "-count=1", "-run="+pattern, "./"+dir)
			cmd.Dir = "../../.."
			cmd.Env = append(os.Environ(), "CGO_ENABLED=1")
			output, err := cmd.CombinedOutput()
			if err != nil {
				t.Fatalf("%v\n%s", err, output)
			}

			if bytes.Contains(output, []byte("--- SKIP: ")) {
				t.Skipf("needs what a skipped test lacks:\n%s", output)
			}
			for _, name := range tests {
				if !bytes.Contains(output, []byte("--- PASS: "+name+" ")) {
					t.Errorf("%s did not run:\n%s", name, output)
				}
			}
		})
	}
}
