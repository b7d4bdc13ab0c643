package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"

	"golang.org/x/sys/unix"
)

// floorPolicy is what the program below reads.
func floorPolicy(w workload) string {
	raw, _ := json.Marshal(map[string]int{"files": w.files, "packages": w.packages, "units": w.units}) // numbers always encode
	return string(raw)
}

// floor makes only the calls that a policy needs, with none of what people want of a tool: no language, no report, no record, no
// safety. It shows how much faster a tool could be at best.
func floor(verb string) error {
	raw, err := os.ReadFile("/etc/bench.floor")
	if err != nil {
		return err
	}
	var w struct{ Files, Packages, Units int }
	if err := json.Unmarshal(raw, &w); err != nil {
		return err
	}
	if err := floorFiles(w.Files, verb == "apply"); err != nil {
		return err
	}
	names := func(n int, suffix string) (all []string) {
		for i := range n {
			all = append(all, fmt.Sprintf("many-%02d%s", i, suffix))
		}
		return all
	}
	if err := ensure(names(w.Packages, ""), verb, []string{"dpkg-query", "-W"}, []string{"apt-get", "-qq", "install"}); err != nil {
		return err
	}
	return ensure(names(w.Units, ".service"), verb, []string{"sh", "-c", running(workload{units: w.Units}.unitNames())}, []string{"systemctl", "-q", "enable", "--now"})
}

// ensure runs the command repair with the names if the command test fails.
func ensure(names []string, verb string, test, repair []string) error {
	if len(names) == 0 || exec.Command(test[0], append(test[1:], names...)...).Run() == nil || verb == "check" {
		return nil
	}
	return exec.Command(repair[0], append(repair[1:], names...)...).Run()
}

// floorFiles reads each file, writes those that differ beside their places, syncs once, and renames them.
func floorFiles(n int, write bool) error {
	var changed []string
	for i := range n {
		name, content := fmt.Sprintf("/etc/many/%05d.conf", i), fmt.Appendf(nil, "value %05d\n", i)
		if now, err := os.ReadFile(name); err == nil && bytes.Equal(now, content) {
			continue
		}
		if write {
			if err := os.WriteFile(name+".new", content, 0o644); err != nil {
				return err
			}
		}
		changed = append(changed, name)
	}
	if len(changed) == 0 || !write {
		return nil
	}
	dir, err := os.Open("/etc/many")
	if err != nil {
		return err
	}
	defer dir.Close()
	if err := unix.Syncfs(int(dir.Fd())); err != nil {
		return err
	}
	for _, name := range changed {
		if err := os.Rename(name+".new", name); err != nil {
			return err
		}
	}
	return dir.Sync()
}
