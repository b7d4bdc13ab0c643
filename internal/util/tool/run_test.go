package tool_test

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"gyrum.ai/internal/util/tool"
)

// writerFunc cannot be compared, like some other writers.
type writerFunc func(p []byte) (int, error)

func (write writerFunc) Write(p []byte) (int, error) { return write(p) }

// stalling returns a writer that stands for a process which gets no CPU for longer than Run waits.
func stalling(kept *bytes.Buffer) writerFunc {
	return func(p []byte) (int, error) {
		if kept.Len() == 0 {
			time.Sleep(1500 * time.Millisecond)
		}
		return kept.Write(p)
	}
}

func shell(script string) tool.Spec {
	return tool.Spec{Argv: []string{"sh", "-c", script}, Env: tool.Env()}
}

// inBackground returns a script that starts a command, which ends with the test at the latest.
func inBackground(t *testing.T, command string) string {
	file := filepath.Join(t.TempDir(), "pid")
	t.Cleanup(func() {
		text, _ := os.ReadFile(file)
		pid, err := strconv.Atoi(strings.TrimSpace(string(text)))
		if err != nil {
			t.Fatal(err)
		}
		_ = syscall.Kill(pid, syscall.SIGKILL)
	})
	return command + " & echo $! >" + tool.ShellQuote(file) + "; "
}

func TestAStalledReaderLosesNoOutput(t *testing.T) {
	const both = "head -c 60000 /dev/zero; head -c 50000 /dev/zero >&2"
	for name, script := range map[string]string{"alone": both, "with a child": inBackground(t, "sleep 600") + both} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var out, messages bytes.Buffer
			spec := shell(script)
			spec.Stdout = stalling(&out)
			spec.Stderr = stalling(&messages)

			end, err := tool.Run(t.Context(), spec)
			if err != nil || end.Exit != 0 || out.Len() != 60000 || messages.Len() != 50000 {
				t.Errorf("%+v, %v, with %d and %d bytes", end, err, out.Len(), messages.Len())
			}
		})
	}
}

func TestAChildThatPrintsWithoutEndDoesNotHoldUpASuccess(t *testing.T) {
	var out bytes.Buffer
	spec := shell("echo first; " + inBackground(t, "yes"))
	spec.Stdout = writerFunc(func(p []byte) (int, error) {
		time.Sleep(10 * time.Millisecond) // the pipe is never empty
		return out.Write(p)
	})

	end, err := tool.Run(t.Context(), spec)
	if err != nil || end.Exit != 0 || !strings.HasPrefix(out.String(), "first\n") {
		t.Errorf("%+v, %v, with %.20q", end, err, out.String())
	}
}

func TestAWriterThatFailsIsAnError(t *testing.T) {
	full := errors.New("the disk is full")
	failing := writerFunc(func([]byte) (int, error) { return 0, full })
	for _, script := range []string{"echo answer", "echo message >&2", "yes"} {
		spec := shell(script)
		spec.Stdout = failing
		spec.Stderr = failing

		if end, err := tool.Run(t.Context(), spec); !errors.Is(err, full) {
			t.Errorf("%s: %+v, %v", script, end, err)
		}
	}
}

func TestOneWriterGetsBothStreamsInOrder(t *testing.T) {
	var out bytes.Buffer
	spec := shell("for i in $(seq 200); do printf a; printf b >&2; done")
	spec.Stdout = &out
	spec.Stderr = &out

	if _, err := tool.Run(t.Context(), spec); err != nil || out.String() != strings.Repeat("ab", 200) {
		t.Errorf("%q, %v", out.String(), err)
	}
}
