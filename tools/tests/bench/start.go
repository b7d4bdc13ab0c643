package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
)

const smallProgram = `package main

import "fmt"

func main() { fmt.Println("small 1.0") }
`

// startRounds is large because a start takes only milliseconds.
const startRounds = 301

// start prints how long gyrum takes to start, against a small Go program. release may be empty.
func (s *session) start(binary, release string) {
	dir := s.TempDir()
	s.check(os.WriteFile(filepath.Join(dir, "small.go"), []byte(smallProgram), 0o644))
	build := exec.Command("go", "build", "small.go")
	build.Dir = dir
	build.Stderr = os.Stderr
	s.check(build.Run())

	programs := []job{
		{Name: "a small Go program", Command: []string{filepath.Join(dir, "small")}},
		{Name: "`gyrum version`", Command: []string{binary, "version"}},
	}
	if release != "" {
		programs = append(programs, job{Name: "the same, of the release", Command: []string{release, "version"}})
	}
	figures, err := measure(jobs{Rounds: startRounds, Jobs: programs})
	s.check(err)
	fmt.Println("| program | time | CPU time |\n|---|---:|---:|")
	for _, f := range figures {
		fmt.Printf("| %s | %.1f ms%s | %.1f ms |\n", f.Name, f.Wall.Seconds()*1000, ratio(f.WallTimes), f.Computing.Seconds()*1000)
	}
}
